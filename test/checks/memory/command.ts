import { once, setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import {
  type Faults,
  onScratchCluster,
  positive,
  runCheck,
  TEXTS,
  UsageError,
  whole,
} from "../../framework/long-check.ts";
import { childrenOf, usageOf } from "../../framework/processes/process-usage.ts";
import type { Sighting } from "./bystander.ts";
import { CASES, type Case, shard, shardedCases } from "./cases.ts";
import { SERVED, type Send, sendersOf } from "./senders.ts";

const USAGE = `npm run check -- memory [--only CASE[:INTERFACE]]... [--groups 0] [--seconds 2.5] [--node-mb 500] [--gateway-mb 600]

Sends the largest permitted form of each operation and read to three encrypted nodes: alone, then a
thousand at once over one connection, and over many. A burst ends after --seconds. Then it kills the
nodes and starts them again. The check fails if a process exceeds its cap of anonymous memory or dies,
if a request fails alone, or if another client loses its lease.

The interfaces are library, http, grpc and json. The cases are:
${namesOf(CASES)}

With --groups, each node is a member of that many shard groups, and these cases load them all at once:
${namesOf(shardedCases([]))}`;

const BURST = 1_000;
const TIMEOUT_MS = 60_000;
const MEANWHILE_MS = 1_000;
const SETTLE = { polls: 50, pollMs: 100, idleUs: 20_000 };
const ROUNDS = [
  { name: "alone", count: 1, isSpread: false },
  { name: "one connection", count: BURST, isSpread: false },
  { name: "many connections", count: BURST, isSpread: true },
] as const;

interface Settings {
  readonly only: readonly string[];
  readonly groups: number;
  readonly seconds: number;
  readonly "node-mb": number;
  readonly "gateway-mb": number;
}

class Trial {
  readonly faults: string[] = [];
  readonly peaks = { node: 0, gateway: 0, renewalMs: 0 };
  readonly #cluster: DevCluster;
  readonly #admin: Client;
  readonly #settings: Settings;
  #bystander: Worker;
  #pids: readonly number[] = [];

  constructor(cluster: DevCluster, admin: Client, settings: Settings) {
    this.#cluster = cluster;
    this.#admin = admin;
    this.#settings = settings;
    this.#bystander = this.#startBystander(true);
  }

  async run({ name, prepare, meanwhile }: Case, through: string, send: Send): Promise<void> {
    for (const { name: how, count, isSpread } of ROUNDS) {
      const what = `${name}:${through}, ${how}`;
      await prepare?.(this.#admin);
      const end = new AbortController();
      setMaxListeners(0, end.signal);
      const limitMs =
        count === 1 ? TIMEOUT_MS : 1000 * this.#settings.seconds + (meanwhile ? MEANWHILE_MS : 0);
      let timer: NodeJS.Timeout | undefined;
      let aside: Promise<unknown> | undefined;
      const begin = (): void => {
        timer = setTimeout(() => end.abort(), limitMs);
        aside = meanwhile && sleep(MEANWHILE_MS).then(() => meanwhile(this.#admin));
      };
      const outcomes = await send({ cluster: this.#cluster, count, isSpread, signal: end.signal, begin });
      await aside;
      clearTimeout(timer);
      end.abort();
      if (count > 1) await this.#settle();
      // The history of the writes would fill the disk.
      await this.#admin.compact((await this.#admin.put("settled", "")).revision);
      if (count === 1 && outcomes[0] !== SERVED) this.faults.push(`${what}: the outcome is ${outcomes[0]}`);
      await this.#judge(what, tally(outcomes));
    }
  }

  /** The members replay their logs, so a slot that needs too much memory shows again. */
  async restart(): Promise<void> {
    await this.end();
    const ids = this.#cluster.list().map(({ id }) => id);
    await Promise.all(ids.map((id) => this.#cluster.kill(id)));
    for (const id of ids) this.#cluster.start(id);
    this.#bystander = this.#startBystander(false);
    this.#pids = this.#cluster.pids();
    await this.#cluster.waitForLeader(TIMEOUT_MS);
    for (const id of ids) await this.#cluster.waitForAnswer(id, TIMEOUT_MS);
    await this.#admin.put("settled", "");
    await this.#judge("restart", "");
  }

  async end(): Promise<void> {
    await this.#bystander.terminate();
  }

  /** Waits until the nodes have worked off the abandoned requests, which would otherwise delay the next round. */
  async #settle(): Promise<void> {
    const cpuUs = (): number =>
      usageOf(this.#cluster.pids().flatMap((pid) => [pid, ...childrenOf(pid)])).cpuUs;
    for (let left = SETTLE.polls; left > 0; left--) {
      const beforeUs = cpuUs();
      await sleep(SETTLE.pollMs);
      if (cpuUs() - beforeUs <= SETTLE.idleUs) return;
    }
  }

  #startBystander(holdsLeases: boolean): Worker {
    return new Worker(new URL("bystander.js", import.meta.url), {
      workerData: { dir: this.#cluster.dir, holdsLeases },
    });
  }

  async #judge(what: string, outcomes: string): Promise<void> {
    this.#bystander.postMessage("report");
    const [seen] = (await once(this.#bystander, "message")) as [Sighting];
    console.log(`${what.padEnd(44)} ${summaryOf(seen)}  ${outcomes}`);
    this.peaks.renewalMs = Math.max(this.peaks.renewalMs, seen.renewalMs);
    for (const kind of ["node", "gateway"] as const) {
      this.peaks[kind] = Math.max(this.peaks[kind], seen[kind]);
      if (seen[kind] > this.#settings[`${kind}-mb`])
        this.faults.push(`${what}: a ${kind} took ${seen[kind]} MB`);
    }
    if (this.#pids.some((pid) => !seen.pids.includes(pid))) this.faults.push(`${what}: a process died`);
    for (const name of seen.lostLeases) this.faults.push(`${what}: the ${name} client lost its lease`);
    this.#pids = seen.pids;
  }
}

function namesOf(cases: readonly Case[]): string {
  return cases.map(({ name }) => name).join(", ");
}

function summaryOf({ node, gateway, renewalMs }: Trial["peaks"]): string {
  return `node ${node} MB, gateway ${gateway} MB, renewal ${renewalMs} ms`;
}

function tally(outcomes: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const outcome of outcomes) counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
  return [...counts].map(([outcome, count]) => `${outcome}: ${count}`).join(", ");
}

function choose(cases: readonly Case[], { only }: Settings) {
  return cases.flatMap((one) =>
    Object.entries(sendersOf(one))
      .filter(
        ([through]) =>
          only.length === 0 || only.includes(one.name) || only.includes(`${one.name}:${through}`),
      )
      .map(([through, send]) => ({ one, through, send })),
  );
}

function check(settings: Settings): Promise<Faults> {
  const { groups } = settings;
  if (choose(groups > 0 ? shardedCases([]) : CASES, settings).length === 0)
    throw new UsageError("--only names no case");
  return onScratchCluster(
    { name: "memory", nodes: 3, isEncrypted: true, hasEtcdApi: true },
    async (cluster) => {
      const admin = await openClient({ ...cluster.access, timeoutMs: TIMEOUT_MS });
      const trial = new Trial(cluster, admin, settings);
      try {
        const cases = groups > 0 ? shardedCases(await shard(admin, groups)) : CASES;
        for (const { one, through, send } of choose(cases, settings)) await trial.run(one, through, send);
        await trial.restart();
        console.log(`peaks: ${summaryOf(trial.peaks)}`);
        return trial.faults;
      } finally {
        admin.close();
        await trial.end();
      }
    },
  );
}

const options = {
  only: TEXTS,
  groups: whole(0, 0),
  seconds: positive(2.5),
  "node-mb": whole(500),
  "gateway-mb": whole(600),
};
await runCheck({ usage: USAGE, options }, check);
