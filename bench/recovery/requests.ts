import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../src/core/base/assert.ts";
import { hostOf } from "../../test/framework/machines/network.ts";
import { DEFAULT_LOAD } from "../load/load.ts";
import type { Cluster } from "../systems/cluster.ts";
import type { Kvd } from "../systems/kvd.ts";
import { etcdContender, kvdContender } from "./contender.ts";
import { causesElection, settle } from "./faults.ts";
import { type Http, type Sizes, TIMEOUT_MS, trialsOf } from "./trials.ts";

const HTTP_PORT = 7480;
const PASS = /^pass (\d+) ([\d.]+) ([\d.]+)$/gm;
/** The followers have applied a change by then, and the nodes have done most of what it leaves behind. */
const AFTERMATH_MS = 200;
/** etcd's limit of 1.5 MiB includes the key and the envelope. */
const ETCD_VALUE_BYTES = 1_500_000;

export interface RequestRow {
  readonly request: string;
  /** The longest pass at any node, as the processor time of its main thread. */
  readonly passMs: number;
  readonly passWallMs: number;
  readonly answerMs: number;
  readonly hadElection: boolean;
  /** `served`, or why not. */
  readonly outcome: string;
}

/** Sends kvd each request whose name matches, one at a time. */
export async function measureRequests(sizes: Sizes, wanted: RegExp): Promise<readonly RequestRow[]> {
  const meter = new URL("pass-meter.js", import.meta.url).href;
  const contender = await kvdContender({ serverFlags: ["--import", meter], httpPort: HTTP_PORT });
  const { cluster } = contender;
  const rows: RequestRow[] = [];
  for (const { name, prepare } of trialsOf(cluster.system, httpOf(cluster), sizes)) {
    if (!wanted.test(name)) continue;
    const send = await prepare();
    await settle(contender);
    await sleep(AFTERMATH_MS);
    const printed = cluster.system.servers.map((_, server) => cluster.outputOf(server).length);
    let answer = { answerMs: 0, outcome: "" };
    const hadElection = await causesElection(contender, async () => {
      const startMs = performance.now();
      const outcome = await send().then(
        () => "served",
        (error: Error) => error.message.slice(0, 80),
      );
      answer = { answerMs: performance.now() - startMs, outcome };
      await sleep(AFTERMATH_MS);
    });
    const row = { request: name, ...longestPass(cluster, printed), ...answer, hadElection };
    console.error(`${name}: a pass of ${Math.round(row.passMs)} ms, ${row.outcome}`);
    rows.push(row);
  }
  await cluster.remove();
  return rows;
}

function longestPass(cluster: Cluster, printed: readonly number[]) {
  const passes = printed.flatMap((length, server) =>
    [...cluster.outputOf(server).slice(length).matchAll(PASS)].filter(
      ([, pid]) => pid === `${cluster.pid(server)}`,
    ),
  );
  const longest = (field: number) => Math.max(0, ...passes.map((pass) => Number(pass[field])));
  return { passMs: longest(3), passWallMs: longest(2) };
}

/** All requests go to the leader, which then does the gateway's work too. */
function httpOf(cluster: Cluster<Kvd>): Http {
  const { authority, admin } = present(cluster.system.certificates, "the nodes are encrypted");
  const tls = { ca: readFileSync(authority), cert: readFileSync(admin), key: readFileSync(admin) };
  return async (
    line,
    { body, type = "application/json", accept = "application/json", status = 200 } = {},
  ) => {
    const [method, path = ""] = line.split(" ");
    const sent = request({
      ...tls,
      host: hostOf(await cluster.leader()),
      port: HTTP_PORT,
      method,
      path: `${path}${path.includes("?") ? "&" : "?"}timeout=${TIMEOUT_MS}ms`,
      headers: { accept, ...(body !== undefined && { "content-type": type }) },
      agent: false,
    }).end(body);
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    const answer = await buffer(response);
    if (response.statusCode !== status)
      throw new Error(
        `${response.statusCode} ${/"detail":"(.*)/.exec(`${answer.subarray(0, 1000)}`)?.[1] ?? ""}`,
      );
  };
}

/** Sends etcd the requests that it shares with kvd, and returns for each whether it caused an election. */
export async function etcdElections({ keys }: Sizes): Promise<readonly boolean[]> {
  const contender = await etcdContender();
  const { cluster, etcdctl } = contender;
  await cluster.fill({ ...DEFAULT_LOAD, valueBytes: 16, keys, fillBatchKeys: 125 });
  const elections: boolean[] = [];
  for (const send of [
    () => etcdctl(["get", "--prefix", "key:", "--keys-only"]),
    () => etcdctl(["del", "--prefix", "key:"]),
    () => cluster.fill({ ...DEFAULT_LOAD, valueBytes: ETCD_VALUE_BYTES, keys: 8 }),
  ])
    elections.push(await causesElection(contender, send));
  await cluster.remove();
  return elections;
}
