import { prefixEnd } from "../../core/base/bytes.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import { equalRecords, type Model } from "./reference/model.ts";
import { ShownPast } from "./reference/shown-past.ts";
import { demand } from "./violation.ts";

/** The keys under a prefix, as one response or several pages show them. A list of keys has no records. */
export interface Listed {
  readonly items: readonly { readonly key: string; readonly record?: KeyRecord }[];
  readonly more: boolean;
  readonly revision: number;
  readonly count?: number;
}

/** A transaction that writes if a key was last changed at a revision, and then reads a prefix in either case. */
export interface Swap {
  readonly guard: { readonly key: string; readonly revision: number };
  readonly puts: readonly (readonly [key: string, value: string])[];
  readonly deletes: readonly string[];
  readonly prefix: string;
}

export interface Swapped extends Pick<Listed, "items" | "revision"> {
  readonly succeeded: boolean;
}

export interface Cleared {
  readonly deleted: number;
  readonly revision: number;
}

/** A lock or a leadership that a client was told it has. */
export interface Acquired {
  readonly name: string;
  readonly leaseId: number;
  readonly key: string;
  /** Undefined if the API does not report it. */
  readonly token: number | undefined;
  readonly revision: number;
}

/** Compares the responses that a gateway puts together from several requests with the model. `who` names the client. */
export class ApiAnswers {
  readonly #model: Model;
  readonly #past: ShownPast;

  constructor(model: Model) {
    this.#model = model;
    this.#past = new ShownPast(model);
  }

  checkList(who: string, prefix: string, { items, more, revision, count }: Listed): void {
    const right = this.#under(prefix, revision);
    const isRight = ({ key, record }: Listed["items"][number], at: number): boolean =>
      key === right[at]?.key && (record === undefined || equalRecords(record, right[at].record));
    const isTruncated = items.length < right.length;
    const isPrefix = items.every(isRight) && (items.length > 0 || !isTruncated);
    demand(
      isPrefix && more === isTruncated && (count === undefined || count === right.length),
      "I22 a list shows one revision",
      () =>
        `${who} got ${keysOf(items)} at revision ${revision} (more: ${more}, count: ${count}); expected ${keysOf(right)}`,
    );
  }

  checkSwap(who: string, { guard, puts, deletes, prefix }: Swap, swapped: Swapped): void {
    const { succeeded, revision } = swapped;
    this.checkList(who, prefix, { ...swapped, more: false });
    const guarded = this.#past.recordAt(guard.key, succeeded ? revision - 1 : revision)?.modRevision ?? 0;
    const isWritten =
      puts.every(
        ([key, value]) =>
          keyText(this.#model.changeOf(key, revision)?.record?.value ?? new Uint8Array()) === value,
      ) && deletes.every((key) => this.#past.recordAt(key, revision) === undefined);
    demand(
      succeeded === (guarded === guard.revision) && succeeded === isWritten,
      "I20 an answer matches its execution",
      () =>
        `${who} was told that its transaction ${succeeded ? "succeeded" : "failed"} at revision ${revision}`,
    );
  }

  checkCleared(who: string, prefix: string, { deleted, revision }: Cleared): void {
    const before = deleted === 0 ? 0 : this.#under(prefix, revision - 1).length;
    demand(
      deleted === before && this.#under(prefix, revision).length === 0,
      "I20 an answer matches its execution",
      () =>
        `${who} was told that ${deleted} keys were deleted at revision ${revision}, after ${before} existed`,
    );
  }

  /** Awaits a renewal, and checks that it has given the lease its whole TTL. */
  async checkRenewal(who: string, leaseId: number, renew: () => Promise<unknown>): Promise<void> {
    const sentMs = this.#model.metaAt(this.#model.watermark).timeMs;
    await renew();
    // A revocation may have followed it, even in the same slot.
    const lease = this.#model.leasesAt(this.#model.watermark).get(leaseId);
    const isRenewed = lease === undefined || lease.expiresMs >= sentMs + lease.ttlMs;
    demand(
      isRenewed,
      "I20 an answered request was executed",
      () => `${who} has not renewed lease ${leaseId}`,
    );
  }

  checkRevoked(who: string, leaseId: number): void {
    demand(
      !this.#isAlive(leaseId),
      "I20 an answered request was executed",
      () => `${who} has not revoked lease ${leaseId}`,
    );
  }

  checkReleased(who: string, acquired: Acquired): void {
    demand(
      !this.#isQueued(acquired),
      "I20 an answered request was executed",
      () => `${who} has not released ${acquired.key}`,
    );
  }

  /** Checks that the contender was the oldest at the reported revision. */
  checkAcquired(who: string, { name, key, token, revision }: Acquired): void {
    const [first] = this.#under(`${name}/`, revision)
      .filter(({ record }) => record.leaseId !== 0)
      .sort((one, other) => one.record.createRevision - other.record.createRevision);
    demand(
      first?.key === key && (token ?? first.record.createRevision) === first.record.createRevision,
      "a lock has one holder",
      () => `${who} got ${key} at revision ${revision}, where the holder is ${first?.key}`,
    );
  }

  /** Call before the holder releases. Only the end of its lease may have taken the lock away. */
  checkHeld(who: string, acquired: Acquired): void {
    demand(
      this.#isQueued(acquired) || !this.#isAlive(acquired.leaseId),
      "a lock lasts until it is released or its lease ends",
      () => `${who} has lost ${acquired.key}, which it held at revision ${acquired.revision}`,
    );
  }

  /** Checks two consecutive reports of an observer. Only if `maySkip`, or after a compaction, may it miss the holders between them. */
  checkSuccession(
    who: string,
    name: string,
    [earlier, token]: readonly [number | undefined, number],
    maySkip: boolean,
  ): void {
    const holders = this.#holdersOf(name);
    const [from, to] = [holders.indexOf(earlier ?? token), holders.indexOf(token)];
    const isCompacted = this.#model.metaAt(this.#model.watermark).compacted >= (earlier ?? token);
    demand(
      from >= 0 && from <= to && (to <= from + 1 || maySkip || isCompacted),
      "an observer sees the holders in order",
      () =>
        `${who} saw the token ${token} after ${earlier}, but the holders of ${name} had ${holders.join(" ")}`,
    );
  }

  #isAlive(leaseId: number): boolean {
    const { watermark } = this.#model;
    return (
      (this.#model.leasesAt(watermark).get(leaseId)?.expiresMs ?? 0) > this.#model.metaAt(watermark).timeMs
    );
  }

  #isQueued({ key, revision }: Acquired): boolean {
    const current = this.#model.recordAt(key, this.#model.watermark);
    return current?.createRevision === this.#past.recordAt(key, revision)?.createRevision;
  }

  /** The fencing tokens of all holders so far. */
  #holdersOf(name: string): readonly number[] {
    const queue = new Map<string, number>();
    const holders = new Set<number>();
    for (let place = 0; ; place++) {
      const { key, change } = this.#model.changeAt(place) ?? {};
      if (key === undefined || change === undefined) return [...holders];
      if (change.record === undefined) queue.delete(key);
      else if (key.startsWith(`${name}/`) && change.record.leaseId !== 0)
        queue.set(key, change.record.createRevision);
      if (queue.size > 0 && this.#model.changeAt(place + 1)?.change.revision !== change.revision)
        holders.add(Math.min(...queue.values()));
    }
  }

  #under(prefix: string, revision: number): { key: string; record: KeyRecord }[] {
    const end = prefixEnd(textBytes(prefix));
    return this.#past.between(prefix, end && keyText(end), revision);
  }
}

function keysOf(items: Listed["items"]): string {
  return `[${items.map(({ key, record }) => (record ? `${key}@${record.modRevision}` : key)).join(" ")}]`;
}
