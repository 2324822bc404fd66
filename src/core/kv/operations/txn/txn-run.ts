import { unreachable } from "../../../base/assert.ts";
import { EMPTY_BYTES } from "../../../base/bytes.ts";
import { hasRule } from "../../../base/cluster-version.ts";
import { conditionFailed, type Failure, failure } from "../../../base/errors.ts";
import {
  ITEM_BYTES,
  RANGE_READ_BYTES_MAX,
  SLOT_KEYS_MAX,
  TXN_BYTES_MAX,
  TXN_DELETED_BYTES_MAX,
  TXN_KEYS_MAX,
} from "../../../base/limits.ts";
import type {
  Choice,
  Compare,
  RangeStep,
  StepAnswer,
  Txn,
  TxnStep,
} from "../../arguments/operation-parts.ts";
import type { Draft, FoundKey } from "../../draft.ts";
import type { KeyInterval, KeyRecord } from "../../key-record.ts";
import { shownKey } from "../../key-text.ts";
import type { Pausable } from "../../pausable.ts";
import { tooLargeRange } from "../delete-range.ts";
import { expiryOf, lifetimeFailure } from "../lifetime.ts";
import { nextValue } from "../modify.ts";
import { holds } from "./compare.ts";
import { CHANGED_TWICE, changesTwice } from "./invalid-txn-reason.ts";
import { WalkedRanges } from "./walked-ranges.ts";

type StepOf<Kind> = Extract<TxnStep, { readonly kind: Kind }>;
type AnswerOf<Kind> = Extract<StepAnswer, { readonly kind: Kind }>;
type PlainStep = Exclude<TxnStep, { readonly kind: "txn" }>;

/** The branch selected by the compares. */
interface Chosen {
  readonly kind: "chosen";
  readonly succeeded: boolean;
  readonly steps: readonly (PlainStep | Chosen)[];
}

/** Runs a valid transaction. A failed transaction has no effect. */
export function* runTxn(txn: Txn, draft: Draft): Pausable<AnswerOf<"txn"> | Failure> {
  draft.remember();
  try {
    const run = new TxnRun(draft, txn.owner);
    // As in etcd, nested compares also see the store as it was before the first step.
    const chosen = yield* run.choose(txn);
    // Each branch was validated separately. Only now is it known which branches run together.
    const isNested = chosen.steps.some(({ kind }) => kind === "chosen");
    if (isNested && changesTwice(flattened(chosen))) return CHANGED_TWICE;
    return yield* run.perform(chosen);
  } catch (thrown) {
    if (!(thrown instanceof Refused)) throw thrown;
    yield* draft.undo();
    return thrown.failure;
  }
}

function flattened({ steps }: Chosen): readonly PlainStep[] {
  return steps.flatMap((step) => (step.kind === "chosen" ? flattened(step) : step));
}

/** Aborts a transaction at any depth. Always caught within this file. */
class Refused extends Error {
  readonly failure: Failure;

  constructor(failure: Failure) {
    super(failure.message);
    this.failure = failure;
  }
}

function pastLimit(reason: string): Refused {
  return new Refused(failure("bad_value", "not_applied", `the transaction was not applied: ${reason}`));
}

function notInteger(key: Uint8Array): never {
  const message = `${shownKey(key)} is compared with a number, but is not a signed 64-bit integer in decimal text`;
  throw new Refused(failure("bad_value", "not_applied", message));
}

/** A running transaction and its remaining work budget. Methods throw Refused. */
class TxnRun {
  readonly #draft: Draft;
  readonly #ranges: WalkedRanges;
  /** Restricts the transaction to this principal's leases. Undefined allows any lease. */
  readonly #owner: string | undefined;
  readonly #changesMax: number;
  #changes = 0;
  #deletedBytesLeft = TXN_DELETED_BYTES_MAX;
  #bytesLeft = TXN_BYTES_MAX;
  #visitsLeft = SLOT_KEYS_MAX;
  #visitedBytesLeft = RANGE_READ_BYTES_MAX;

  constructor(draft: Draft, owner: string | undefined) {
    this.#draft = draft;
    this.#ranges = new WalkedRanges(draft);
    this.#owner = owner;
    this.#changesMax = hasRule(draft.clusterVersion, "large-transactions") ? TXN_KEYS_MAX : SLOT_KEYS_MAX;
  }

  *choose({ compares, steps, otherwise }: Choice): Pausable<Chosen> {
    const draft = this.#draft;
    let succeeded = true;
    for (const compare of compares) {
      succeeded =
        "key" in compare
          ? (holds(compare, draft.head(compare.key), () => draft.get(compare.key)) ?? notInteger(compare.key))
          : yield* this.#holdsInRange(compare);
      if (!succeeded) break;
      if (draft.mustPause()) yield;
    }
    const chosen: (PlainStep | Chosen)[] = [];
    for (const step of succeeded ? steps : otherwise)
      chosen.push(step.kind === "txn" ? yield* this.choose(step) : step);
    return { kind: "chosen", succeeded, steps: chosen };
  }

  *perform({ succeeded, steps }: Chosen): Pausable<AnswerOf<"txn">> {
    const answers: StepAnswer[] = [];
    for (const step of steps) {
      const answer = this.#step(step);
      answers.push("kind" in answer ? answer : yield* answer);
      // A step's own error takes precedence, as in 0.2.0, because the state hash includes error codes.
      this.#spend(ITEM_BYTES);
      if (this.#draft.mustPause()) yield;
    }
    return { kind: "txn", succeeded, answers };
  }

  *#holdsInRange(compare: Extract<Compare, { readonly range: KeyInterval }>): Pausable<boolean> {
    let isEmpty = true;
    for (const item of this.#ranges.range(compare.range)) {
      if (item === undefined) {
        yield;
        continue;
      }
      const [key, record] = item;
      this.#visit(record);
      if (!(holds(compare, record, () => record) ?? notInteger(key))) return false;
      if (compare.target === "exists") return true;
      isEmpty = false;
    }
    return !isEmpty || holds(compare, undefined, () => undefined) === true;
  }

  #step(step: PlainStep | Chosen): StepAnswer | Pausable<StepAnswer> {
    switch (step.kind) {
      case "put":
        return this.#put(step, step.value);
      case "update":
        return this.#update(step);
      case "modify":
        return this.#modify(step);
      case "delete": {
        const previous = step.previous ? this.#draft.get(step.key) : undefined;
        const deleted = this.#draft.delete(step.key) !== undefined;
        if (deleted) this.#change();
        return { kind: "delete", deleted, previous: this.#shown(previous) };
      }
      case "delete-range":
        return this.#deleteAll(step);
      case "get":
        return { kind: "get", record: this.#shown(this.#draft.get(step.key)) };
      case "range":
        return this.#range(step);
      case "chosen":
        return this.perform(step);
      default:
        return unreachable(step);
    }
  }

  #put(step: StepOf<"put" | "update">, value: Uint8Array): AnswerOf<"put"> {
    const draft = this.#draft;
    const { key, lifetime } = step;
    const failed = lifetimeFailure(key, lifetime, this.#owner, draft);
    if (failed !== undefined) throw new Refused(failed);
    const previous = step.previous ? this.#shown(draft.get(key)) : undefined;
    const { createRevision, version } = draft.put(key, value, expiryOf(lifetime, key, draft));
    this.#ranges.onPut(key);
    this.#change();
    return { kind: "put", createRevision, version, previous };
  }

  #update(step: StepOf<"update">): AnswerOf<"put"> {
    const present = this.#draft.get(step.key);
    if (present === undefined) {
      const message = `${shownKey(step.key)} does not exist, so it has no value or lease to keep`;
      throw new Refused(conditionFailed({ kind: "revision", revision: 0 }, message));
    }
    // A preserved value is rewritten even though the request does not contain it.
    if (step.value === undefined) this.#spend(present.value.length);
    return this.#put(step, step.value ?? present.value);
  }

  *#modify(step: StepOf<"modify">): Pausable<AnswerOf<"put">> {
    const draft = this.#draft;
    const { key, newTtlMs } = step;
    const present = draft.get(key);
    const next = yield* nextValue(step.change, present, draft);
    if (next.kind === "refused") throw new Refused(next.failure);
    const { createRevision, version } =
      next.kind === "same"
        ? next.record
        : draft.put(key, next.value, expiryOf({ kind: "kept", newTtlMs }, key, draft));
    this.#ranges.onPut(key);
    this.#change();
    return {
      kind: "put",
      createRevision,
      version,
      previous: step.previous ? this.#shown(present) : undefined,
    };
  }

  /** Checks the limits at each key, so that a range that is too large is never held in memory. */
  *#deleteAll(interval: KeyInterval): Pausable<AnswerOf<"delete-range">> {
    const keys: FoundKey[] = [];
    let valueBytes = 0;
    for (const item of this.#ranges.range(interval)) {
      if (item === undefined) {
        yield;
        continue;
      }
      const [key, { value, modRevision }] = item;
      valueBytes += value.length;
      if (hasRule(this.#draft.clusterVersion, "one-range-limit")) this.#visitedBytesLeft -= value.length;
      if (valueBytes > RANGE_READ_BYTES_MAX || this.#visitedBytesLeft < 0) throw new Refused(tooLargeRange());
      this.#change();
      this.#deletedBytesLeft -= key.length;
      if (this.#deletedBytesLeft < 0)
        throw pastLimit(
          `the keys that it would delete exceed ${TXN_DELETED_BYTES_MAX} bytes; delete ranges in steps`,
        );
      keys.push({ key, modRevision });
    }
    yield* this.#draft.deleteFound(keys);
    this.#ranges.onEmptied(interval);
    return { kind: "delete-range", count: keys.length };
  }

  *#range(step: RangeStep): Pausable<AnswerOf<"range">> {
    const items: { key: Uint8Array; record: KeyRecord }[] = [];
    let count = 0;
    for (const item of this.#ranges.range(step)) {
      if (item === undefined) {
        yield;
        continue;
      }
      const [key, whole] = item;
      this.#visit(whole);
      count++;
      if (count <= step.limit) {
        const record = step.keysOnly ? { ...whole, value: EMPTY_BYTES } : whole;
        this.#spend(4 * ITEM_BYTES + key.length + record.value.length);
        items.push({ key, record });
      } else if (!step.counts) break;
    }
    return { kind: "range", items, more: count > items.length, count: step.counts ? count : undefined };
  }

  #shown(record: KeyRecord | undefined): KeyRecord | undefined {
    if (record !== undefined) this.#spend(2 * ITEM_BYTES + record.value.length);
    return record;
  }

  #spend(bytes: number): void {
    this.#bytesLeft -= bytes;
    if (this.#bytesLeft < 0)
      throw pastLimit(
        `its answer and the values that it keeps exceed ${TXN_BYTES_MAX} bytes; read less in it (txn_bytes_max)`,
      );
  }

  #change(): void {
    if (++this.#changes > this.#changesMax)
      throw pastLimit(`it would change more than ${this.#changesMax} keys; delete ranges in steps`);
  }

  #visit({ value }: KeyRecord): void {
    this.#visitsLeft--;
    this.#visitedBytesLeft -= value.length;
    if (this.#visitsLeft < 0 || this.#visitedBytesLeft < 0)
      throw pastLimit(
        `the ranges that it compares or reads hold more than ${SLOT_KEYS_MAX} keys or ${RANGE_READ_BYTES_MAX} ` +
          "bytes; name smaller ranges",
      );
  }
}
