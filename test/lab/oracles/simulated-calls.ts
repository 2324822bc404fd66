import { bytesOf } from "../../../src/client/arguments/key-bytes.ts";
import { slot } from "../../../src/core/base/ids.ts";
import type { PutEntry } from "../../../src/core/kv/arguments/operation-parts.ts";
import type { Operation } from "../../../src/core/kv/command.ts";
import { keyText } from "../../../src/core/kv/key-text.ts";
import {
  CallLog,
  type StoreAnswer,
  type StoreCall,
  type StoreOperation,
} from "../../../src/lab/oracles/history/call-log.ts";
import { perform } from "../../../src/lab/oracles/reference/reference-operations.ts";
import { ReferenceStore } from "../../../src/lab/oracles/reference/reference-store.ts";
import { ChangeDraw, type ChangeKind } from "../../../src/lab/workload/drawn-change.ts";
import { HotKeys } from "../../../src/lab/workload/hot-keys.ts";
import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";

/** A fault of the simulated store, made once in the second half of the history. */
export type CallFault =
  "none" | "doubled-modify" | "split-put-all" | "ignored-condition" | "lost-range" | "stale-read";

const KINDS: readonly ChangeKind[] = [
  "put",
  "put",
  "put",
  "delete",
  "delete-range",
  "put-all",
  "modify",
  "modify",
  "txn",
  "touch",
  "lease-grant",
  "lease-revoke",
];

/** The answer is absent if the request was refused without revealing anything. */
interface KnownRecord {
  readonly answer: StoreAnswer | undefined;
  readonly revision: number | undefined;
}

interface UnderWay {
  readonly call: StoreCall;
  readonly isAnswered: boolean;
  answer: KnownRecord | undefined;
}

/** A single-copy store with concurrent clients, which can break each guarantee on purpose. */
export class SimulatedCalls {
  readonly log = new CallLog();
  hasFailed = false;
  #store = new ReferenceStore();
  #past: ReferenceStore[] = [];
  #fault: CallFault = "none";
  readonly #random: SeededRandom;
  readonly #hot = new HotKeys();
  readonly #draw: ChangeDraw;

  constructor(random: SeededRandom) {
    this.#random = random;
    let tags = 0;
    this.#draw = new ChangeDraw(random, this.#hot, () => `t${++tags}`);
  }

  run(steps: number, fault: CallFault): readonly StoreCall[] {
    const random = this.#random;
    const agents: (UnderWay | undefined)[] = [undefined, undefined, undefined];
    for (let at = 0; at < steps; at++) {
      if (at === Math.floor(steps / 2)) this.#fault = fault;
      if (random.isLucky(0.02)) this.#end();
      const index = random.below(agents.length);
      const agent = agents[index];
      if (agent === undefined) agents[index] = this.#begin(`c${index}`);
      else if (agent.answer === undefined) agent.answer = this.#takeEffect(agent.call.operation);
      else {
        const { answer, revision } = agent.answer;
        if (answer === undefined) this.log.drop(agent.call);
        else if (agent.isAnswered) this.log.finish(agent.call, answer, revision);
        agents[index] = undefined;
      }
    }
    return this.log.calls;
  }

  #begin(client: string): UnderWay {
    const random = this.#random;
    const operation: StoreOperation = random.isLucky(0.3)
      ? { kind: "get", key: bytesOf(this.#draw.key()) }
      : random.isLucky(0.1)
        ? { kind: "range", start: bytesOf("m/"), end: bytesOf("m0") }
        : this.#draw.draw(random.pick(KINDS)).operation;
    return { call: this.log.invoke(client, operation), isAnswered: !random.isLucky(0.04), answer: undefined };
  }

  #takeEffect(operation: StoreOperation): KnownRecord | undefined {
    const { revision } = this.#store;
    if (operation.kind === "get") {
      const present = this.#store.get(operation.key);
      const past = this.#past.at(-10)?.get(operation.key);
      const isStale = past !== present && this.#isBroken("stale-read");
      return { answer: { kind: "record", record: isStale ? past : present }, revision };
    }
    if (operation.kind === "range") {
      const keys = this.#store.within(operation);
      const items = keys.flatMap((key) => {
        const record = this.#store.records.get(key);
        return record === undefined ? [] : [{ key: bytesOf(key), record }];
      });
      return { answer: { kind: "range", items }, revision };
    }
    if (operation.kind === "ended") return undefined;
    return this.#change(operation);
  }

  #change(asked: Operation): KnownRecord {
    this.#past.push(this.#store);
    const operation = this.#withFault(asked);
    const { store, outcome } = perform(this.#store, operation);
    const isLost = operation.kind === "delete-range" && store !== this.#store && this.#isBroken("lost-range");
    this.#store = isLost ? new ReferenceStore(this.#store, store.revision) : store;
    if (outcome.kind === "failure") {
      const { code, conflict } = outcome;
      const answer = code === "condition_failed" ? ({ kind: "conflict", conflict } as const) : undefined;
      return { answer, revision: undefined };
    }
    const { result } = outcome;
    if (operation.kind === "modify") {
      const twice = perform(this.#store, operation).store;
      if (twice.revision > this.#store.revision && this.#isBroken("doubled-modify")) this.#store = twice;
    }
    if (operation.kind === "put-all" && this.#isBroken("split-put-all")) this.#split(operation.entries);
    if (result.kind === "lease-grant") this.#hot.granted(result.leaseId);
    for (const [key, record] of this.#store.records) this.#hot.learn(key, record);
    return { answer: { kind: "result", result }, revision: result.revision };
  }

  /** The last entry comes one revision after the others. */
  #split(entries: readonly PutEntry[]): void {
    const key = keyText(entries.at(-1)?.key ?? new Uint8Array(0));
    this.#store = new ReferenceStore(this.#store, this.#store.revision + 1);
    const record = this.#store.records.get(key);
    if (record !== undefined) this.#store.correct(key, { ...record, modRevision: record.modRevision + 1 });
  }

  #withFault(operation: Operation): Operation {
    if (operation.kind !== "put" || operation.condition === undefined) return operation;
    const { condition: _, ...rest } = operation;
    const isRefused = perform(this.#store, operation).outcome.kind === "failure";
    return isRefused && this.#isBroken("ignored-condition") ? rest : operation;
  }

  #isBroken(fault: CallFault): boolean {
    if (this.#fault !== fault) return false;
    this.#fault = "none";
    this.hasFailed = true;
    return true;
  }

  /** Expires a key. */
  #end(): void {
    const keys = [...this.#store.records.keys()];
    if (keys.length === 0) return;
    const key = this.#random.pick(keys);
    const store = new ReferenceStore(this.#store);
    store.remove(key);
    this.log.onEnded({ slot: slot(1), revision: store.revision, keys: [key] });
    this.#store = store;
  }
}
