import type { KeyChange } from "../../client/replies.ts";
import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import { type Clearing, covers } from "../../core/kv/clearings.ts";
import type { Operation } from "../../core/kv/command.ts";
import type { Author } from "../../core/kv/history/authors.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import type { SourceState } from "../../core/kv/shards/page-maker.ts";
import { isInScope, type Scope } from "../../core/kv/shards/shard.ts";
import { equalData } from "../oracles/equal-data.ts";
import { perform } from "../oracles/reference/reference-operations.ts";
import type { ReferenceOutcome } from "../oracles/reference/reference-refusal.ts";
import { ReferenceStore } from "../oracles/reference/reference-store.ts";
import { demand } from "../oracles/violation.ts";

/** A change to one key. */
export interface Version {
  /** The position of this change in the order across all groups. */
  readonly moment: number;
  readonly revision: number;
  /** Undefined for a delete. */
  readonly record: KeyRecord | undefined;
  /** Undefined before the upgrade, and for a key that was recovered from a lost group. */
  readonly wallMs: number | undefined;
  readonly isExpiry: boolean;
  /** For a deferred removal, the range delete that made the key invisible. */
  readonly effective: Effective | undefined;
}

type Effective = Pick<Version, "revision" | "wallMs">;

/** A change as seen by key history and historical reads. */
export function inEffect(version: Version): Version {
  return { ...version, ...version.effective };
}

/** The revision and the cluster time of a group, just before it makes a change. */
export interface GroupTime {
  readonly revision: number;
  readonly timeMs: number;
  /** When a new TTL starts, if that is later than `timeMs`. */
  readonly ttlStartMs?: number;
  /** The wall-clock timestamp assigned to the change. */
  readonly wallMs?: number | undefined;
  readonly isExpiry?: true;
}

/** All simulator keys have a tag in braces. A key's family is its prefix through the end of the tag. */
export function familyOf(key: string): string {
  return key.slice(0, key.indexOf("}") + 1);
}

/** An unsharded reference store with full version history. Shard moves do not affect it. */
export class Reference {
  /** One for each family, because a change copies its store. */
  readonly #stores = new Map<string, ReferenceStore>();
  readonly #versions = new Map<string, Version[]>();
  /** For each key, when it last moved to another group. */
  readonly #moved = new Map<string, number>();
  /** For each key, the latest time at which it was read. */
  readonly #readAtMs = new Map<string, number>();
  /** The keys that a range delete has yet to remove. */
  readonly #covered = new Map<string, Effective>();
  /** The keys that were in a lost group. */
  readonly lostKeys = new Set<string>();
  #moment = 0;
  /** The position of the last time reset. Versions up to it are treated as older than any timestamp. */
  #resetMoment = 0;
  readonly #author: Author;

  /** All clients write as `author`. */
  constructor(author: Author = { kind: "anonymous" }) {
    this.#author = author;
  }

  /** The number of changes so far. */
  get moment(): number {
    return this.#moment;
  }

  /** Every key with this prefix that has ever existed. */
  keys(prefix: string): readonly string[] {
    return [...this.#versions.keys()].filter((key) => key.startsWith(prefix));
  }

  /** Oldest first. */
  versionsOf(key: string): readonly Version[] {
    return this.#versions.get(key) ?? [];
  }

  /** Called when a group adopts these shards. */
  onMoved(scope: Scope): void {
    for (const key of this.#versions.keys())
      if (isInScope(textBytes(key), scope)) this.#moved.set(key, this.#moment);
  }

  /** Called when a range delete defers its remaining keys to this clearing. */
  onClearing(clearing: Clearing, wallMs: number | undefined): void {
    for (const [key, versions] of this.#versions) {
      const record = versions.at(-1)?.record;
      if (record && covers(clearing, textBytes(key), record))
        this.#covered.set(key, { revision: clearing.revision, wallMs });
    }
  }

  /** Whether the timestamp and author returned to a client match the version. */
  isSignedLike({ wallMs, isExpiry }: Version, { time, author }: KeyChange): boolean {
    const right = isExpiry ? { kind: "expiry" } : this.#author;
    return time?.getTime() === wallMs && equalData(author, wallMs === undefined ? undefined : right);
  }

  onTimeReset(): void {
    this.#resetMoment = this.#moment;
    this.#readAtMs.clear();
  }

  hasMovedSince(key: string, { moment }: Version): boolean {
    return (this.#moved.get(key) ?? 0) >= moment;
  }

  /** The keys whose TTL has expired, in the order in which they are removed. */
  dueKeys(timeMs: number): readonly string[] {
    const due: { key: string; atMs: number }[] = [];
    for (const { ends } of this.#stores.values())
      for (const [key, end] of ends)
        if (end.kind === "ttl" && end.expiresMs <= timeMs) due.push({ key, atMs: end.expiresMs });
    return due
      .sort((left, right) => left.atMs - right.atMs || (left.key < right.key ? -1 : 1))
      .map(({ key }) => key);
  }

  /** Performs an operation on keys of one family. */
  perform(family: string, operation: Operation, at: GroupTime): ReferenceOutcome {
    const { revision, timeMs } = at;
    const before = new ReferenceStore(this.#stores.get(family), revision);
    before.timeMs = timeMs;
    before.ttlDelayMs = (at.ttlStartMs ?? timeMs) - timeMs;
    const { store, outcome } = perform(before, operation);
    this.#stores.set(family, store);
    for (const key of store.touchedKeys) {
      const record = store.records.get(key);
      if (record !== before.records.get(key)) this.#add(key, store.revision, record, at);
    }
    return outcome;
  }

  /** Deletes keys of any families at one revision. */
  remove(keys: readonly string[], at: GroupTime): void {
    for (const key of keys)
      this.perform(familyOf(key), { kind: "delete", key: textBytes(key), previous: false }, at);
  }

  /** Checks that a key had this record at some point between `since` and now. */
  checkRead(key: string, record: KeyRecord | undefined, since: number): void {
    const versions = this.versionsOf(key);
    const first = versions.findLastIndex(({ moment }) => moment <= since);
    const possible = [versions[first], ...versions.slice(first + 1)].map((version) => version?.record);
    demand(
      possible.some((one) => equalData(one, record)),
      "a read sees the current value",
      () => `${key} was read as ${recordText(record)}, but was ${possible.map(recordText).join(", then ")}`,
    );
  }

  /** Checks that a key had this record at a wall-clock time. */
  checkReadAt(key: string, record: KeyRecord | undefined, atMs: number): void {
    const right = this.versionsOf(key).findLast((version) => this.#timeOf(version) <= atMs)?.record;
    demand(
      equalData(record, right),
      "a read at a time is exact, or refused",
      () => `${key} was read as ${recordText(record)} at ${atMs}, but was ${recordText(right)}`,
    );
    this.#readAtMs.set(key, Math.max(atMs, this.#readAtMs.get(key) ?? 0));
  }

  /** Checks the keys that a replica serves, and their TTLs. The replica must have applied its whole log. */
  checkReplica(who: string, { reader, machine }: SourceState): void {
    const stored = Array.from(reader.range(EMPTY_BYTES, undefined), ([key]) => keyText(key));
    for (const key of new Set([...stored, ...this.#versions.keys()])) {
      if (!machine.ownedShards.serves(textBytes(key))) continue;
      const store = this.#stores.get(familyOf(key));
      const [found, wanted] = [reader.get(textBytes(key)), store?.records.get(key)];
      demand(
        equalData(found, wanted),
        "a move loses nothing",
        () => `${who} has ${key} as ${recordText(found)}, not ${recordText(wanted)}`,
      );
      const ends = [machine.expiries.of(key), store?.ends.get(key)];
      demand(
        equalData(ends[0], ends[1]),
        "a move keeps times to live",
        () => `${who} expires ${key} at ${ends.map((end) => JSON.stringify(end)).join(", not ")}`,
      );
    }
  }

  /**
   * Adopts the keys that a group has recovered from a lost group. Each must be absent, or match one of its earlier
   * versions.
   */
  acceptLoss(scope: Scope, { reader, machine }: SourceState): void {
    for (const [key, versions] of this.#versions) {
      if (!isInScope(textBytes(key), scope)) continue;
      const record = reader.get(textBytes(key));
      demand(
        record === undefined || versions.some((version) => equalData(version.record, record)),
        "a recovery invents nothing",
        () => `${key} is ${recordText(record)}`,
      );
      const store = this.#stores.get(familyOf(key));
      if (record === undefined) store?.remove(key);
      else store?.correct(key, record);
      store?.setEnd(key, machine.expiries.of(key));
      this.#covered.delete(key);
      this.lostKeys.add(key);
      this.#add(key, machine.revision, record, {});
      this.#readAtMs.delete(key);
    }
  }

  #timeOf(version: Version | undefined): number {
    return version === undefined || version.moment <= this.#resetMoment ? 0 : (inEffect(version).wallMs ?? 0);
  }

  #add(
    key: string,
    revision: number,
    record: KeyRecord | undefined,
    { wallMs, isExpiry }: Pick<GroupTime, "wallMs" | "isExpiry">,
  ): void {
    const versions = this.#versions.get(key) ?? [];
    const last = versions.at(-1)?.revision ?? 0;
    demand(revision > last, "the revisions of a key rise", () => `${key} went from ${last} to ${revision}`);
    const leastMs = Math.max(this.#timeOf(versions.at(-1)), (this.#readAtMs.get(key) ?? -1) + 1);
    demand(
      wallMs === undefined || wallMs >= leastMs,
      "the times of a key never fall, and stay above those that were read",
      () => `${key} was changed at ${wallMs}, before ${leastMs}`,
    );
    const effective = this.#covered.get(key);
    this.#covered.delete(key);
    versions.push({
      moment: ++this.#moment,
      revision,
      record,
      wallMs,
      isExpiry: isExpiry === true,
      effective,
    });
    this.#versions.set(key, versions);
  }
}

function recordText(record: KeyRecord | undefined): string {
  return record === undefined ? "absent" : `'${keyText(record.value)}' of revision ${record.modRevision}`;
}
