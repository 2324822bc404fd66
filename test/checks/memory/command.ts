import { once, setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import {
  type Faults,
  OPTIONAL_WHOLE,
  onScratchCluster,
  positive,
  runCheck,
  TEXTS,
  UsageError,
  whole,
} from "../../framework/long-check.ts";
import { childrenOf, usageOf } from "../../framework/processes/process-usage.ts";
import type { Interface, Sighting } from "./bystander.ts";
import { CASES, type Case, shard, shardedCases } from "./cases.ts";
import { COUNTS, type Count, WATCHED } from "./counts.ts";
import { outcomeOf, SERVED, type Send, sendersOf } from "./senders.ts";

const USAGE = `npm run check -- memory [--only CASE[:INTERFACE]]... [--groups 0] [--seconds 2.5] [--at-most N]
                          [--node-mb 500] [--gateway-mb 600]

Sends the largest permitted form of each operation and read to three encrypted nodes: alone, then a
thousand at once over one connection, and over many. A burst ends after --seconds. Then it kills the
nodes and starts them again. The check fails if a process exceeds its cap of anonymous memory or dies,
if a request fails alone, or if another client loses its lease.

The interfaces are library, http, grpc and json. The cases are:
${namesOf(CASES)}

Next, a new cluster holds each count in the manual's tables of limits at its maximum, or at --at-most,
and restarts. What does not fit must get a retryable refusal, and no renewal or read of another client
may fail. The connections need a hard limit of 17,000 file descriptors. \`--only counts\` selects all of:
${namesOf(COUNTS)}

With --groups, each node is a member of that many shard groups, and these cases load them all at once:
${namesOf(shardedCases([]))}`;

const BURST = 1_000;
const TIMEOUT_MS = 60_000;
const MEANWHILE_MS = 1_000;
/** Long enough for a lease to be lost. */
const HOLD_MS = 12_000;
/** The check's own clients take up to this many of each count. */
const OWN = 16;
/** Also as an HTTP status, and as the gRPC codes `ResourceExhausted` and `Unavailable`. A timeout is no refusal. */
const REFUSAL = /^(?:overloaded|429|503|grpc (?:8|14))$|too many requests/;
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
  readonly "at-most": number | undefined;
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

  constructor(cluster: DevCluster, admin: Client, settings: Settings, interfaces: readonly Interface[]) {
    this.#cluster = cluster;
    this.#admin = admin;
    this.#settings = settings;
    this.#bystander = this.#startBystander(interfaces);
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
      this.#show(what, await this.#judge(what), tally(outcomes));
    }
  }

  /** Stops adding at the first refusal or fault, so that a node without a limit cannot exhaust the machine. */
  async hold({ name, maximum, step, perConnection, add }: Count): Promise<void> {
    const end = new AbortController();
    setMaxListeners(0, end.signal);
    const site = { cluster: this.#cluster, admin: this.#admin, signal: end.signal };
    const wanted = Math.min(maximum - OWN, this.#settings["at-most"] ?? maximum);
    const outcomes: string[] = [];
    const judge = async (): Promise<Sighting> => {
      const seen = await this.#judge(name);
      for (const failure of new Set(seen.failures))
        this.faults.push(`${name}: the bystander failed on ${failure}`);
      return seen;
    };
    await judge();
    for (
      let isRefused = false;
      outcomes.length < wanted && !isRefused && this.faults.length === 0;
      await judge()
    ) {
      const added = await Promise.race([
        add(site, outcomes.length, Math.min(step, wanted - outcomes.length)).catch((error) => [`${error}`]),
        sleep(2 * TIMEOUT_MS, ["no answer"], { ref: false }),
      ]);
      outcomes.push(...added);
      isRefused = added.some((outcome) => outcome !== SERVED);
    }
    const served = outcomes.filter((outcome) => outcome === SERVED).length;
    if (served === 0) this.faults.push(`${name}: nothing was accepted`);
    for (const outcome of new Set(outcomes))
      if (outcome !== SERVED && !REFUSAL.test(outcome)) this.faults.push(`${name}: an outcome is ${outcome}`);
    const written = await outcomeOf(this.#admin.put(WATCHED, "for every watcher"));
    if (written !== SERVED) this.faults.push(`${name}: the outcome of a put is ${written}`);
    await sleep(HOLD_MS);
    const { descriptors } = await judge();
    if (perConnection !== undefined && descriptors < served / perConnection)
      this.faults.push(`${name}: at most ${descriptors} connections are still open`);
    end.abort();
    this.#show(name, this.peaks, tally(outcomes));
  }

  /** The members replay their logs, so a slot that needs too much memory shows again. */
  async restart(what: string): Promise<void> {
    await this.end();
    const ids = this.#cluster.list().map(({ id }) => id);
    await Promise.all(ids.map((id) => this.#cluster.kill(id)));
    for (const id of ids) this.#cluster.start(id);
    this.#bystander = this.#startBystander([]);
    this.#pids = this.#cluster.pids();
    await this.#cluster.waitForLeader(TIMEOUT_MS);
    for (const id of ids) await this.#cluster.waitForAnswer(id, TIMEOUT_MS);
    await this.#admin.put("settled", "");
    await this.#admin.get("settled");
    await this.#settle();
    this.#show(what, await this.#judge(what), "");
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

  #startBystander(interfaces: readonly Interface[]): Worker {
    return new Worker(new URL("bystander.js", import.meta.url), {
      workerData: { dir: this.#cluster.dir, interfaces },
    });
  }

  #show(what: string, seen: Trial["peaks"], outcomes: string): void {
    console.log(`${what.padEnd(44)} ${summaryOf(seen)}  ${outcomes}`);
  }

  async #judge(what: string): Promise<Sighting> {
    this.#bystander.postMessage("report");
    const [seen] = (await once(this.#bystander, "message")) as [Sighting];
    this.peaks.renewalMs = Math.max(this.peaks.renewalMs, seen.renewalMs);
    for (const kind of ["node", "gateway"] as const) {
      this.peaks[kind] = Math.max(this.peaks[kind], seen[kind]);
      if (seen[kind] > this.#settings[`${kind}-mb`])
        this.faults.push(`${what}: a ${kind} took ${seen[kind]} MB`);
    }
    if (this.#pids.some((pid) => !seen.pids.includes(pid))) this.faults.push(`${what}: a process died`);
    for (const name of seen.lostLeases) this.faults.push(`${what}: the ${name} client lost its lease`);
    this.#pids = seen.pids;
    return seen;
  }
}

function namesOf(cases: readonly { readonly name: string }[]): string {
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

/** Runs `load` on a new cluster, and restarts it. */
function onTrial(
  what: string,
  settings: Settings,
  interfaces: readonly Interface[],
  load: (trial: Trial, admin: Client) => Promise<void>,
): Promise<Faults> {
  const options = { name: "memory", nodes: 3, isEncrypted: true, hasEtcdApi: interfaces.includes("etcd") };
  return onScratchCluster(options, async (cluster) => {
    const startMs = performance.now();
    const admin = await openClient({ ...cluster.access, timeoutMs: TIMEOUT_MS });
    const trial = new Trial(cluster, admin, settings, interfaces);
    try {
      await load(trial, admin);
      await trial.restart(`${what}, restart`);
    } catch (error) {
      trial.faults.push(`${what}: ${error}`);
    }
    admin.close();
    await trial.end();
    console.log(
      `${what}: peaks in ${Math.round((performance.now() - startMs) / 1000)} s: ${summaryOf(trial.peaks)}`,
    );
    return trial.faults;
  });
}

async function check(settings: Settings): Promise<Faults> {
  const { groups, only } = settings;
  const hasRequests = choose(groups > 0 ? shardedCases([]) : CASES, settings).length > 0;
  const isChosen = ({ name }: Count): boolean =>
    only.length === 0 || only.some((one) => ["counts", name, name.split(":")[0]].includes(one));
  const counts = groups > 0 ? [] : COUNTS.filter(isChosen);
  if (!hasRequests && counts.length === 0) throw new UsageError("--only names no case");
  const sendAll = async (trial: Trial, admin: Client): Promise<void> => {
    const cases = groups > 0 ? shardedCases(await shard(admin, groups)) : CASES;
    for (const { one, through, send } of choose(cases, settings)) await trial.run(one, through, send);
  };
  const faults = hasRequests ? [...(await onTrial("requests", settings, ["library", "etcd"], sendAll))] : [];
  for (const count of counts) {
    // An etcd listener would take up to 8,192 of the gateway's descriptors.
    const interfaces: Interface[] = count.name.endsWith(":http")
      ? ["library", "http"]
      : ["library", "http", "etcd"];
    process.env["NODE_OPTIONS"] = count.heapMb ? `--max-old-space-size=${count.heapMb}` : "";
    faults.push(...(await onTrial(count.name, settings, interfaces, (trial) => trial.hold(count))));
  }
  return faults;
}

const options = {
  only: TEXTS,
  groups: whole(0, 0),
  seconds: positive(2.5),
  "at-most": OPTIONAL_WHOLE,
  "node-mb": whole(500),
  "gateway-mb": whole(600),
};
await runCheck({ usage: USAGE, options }, check);
