import { GETS_MIN } from "../../client/calls/quorum-reads.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { readAtNode } from "../node-client.ts";
import type { SeenRecord } from "../oracles/history/history.ts";
import { PastReads } from "./past-reads.ts";
import type { Program } from "./program.ts";
import { TIMEOUT_MS } from "./retries.ts";
import { decodeTagged } from "./stored-value.ts";

const BURST_CHANCE = 0.2;
const BURST_GETS = 3 * GETS_MIN;
const NODE_TIMEOUT_MS = 1000;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

type Get = (key: string) => Promise<{ readonly record: KeyRecord | undefined; readonly revision: number }>;

/** Issues one application's reads at every consistency level, and records their results. */
export class Reads {
  readonly #program: Program;
  readonly #past: PastReads;

  constructor(program: Program) {
    this.#program = program;
    this.#past = new PastReads(program);
  }

  /** A read of any kind. */
  read(worker: string, key: string): Promise<void> {
    const { random, members, hot } = this.#program.context;
    switch (random.below(6)) {
      case 0:
        return random.isLucky(BURST_CHANCE)
          ? this.burst(worker, key)
          : this.linearizable(worker, key, TIMEOUT_MS);
      case 1: {
        const address = random.pick(members);
        return this.linearizableWith(worker, key, () =>
          readAtNode(
            address,
            { key: encoder.encode(key), timeoutMs: NODE_TIMEOUT_MS },
            this.#program.seams(),
          ),
        );
      }
      case 2:
      case 3:
        return this.#sequential(key);
      case 4:
        return this.#range(worker, key);
      default:
        return this.#past.read(random.isLucky(0.5) ? key : random.pick(hot.keys));
    }
  }

  linearizable(worker: string, key: string, timeoutMs: number): Promise<void> {
    return this.linearizableWith(worker, key, () => this.#program.client.get(key, { timeoutMs }));
  }

  /** Makes enough gets in a row that the client switches to quorum reads. It keeps using them afterwards. */
  async burst(worker: string, key: string): Promise<void> {
    const { host } = this.#program.context;
    const endMs = host.nowMs() + TIMEOUT_MS;
    for (let left = BURST_GETS; left > 0 && host.nowMs() < endMs; left--)
      await this.linearizable(worker, key, TIMEOUT_MS);
  }

  async linearizableWith(worker: string, key: string, get: Get): Promise<void> {
    const program = this.#program;
    const open = program.invoke(worker, key, { kind: "get" });
    try {
      const { record, revision } = await program.call(get(key));
      const seen = record === undefined ? undefined : seenRecord(record);
      program.finish(open, { kind: "read", record: seen, revision });
      program.context.snapshots.onRead({ client: worker, key, record: seen, revision }, 0);
    } catch (thrown) {
      program.finish(open, { kind: "unknown" });
      throw thrown;
    }
  }

  async #sequential(key: string): Promise<void> {
    const { name: client, context } = this.#program;
    const { snapshots } = context;
    const floor = snapshots.floorOf(client);
    const options = { consistency: "sequential", timeoutMs: TIMEOUT_MS } as const;
    const { record, revision } = await this.#program.call(this.#program.client.get(key, options));
    snapshots.onRead({ client, key, record: record && seenRecord(record), revision }, floor);
  }

  /** Reads all of one owner's keys atomically. */
  async #range(worker: string, key: string): Promise<void> {
    const { name: client, context } = this.#program;
    const { snapshots, history, random, keys } = context;
    const consistency = random.isLucky(0.5) ? "sequential" : "linearizable";
    const prefix = keys.prefixOf(key);
    const floor = consistency === "sequential" ? snapshots.floorOf(client) : history.revisionMax;
    const open = consistency === "linearizable" ? history.invokeRange(worker, prefix) : undefined;
    const page = this.#program.client.range({ prefix, consistency, timeoutMs: TIMEOUT_MS });
    const { items, revision, more } = await this.#program.call(page);
    const found = new Map(items.map((item) => [decoder.decode(item.key), item.record]));
    const last = items.at(-1);
    const end = more && last !== undefined ? decoder.decode(last.key) : undefined;
    if (open !== undefined) {
      const records = new Map([...found].map(([one, record]) => [one, seenRecord(record)]));
      history.finishRange(open, { records, through: end, revision });
    }
    // The read did not cover the keys after the end of the page.
    const known = [...history.keys()].filter(
      (one) => one.startsWith(prefix) && (end === undefined || one <= end),
    );
    for (const one of new Set([...known, ...found.keys()])) {
      const record = found.get(one);
      snapshots.onRead({ client, key: one, record: record && seenRecord(record), revision }, floor);
    }
  }
}

function seenRecord({ value, version, createRevision, modRevision }: KeyRecord): SeenRecord {
  return { tag: decodeTagged(value), version, createRevision, modRevision };
}
