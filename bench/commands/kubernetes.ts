import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { closeSync, openSync, readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../src/core/base/assert.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { median } from "../cluster/cell.ts";
import { memoryOf } from "../cluster/process-usage.ts";
import { choices, commandLine, runCommand, whole } from "../command-line.ts";
import { Report } from "../report/report.ts";
import type { Cluster } from "../systems/cluster.ts";
import { startDoor } from "../systems/door.ts";
import { ETCD, startEtcd } from "../systems/etcd.ts";
import { type Certificates, prepareKvd } from "../systems/kvd.ts";
import { endChild, isInstalled, startChild } from "../systems/processes.ts";

const SYSTEMS = ["kvd", "etcd"] as const;
const MAPS = "/api/v1/namespaces/default/configmaps";
/** The server refuses the last of these until its cache holds all ConfigMaps. */
const READY_PATHS = ["/readyz", "/api/v1/namespaces/default", `${MAPS}?resourceVersion=0&labelSelector=none`];
const OBJECT_BYTES = 4096;
const OBJECTS_MAX = 1_000_000;
const CREATORS = 32;
const READY_MS_MAX = 600_000;
const POLL_MS = 100;

interface ApiServer {
  /** A GET, or with a body a POST. Rejects unless it succeeds. */
  ask(path: string, body?: object): Promise<void>;
  kill(): Promise<void>;
}

await runCommand(async () => {
  const options = commandLine(
    "kubernetes",
    "A real kube-apiserver on kvd and on etcd: its restart, and the stores' memory.",
  )
    .option("objects", { type: "number", default: 50_000, describe: "ConfigMaps of 4 KiB" })
    .option("rounds", { type: "number", default: 3, describe: "restarts; the median is shown" })
    .option("systems", { type: "string", default: SYSTEMS.join(), describe: "the systems to measure" })
    .example("$0 --objects 500 --rounds 1", "a quick look")
    .parseSync();
  const size = {
    objects: whole("objects", options.objects, OBJECTS_MAX),
    rounds: whole("rounds", options.rounds, 100),
  };
  const systems = choices("systems", options.systems, SYSTEMS);
  if (!ETCD.isInstalled()) throw new Error(`etcd or its client is missing: apt-get install ${ETCD.packages}`);
  if (!isInstalled("kube-apiserver")) throw new Error("kube-apiserver is missing: put it on the PATH");
  const report = new Report(`kube-apiserver on kvd and on etcd ${await ETCD.prepare()}`, options);
  const rows = [];
  for (const system of systems) {
    // Both systems and the API server use the certificates of these nodes.
    const kvd = await prepareKvd({});
    const certificates = present(kvd.certificates, "the nodes are encrypted");
    const store = await (system === "kvd" ? startDoor(kvd) : startEtcd(certificates));
    rows.push({ system, ...(await measure(store, certificates, size)) });
    await store.remove();
  }
  report.add({
    title: `${size.objects} objects of 4 KiB`,
    notes: [
      "Memory is the mean of the three servers after the last restart. A node counts together with its door.",
    ],
    columns: {
      system: "store",
      createsPerSecond: "creates/s",
      readySeconds: "s until ready",
      residentMiB: "resident MiB",
      anonymousMiB: "without mapped files",
    },
    rows,
  });
});

async function measure(
  store: Cluster,
  certificates: Certificates,
  { objects, rounds }: Record<"objects" | "rounds", number>,
) {
  const { name, servers } = store.system;
  let api = await startApiServer(store, certificates);
  console.error(`creating ${objects} objects: ${name}`);
  const createsPerSecond = await create(api, objects);
  const seconds: number[] = [];
  while (seconds.length < rounds) {
    console.error(`restarting the API server: ${name}`);
    await api.kill();
    const startMs = performance.now();
    api = await startApiServer(store, certificates);
    seconds.push((performance.now() - startMs) / 1000);
  }
  const memories = store.pids().map(memoryOf);
  await api.kill();
  const mean = (kind: "residentMiB" | "anonymousMiB"): number =>
    memories.reduce((sum, memory) => sum + memory[kind], 0) / servers.length;
  return {
    createsPerSecond,
    readySeconds: median(seconds),
    residentMiB: mean("residentMiB"),
    anonymousMiB: mean("anonymousMiB"),
  };
}

/** Returns how many objects it has created in each second. */
async function create(api: ApiServer, objects: number): Promise<number> {
  const startMs = performance.now();
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < objects) {
      const data = { text: randomBytes(OBJECT_BYTES / 2).toString("hex") };
      await api.ask(MAPS, { metadata: { name: `map-${next++}` }, data });
    }
  };
  await Promise.all(Array.from({ length: CREATORS }, work));
  return (1000 * objects) / (performance.now() - startMs);
}

/** Resolves when the server is ready, and has read all objects. */
async function startApiServer(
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
