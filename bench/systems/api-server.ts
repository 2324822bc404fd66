import { once } from "node:events";
import { closeSync, openSync, readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { endChild, startChild } from "../../test/framework/processes/processes.ts";
import type { Cluster } from "./cluster.ts";
import type { Certificates } from "./kvd.ts";

export const MAPS = "/api/v1/namespaces/default/configmaps";
/** The server refuses the last of these until its cache holds all ConfigMaps. */
const READY_PATHS = ["/readyz", "/api/v1/namespaces/default", `${MAPS}?resourceVersion=0&labelSelector=none`];
const READY_MS_MAX = 600_000;
const POLL_MS = 100;

export interface ApiServer {
  /** A GET, or with a body a POST. Rejects unless it succeeds. */
  ask(path: string, body?: object): Promise<void>;
  kill(): Promise<void>;
}

/** Resolves when the server is ready, and has read all objects. */
export async function startApiServer(
  { system }: Cluster,
  { authority, admin, servers: [own] }: Certificates,
): Promise<ApiServer> {
  const [port] = await freePorts(1, "tcp");
  const flags = Object.entries({
    "etcd-servers": system.endpoints.map((endpoint) => `https://${endpoint}`).join(),
    "etcd-cafile": authority,
    "etcd-certfile": admin,
    "etcd-keyfile": admin,
    "bind-address": "127.0.0.1",
    "advertise-address": "127.0.0.1",
    "secure-port": port,
    "endpoint-reconciler-type": "none",
    "client-ca-file": authority,
    "tls-cert-file": own,
    "tls-private-key-file": own,
    "service-account-key-file": own,
    "service-account-signing-key-file": own,
    "service-account-issuer": "https://127.0.0.1",
    "service-cluster-ip-range": "10.96.0.0/24",
  }).map(([name, value]) => `--${name}=${value}`);
  const logFile = join(system.directory, "kube-apiserver.log");
  const log = openSync(logFile, "w");
  const child = startChild(["kube-apiserver", ...flags], { stdio: ["ignore", log, log] });
  closeSync(log);
  const agent = new Agent({
    keepAlive: true,
    ca: readFileSync(authority),
    cert: readFileSync(admin),
    key: readFileSync(admin),
  });
  const ask: ApiServer["ask"] = async (path, body) => {
    const sent = request({ agent, host: "127.0.0.1", port, path, method: body ? "POST" : "GET" }).end(
      body && JSON.stringify(body),
    );
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    const answer = await text(response);
    if (response.statusCode !== (body ? 201 : 200)) throw new Error(`${path}: ${answer}`);
  };
  const endMs = performance.now() + READY_MS_MAX;
  for (const path of READY_PATHS)
    while ((await ask(path).catch(() => "failed")) === "failed") {
      if (child.exitCode !== null || performance.now() > endMs)
        throw new Error(
          `kube-apiserver does not serve ${path}: ${readFileSync(logFile, "utf8").slice(-2000)}`,
        );
      await sleep(POLL_MS);
    }
  return { ask, kill: () => endChild(child) };
}
