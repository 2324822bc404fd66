import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { openClient } from "../../../src/client/open.ts";
import { present } from "../../../src/core/base/assert.ts";
import { slot } from "../../../src/core/base/ids.ts";
import type { Address } from "../../../src/core/base/seams.ts";
import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { servingLeader } from "../../framework/clusters/leader.ts";
import { NodeCaller } from "../../framework/clusters/node-caller.ts";
import { memoryOf } from "../../framework/processes/process-usage.ts";
import { quantile } from "../../framework/quantile.ts";
import { sendGarbled } from "./garbled-client.ts";
import type { BarrageResult } from "./hostile-datagrams.ts";
import { barrage, Recorder, Sink } from "./hostile-datagrams.ts";

const TIMEOUT_MS = 60_000;
/** Forged datagrams break the victim's link again and again, so its requests wait for a short time only. */
const VICTIM_TIMEOUT_MS = 300;

/** How many garbled messages are sent as well, for each hostile datagram. */
const GARBLED_SHARE = 0.25;
/** A slow machine gets further rounds until more than this many writes have gone through. A write that times out ends the run. */
const WRITES_MIN = 50;

export interface UnderFireResult extends BarrageResult {
  /** Messages sent by a client whose transport is right and whose requests are not. */
  readonly garbledMessages: number;
  /** Acknowledged during the barrage. */
  readonly writes: number;
  /**
   * The write rate while the datagrams hit the leader, divided by the rate while they go to a socket that discards
   * them, which costs the machine as much. The median of the rounds.
   */
  readonly service: number;
  /** The leader's resident memory after each round, without mapped files, which grow with the writes. */
  readonly memoryBytes: readonly number[];
  /** The version of the written key at the end. It is the number of writes, if all is well. */
  readonly version: number | undefined;
  /** Counters of the node's status that rose, by how much. */
  readonly risen: ReadonlyMap<string, number>;
  /** One line for each node that ended, or logged something unexpected. */
  readonly faults: readonly string[];
}

/**
 * Fires hostile datagrams at the leader's port while clients write, in `rounds` parts, and reports what happened. An
 * encrypted cluster gets no garbled messages, which need a key.
 */
export async function fireAtLeader(
  cluster: DevCluster,
  datagrams: number,
  random: SeededRandom,
  { rounds, burst } = { rounds: 1, burst: 50 },
): Promise<UnderFireResult> {
  const leader = await servingLeader(cluster);
  const index = cluster.list().findIndex(({ id }) => id === leader);
  const address = present(cluster.addresses()[index], "the leader has an address");
  const pid = present(cluster.list()[index]?.pid, "the leader runs");
  const recorder = await Recorder.open(address);
  const sink = await Sink.open();
  const victim = await openVictim(cluster, recorder.address);
  const client = await openClient(cluster.access);
  let isOver = false;
  try {
    for (let serial = 0; serial < 50; serial++) await victim.speak(serial, TIMEOUT_MS);
    const before = (await client.status(address)).counters;
    let writes = 0;
    const load = (async (): Promise<void> => {
      for (; !isOver; writes++) await client.put("under/fire", `${writes}`, { timeoutMs: TIMEOUT_MS });
    })();
    const talk = (async (): Promise<void> => {
      for (let serial = 0; !isOver; serial++)
        await victim.speak(serial, VICTIM_TIMEOUT_MS).catch(() => undefined);
    })();
    const fire = async (at: Address): Promise<BarrageResult & { readonly perSecond: number }> => {
      const sinceMs = performance.now();
      const written = writes;
      const material = { recorder, random: random.fork() };
      const result = await barrage(at, Math.ceil(datagrams / rounds), material, burst);
      return { ...result, perSecond: ((writes - written) * 1000) / (performance.now() - sinceMs) };
    };
    const fired: BarrageResult[] = [];
    const services: number[] = [];
    const memory: number[] = [];
    const fireRounds = async (): Promise<void> => {
      for (let round = 0; (round < rounds || writes <= WRITES_MIN) && !isOver; round++) {
        const atLeader = await fire(address);
        const atSink = await fire(sink.address);
        fired.push(atLeader);
        services.push(atLeader.perSecond / atSink.perSecond);
        memory.push(residentBytes(pid));
      }
    };
    const isPlain = cluster.keyFile === undefined;
    const garbled = isPlain ? Math.floor(datagrams * GARBLED_SHARE) : 0;
    const [garbledMessages] = await Promise.all([
      garbled === 0 ? 0 : sendGarbled(address, garbled, random.fork()),
      // The load ends early only by a failed write, which must reach the caller so that it stops the cluster.
      Promise.race([fireRounds(), load]),
    ]);
    isOver = true;
    await Promise.all([load, talk]);
    const { record } = await client.get("under/fire");
    const { counters } = await client.status(address);
    const risen = [...counters].map(([name, count]) => [name, count - (before.get(name) ?? 0)] as const);
    const total = (value: (result: BarrageResult) => number): number =>
      fired.reduce((sum, result) => sum + value(result), 0);
    return {
      sent: total(({ sent }) => sent),
      answers: total(({ answers }) => answers),
      answeredBytes: total(({ answeredBytes }) => answeredBytes),
      sentBytes: total(({ sentBytes }) => sentBytes),
      garbledMessages,
      writes,
      service: quantile(services, 0.5),
      memoryBytes: memory,
      version: record?.version,
      risen: new Map(risen.filter(([, count]) => count > 0)),
      faults: faultsOf(cluster),
    };
  } finally {
    isOver = true;
    victim.close();
    client.close();
    recorder.close();
    sink.close();
  }
}

/** A real link to one node, whose datagrams are the basis of forged ones. */
interface Victim {
  speak(serial: number, timeoutMs: number): Promise<void>;
  close(): void;
}

async function openVictim(cluster: DevCluster, address: Address): Promise<Victim> {
  const { keyFile } = cluster;
  if (keyFile === undefined) {
    const caller = await NodeCaller.open(address);
    return { speak: (serial, timeoutMs) => speak(caller, serial, timeoutMs), close: () => caller.close() };
  }
  const client = await openClient({ endpoints: [address], keyFile });
  return {
    speak: async (_serial, timeoutMs) => {
      await client.status(address, { timeoutMs });
    },
    close: () => client.close(),
  };
}

function residentBytes(pid: number): number {
  return memoryOf(pid).anonymousMiB * 2 ** 20;
}

function faultsOf(cluster: DevCluster): readonly string[] {
  return cluster.list().flatMap(({ id, state, log }) => {
    const line = readFileSync(log, "utf8")
      .split("\n")
      .find((text) => /fatal|Error/.test(text));
    if (line !== undefined) return [`${id}: ${line}`];
    return state === "running" ? [] : [`${id} is ${state}`];
  });
}

/** Sends requests of all kinds, round-robin. Forged ones are made from them later. */
async function speak(caller: NodeCaller, serial: number, timeoutMs: number): Promise<void> {
  const key = new TextEncoder().encode("fuzz/material");
  switch (serial % 4) {
    case 0:
      await caller.ask((id) => ({ kind: "status", id }), timeoutMs);
      return;
    case 1: {
      const deadlineMs = Math.round(caller.clusterTimeMs()) + 20_000;
      const identity = { client: randomBytes(16), sequence: 1, deadlineMs };
      await caller.mutate(
        identity,
        { kind: "put", key, value: randomBytes(serial % 100), previous: false },
        timeoutMs,
      );
      return;
    }
    case 2:
      await caller.ask(
        (id, timeout) => ({
          kind: "get",
          id,
          timeoutMs: timeout,
          key,
          consistency: { level: "linearizable" },
        }),
        timeoutMs,
      );
      return;
    default:
      await caller.allRecords(slot(0), timeoutMs);
  }
}
