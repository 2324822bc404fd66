// What new clients get from each node: the library, Node's HTTPS client, and etcdctl.

import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { request as httpsRequest, type RequestOptions } from "node:https";
import { join } from "node:path";
import { openClient } from "../../../src/client/open.ts";
import { outputOf } from "../../framework/processes/processes.ts";
import { type Machine, PORTS, type Site } from "./site.ts";

export const INTERFACES = ["library", "http", "etcd"] as const;
export type Interface = (typeof INTERFACES)[number];

export interface Attempt {
  readonly machine: Machine;
  readonly via: Interface;
  readonly reads: boolean;
  readonly writes: boolean;
  /** The key that it tried to write. */
  readonly key: string;
}

const TIMEOUT_S = 3;

/** Tries a linearizable read and a write through every interface of every node. */
export function tryClients(site: Site): Promise<readonly Attempt[]> {
  return Promise.all(
    site.machines.flatMap((machine) => INTERFACES.map((via) => attempt(site, machine, via))),
  );
}

/** What the cluster provides now. Like a client with several endpoints, this stops at the first node that serves it fully. */
export async function servicesOf(site: Site): Promise<ReadonlySet<string>> {
  const attempts: Attempt[] = [];
  const tryInTurn = async (via: Interface): Promise<void> => {
    for (const machine of site.machines.filter(({ isRunning }) => isRunning)) {
      const one = await attempt(site, machine, via);
      attempts.push(one);
      if (one.reads && one.writes) return;
    }
  };
  await Promise.all(INTERFACES.map(tryInTurn));
  return servicesIn(attempts);
}

async function attempt(site: Site, machine: Machine, via: Interface): Promise<Attempt> {
  const key = `tried/${randomUUID()}`;
  const [reads = false, writes = false] = await CLIENTS[via](site, machine, key);
  return { machine, via, reads, writes, key };
}

/** Such as "http reads", for whatever at least one node provides. */
export function servicesIn(attempts: readonly Attempt[]): ReadonlySet<string> {
  return new Set(
    attempts.flatMap(({ via, reads, writes }) => [
      ...(reads ? [`${via} reads`] : []),
      ...(writes ? [`${via} writes`] : []),
    ]),
  );
}

/** Whether a probe passes. Like the kubelet and most load balancers, it does not verify the certificate. */
export function probe(url: string): Promise<boolean> {
  return isOk(url, { rejectUnauthorized: false });
}

/** Sends a request on a new connection. With a body, it is a POST. */
function isOk(url: string, options: RequestOptions, body?: string): Promise<boolean> {
  const request = url.startsWith("https:") ? httpsRequest : httpRequest;
  const method = body === undefined ? "GET" : "POST";
  const signal = AbortSignal.timeout(TIMEOUT_S * 1000);
  return new Promise((resolve) =>
    request(url, { ...options, method, signal, agent: false }, (response) =>
      resolve(response.on("error", () => {}).resume().statusCode === 200),
    )
      .on("error", () => resolve(false))
      .end(body),
  );
}

function succeeds(request: Promise<unknown>): Promise<boolean> {
  return request.then(
    () => true,
    () => false,
  );
}

const CLIENTS: Record<Interface, (site: Site, machine: Machine, key: string) => Promise<boolean[]>> = {
  async library({ secrets }, { address }, key) {
    const keyFile = join(secrets, "admin.key");
    const client = await openClient({
      endpoints: address,
      keyFile,
      onlyEndpoints: true,
      timeoutMs: TIMEOUT_S * 1000,
    });
    return Promise.all([client.get("greeting"), client.put(key, "1")].map(succeeds)).finally(() =>
      client.close(),
    );
  },
  http({ secrets }, { address }, key) {
    const [ca, admin] = ["ca.crt", "admin.pem"].map((name) => readFileSync(join(secrets, name)));
    const options = {
      ca,
      cert: admin,
      key: admin,
      headers: { "Content-Type": "application/x-www-form-urlencoded" },
    };
    const url = `https://${address}:${PORTS.http}/kv`;
    return Promise.all([
      isOk(`${url}/get?key=greeting`, options),
      isOk(`${url}/set?key=${key}`, options, "value=1"),
    ]);
  },
  etcd({ secrets }, { address }, key) {
    const admin = join(secrets, "admin.pem");
    const flags = [
      `--endpoints=https://${address}:${PORTS.etcd}`,
      `--command-timeout=${TIMEOUT_S}s`,
      ...["--cacert", join(secrets, "ca.crt"), "--cert", admin, "--key", admin],
    ];
    const etcdctl = (...words: readonly string[]) => succeeds(outputOf(["etcdctl", ...flags, ...words]));
    return Promise.all([etcdctl("get", "greeting"), etcdctl("put", key, "1")]);
  },
};
