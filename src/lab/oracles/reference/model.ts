import { equalBytes } from "../../../core/base/bytes.ts";
import {
  CLUSTER_0_2,
  CLUSTER_0_3,
  type ClusterVersion,
  laterVersion,
} from "../../../core/base/cluster-version.ts";
import type { Ballot, Slot } from "../../../core/base/ids.ts";
import { RESULT_GRACE_MS } from "../../../core/base/limits.ts";
import type { Principal } from "../../../core/kv/access/principal.ts";
import { type Batch, CLIENT_BYTES, type Command } from "../../../core/kv/command.ts";
import { decodeBindings } from "../../../core/kv/exactly-once/bindings.ts";
import type { Author } from "../../../core/kv/history/authors.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import {
  type Expiry,
  FRESH_META,
  type Lease,
  type MachineMeta,
  type WallSpan,
} from "../../../core/kv/state.ts";
import { equalData } from "../equal-data.ts";
import { demand } from "../violation.ts";
import { expirePrincipals } from "./reference-access.ts";
import { afterStep, mustWait, withoutNamed } from "./reference-clearing.ts";
import { expirySteps } from "./reference-expiry.ts";
import { capacityOf, perform } from "./reference-operations.ts";
import type { ReferenceOutcome } from "./reference-refusal.ts";
import { ReferenceStore } from "./reference-store.ts";

/**
 * An executed command, retained indefinitely. A command whose operation was rejected also counts as executed. Times are
 * in cluster ms.
 */
export interface Execution {
  readonly slot: Slot;
  readonly command: Command;
  /** The client's id as text, followed by its principal's. */
  readonly client: string;
  readonly outcome: ReferenceOutcome;
  /** The store's revision after it. */
  readonly revision: number;
  readonly keepUntilMs: number;
  /** As of this execution: the client's highest acknowledged sequence number, and the expiry of its last result. */
  readonly acknowledged: number;
  readonly clientKeepUntilMs: number;
}

/** Keys that expired at one revision, or that a clearing removed. */
export interface Ended {
  readonly slot: Slot;
  readonly revision: number;
  readonly keys: readonly string[];
}

export interface ModelChange {
  readonly slot: Slot;
  readonly revision: number;
  /** Undefined if the key was deleted. */
  readonly record: KeyRecord | undefined;
  /**
   * The revision of the previous change; 0 if there was none, or if it was compacted before the key was created again.
   */
  readonly previousRevision: number;
  /** Both are undefined before the upgrade. */
  readonly wallMs: number | undefined;
  readonly author: Author | undefined;
}

/** An entry in the global change log. */
export interface LoggedChange {
  readonly key: string;
  readonly change: ModelChange;
}

/** An item's value starting at a slot, or undefined if that slot deleted it. */
interface Standing<Content> {
  readonly slot: Slot;
  readonly content: Content | undefined;
}

/** The revision, time and counts of one group at each watermark. */
export type MetaHistory = Pick<Model, "watermark" | "metaAt">;

/** Returns `CLIENT:SEQUENCE`, a command's map key. */
export function executionKey(client: Uint8Array, sequence: number): string {
  return `${keyText(client)}:${sequence}`;
}

/**
 * A second, deliberately simple implementation of the state machine: it applies every chosen batch in slot order to
 * maps that keep their whole past, and remembers every request forever. Commands execute at most once (I20).
 */
export class Model {
  #store = new ReferenceStore();
  #clusterVersion: ClusterVersion = CLUSTER_0_2;
  #wall: WallSpan | undefined;
  /** The wall clock of the last batch's leader. */
  #leaderMs = 0;
  /** The keys that expired or were cleared in the last slot. */
  #ended: Ended[] = [];
  readonly #changes = new Map<string, ModelChange[]>();
  readonly #leases = new Map<number, Standing<Lease>[]>();
  readonly #ends = new Map<string, Standing<Expiry>[]>();
  readonly #principals = new Map<string, Standing<Principal>[]>();
  readonly #executions = new Map<string, Execution>();
  readonly #rows = new Map<Slot, Execution[]>();
  /** Each client's executions, in order. */
  readonly #ofClients = new Map<string, Execution[]>();
  readonly #log: LoggedChange[] = [];
  /** The number of key changes up to each revision. */
  readonly #changeCounts: number[] = [0];
  /** Item `i` is the state at watermark `i + 1`. */
  readonly #metas: MachineMeta[] = [FRESH_META];

  /** One past the last slot that was applied. */
  get watermark(): number {
    return this.#metas.length;
  }

  /** The executions of each slot, in order. */
  get executions(): ReadonlyMap<Slot, readonly Execution[]> {
    return this.#rows;
  }

  keys(): IterableIterator<string> {
    return this.#changes.keys();
  }

  /**
   * Applies the next slot: its batch, or undefined when it holds no commands. Returns the keys removed other than by
   * its commands.
   */
  apply(slot: Slot, batch: Batch | undefined): readonly Ended[] {
    demand(
      slot === this.watermark,
      "I14 the model sees every slot",
      () => `got slot ${slot} after slot ${this.watermark - 1}`,
    );
    this.#ended = [];
    if (batch !== undefined) this.#applyBatch(slot, batch);
    const { revision, timeMs, stampBallot, records, ends, leases, principals } = this.#store;
    const { lastLeaseId, compacted, floor, leaderLeaseMs, clearings } = this.#store;
    this.#metas.push({
      revision,
      timeMs,
      stampBallot: stampBallot as Ballot,
      keyCount: records.size,
      expiryCount: ends.size,
      leaseCount: leases.size,
      lastLeaseId,
      principalCount: principals.size,
      ...(principals.has("#revision") && { hasAuthRevision: true }),
      compacted,
      leaderLeaseMs,
      ...(this.#clusterVersion > CLUSTER_0_2 && { clusterVersion: this.#clusterVersion }),
      ...(floor > 0 && { floor }),
      ...(this.#wall && { wall: this.#wall }),
      ...(clearings.length > 0 && { clearings }),
    });
    return this.#ended;
  }

  /** The state's counters and times after all slots below `watermark`. */
  metaAt(watermark: number): MachineMeta {
    const meta = this.#metas[watermark - 1];
    demand(
      meta !== undefined,
      "I14 only chosen slots are applied",
      () => `no member has learned up to ${watermark}`,
    );
    return meta;
  }

  /** The key's record after all slots below `watermark`. */
  recordAt(key: string, watermark: number): KeyRecord | undefined {
    return lastOf(this.#changes.get(key), (change) => change.slot < watermark)?.record;
  }

  /** Returns the key's change at this revision. */
  changeOf(key: string, revision: number): ModelChange | undefined {
    const found = this.lastChangeOf(key, revision);
    return found?.revision === revision ? found : undefined;
  }

  /** The key's last change at or below a revision. */
  lastChangeOf(key: string, revision: number): ModelChange | undefined {
    return lastOf(this.#changes.get(key), (change) => change.revision <= revision);
  }

  /** The revision of the key's last change in the slots below `watermark`. */
  lastChangeAt(key: string, watermark: number): number | undefined {
    return lastOf(this.#changes.get(key), (change) => change.slot < watermark)?.revision;
  }

  /** Returns the change at a 0-based index in the global change log. */
  changeAt(place: number): LoggedChange | undefined {
    return this.#log[place];
  }

  /** The index of the first change at or after this revision. */
  placeOf(revision: number): number {
    return this.#changeCounts[Math.min(revision, this.#changeCounts.length) - 1] ?? 0;
  }

  /** The number of key changes with revisions in (after, through]. */
  changeCount(after: number, through: number): number {
    return (this.#changeCounts[through] ?? 0) - (this.#changeCounts[after] ?? 0);
  }

  /** The revision of the last change at or before a wall-clock time; 0 without one. */
  revisionAt(wallMs: number): number {
    return this.#log.findLast(({ change }) => (change.wallMs ?? 0) <= wallMs)?.change.revision ?? 0;
  }

  /** The key's record at a revision of the store. */
  recordAtRevision(key: string, revision: number): KeyRecord | undefined {
    return this.lastChangeOf(key, revision)?.record;
  }

  /** The leases after all slots below `watermark`, including expired ones that await removal. */
  leasesAt(watermark: number): ReadonlyMap<number, Lease> {
    return standingAt(this.#leases, watermark);
  }

  /** The principals after all slots below `watermark`, by id. */
  principalsAt(watermark: number): ReadonlyMap<string, Principal> {
    return standingAt(this.#principals, watermark);
  }

  /** The TTL or lease of each key, after all slots below `watermark`. */
  endsAt(watermark: number): ReadonlyMap<string, Expiry> {
    return standingAt(this.#ends, watermark);
  }

  /** The expiry of one key after all slots below `watermark`. */
  endAt(key: string, watermark: number): Expiry | undefined {
    return lastOf(this.#ends.get(key), (standing) => standing.slot < watermark)?.content;
  }

  /** The execution of a request, if it was ever executed. */
  executionOf(key: string): Execution | undefined {
    return this.#executions.get(key);
  }

  /** The last execution for the same client in the slots below `watermark`. */
  lastOfClient({ client }: Execution, watermark: number): Execution | undefined {
    return lastOf(this.#ofClients.get(client), (execution) => execution.slot < watermark);
  }

  #applyBatch(slot: Slot, batch: Batch): void {
    const isFirst = this.#store.stampBallot === 0;
    const isStale = batch.stampBallot < this.#store.stampBallot;
    if (!isStale && batch.stampMs > this.#store.timeMs) this.#store.timeMs = batch.stampMs;
    this.#store.stampBallot = Math.max(this.#store.stampBallot, batch.stampBallot);
    this.#clusterVersion = laterVersion(this.#clusterVersion, batch.clusterVersion);
    if (this.#clusterVersion >= CLUSTER_0_3) this.#followWall(Math.floor(batch.wallMs), isFirst);
    this.#store.clusterVersion = this.#clusterVersion;
    // Expiry comes first, so that no command of the slot sees an expired key.
    this.#store.leaderMs = this.#leaderMs;
    expirePrincipals(this.#store);
    const { ends } = this.#store;
    for (const rest of expirySteps(this.#store, capacityOf(batch)))
      this.#end(slot, rest, (key) => ({ kind: ends.get(key)?.kind === "lease" ? "lease" : "expiry" }));
    const [oldest] = this.#store.clearings;
    if (oldest !== undefined && batch.commands.length === 0)
      this.#end(slot, afterStep(this.#store, oldest), () => authorNamed(oldest.author));
    this.#store.serial =
      this.#clusterVersion >= CLUSTER_0_3 && !isFirst ? slot + this.#store.timeMs : undefined;
    if (this.#clusterVersion < CLUSTER_0_3)
      for (const command of batch.commands) this.#perform(slot, command, command.identity.client);
    else if (batch.bindings !== undefined)
      for (const [index, { client }] of decodeBindings(batch.bindings, batch.commands).entries())
        this.#perform(slot, batch.commands[index] as Command, client);
  }

  #end(slot: Slot, store: ReferenceStore, authorOf: (key: string) => Author): void {
    const keys = [...store.touchedKeys];
    if (store !== this.#store && keys.length > 0) this.#ended.push({ slot, revision: store.revision, keys });
    this.#goOn(slot, store, authorOf);
  }

  #followWall(leaderMs: number, isFirst: boolean): void {
    this.#leaderMs = Math.max(1, leaderMs);
    const lastMs = Math.max(this.#wall?.lastMs ?? 0, this.#leaderMs);
    this.#wall = { sinceMs: this.#wall === undefined || isFirst ? lastMs : this.#wall.sinceMs, lastMs };
  }

  #perform(slot: Slot, command: Command, bound: Uint8Array): void {
    const { sequence, acknowledged, deadlineMs } = command.identity;
    const { timeMs } = this.#store;
    const client = keyText(bound);
    const known = this.#latestOf(bound);
    if (timeMs > deadlineMs || this.#isUsed(bound, sequence)) return;
    // Before the upgrade, a request's id had no principal. A repeat after the upgrade is still the same request.
    if (this.#isUsed(command.identity.client, sequence)) return;
    if (mustWait(this.#store, command.operation)) return;
    const { clearings } = this.#store;
    for (const clearing of clearings)
      this.#end(slot, withoutNamed(this.#store, clearing, command.operation), () =>
        authorNamed(clearing.author),
      );
    const id = client.slice(CLIENT_BYTES).replace(/\.\d*$/, "");
    this.#store.author = id;
    const { store, outcome } = perform(this.#store, command.operation);
    store.clearings = store.clearings.map((one, index) =>
      index < clearings.length ? one : { ...one, author: id },
    );
    this.#goOn(slot, store, () => authorNamed(id));
    if (command.operation.kind === "reset-time" && this.#wall !== undefined)
      this.#wall = { sinceMs: Math.min(this.#wall.sinceMs, this.#leaderMs), lastMs: this.#leaderMs };
    const keepUntilMs = deadlineMs + RESULT_GRACE_MS;
    const execution: Execution = {
      slot,
      command,
      client,
      outcome,
      revision: store.revision,
      keepUntilMs,
      acknowledged: Math.max(known?.acknowledged ?? 0, acknowledged),
      clientKeepUntilMs: Math.max(known?.clientKeepUntilMs ?? 0, keepUntilMs),
    };
    this.#executions.set(executionKey(bound, sequence), execution);
    listOf(this.#ofClients, client).push(execution);
    listOf(this.#rows, slot).push(execution);
  }

  /** The client's last execution, if the cluster still tracks that client. */
  #latestOf(client: Uint8Array): Execution | undefined {
    const latest = this.#ofClients.get(keyText(client))?.at(-1);
    return latest !== undefined && this.#store.timeMs <= latest.clientKeepUntilMs ? latest : undefined;
  }

  /** Whether the request was executed or acknowledged. A stored result outlasts the deadline of its request. */
  #isUsed(client: Uint8Array, sequence: number): boolean {
    const acknowledged = this.#latestOf(client)?.acknowledged ?? -1;
    return sequence <= acknowledged || this.#executions.has(executionKey(client, sequence));
  }

  /** Adopts the store that results from one step of the slot, and records its changes. */
  #goOn(slot: Slot, store: ReferenceStore, authorOf: (key: string) => Author): void {
    if (store === this.#store) return;
    const before = this.#store;
    this.#store = store;
    let changeCount = this.#changeCounts[before.revision] ?? 0;
    for (const key of store.touchedKeys) {
      const record = store.records.get(key);
      if (record !== before.records.get(key)) {
        this.#change(slot, key, record, authorOf(key));
        changeCount++;
      }
      listOf(this.#ends, key).push({ slot, content: store.ends.get(key) });
    }
    // Skipped revisions have no changes.
    while (this.#changeCounts.length < store.revision) this.#changeCounts.push(changeCount);
    this.#changeCounts[store.revision] = changeCount;
    if (store.compacted > before.compacted && this.#wall !== undefined) {
      const { sinceMs, lastMs } = this.#wall;
      const first = this.changeAt(this.placeOf(store.compacted))?.change ?? { wallMs: lastMs };
      this.#wall = { sinceMs: Math.max(sinceMs, first.wallMs ?? 0), lastMs };
    }
    for (const id of store.touchedLeases)
      listOf(this.#leases, id).push({ slot, content: store.leases.get(id) });
    for (const id of store.touchedPrincipals)
      listOf(this.#principals, id).push({ slot, content: store.principals.get(id) });
  }

  #change(slot: Slot, key: string, record: KeyRecord | undefined, author: Author): void {
    const { revision, compacted } = this.#store;
    const changes = listOf(this.#changes, key);
    const last = changes.at(-1);
    const isKnown = last !== undefined && (last.record !== undefined || last.revision > compacted);
    const change = {
      slot,
      revision,
      record,
      previousRevision: isKnown ? last.revision : 0,
      wallMs: this.#wall?.lastMs,
      author: this.#wall && author,
    };
    changes.push(change);
    this.#log.push({ key, change });
  }
}

function authorNamed(id: string): Author {
  return id === "" ? { kind: "anonymous" } : { kind: "principal", id };
}

function listOf<Key, Item>(lists: Map<Key, Item[]>, key: Key): Item[] {
  return lists.getOrInsertComputed(key, () => []);
}

function standingAt<Key, Content>(
  lists: ReadonlyMap<Key, readonly Standing<Content>[]>,
  watermark: number,
): ReadonlyMap<Key, Content> {
  const found = new Map<Key, Content>();
  for (const [key, list] of lists) {
    const content = lastOf(list, (standing) => standing.slot < watermark)?.content;
    if (content !== undefined) found.set(key, content);
  }
  return found;
}

/** Whether a change's timestamp and author match the model. */
export function isSignedLike(
  right: ModelChange,
  wallMs: number | undefined,
  author: Author | undefined,
): boolean {
  return wallMs === right.wallMs && equalData(author, right.author);
}

export function equalRecords(left: KeyRecord | undefined, right: KeyRecord | undefined): boolean {
  if (left === undefined || right === undefined) return left === right;
  return (
    left.modRevision === right.modRevision &&
    left.createRevision === right.createRevision &&
    left.version === right.version &&
    left.leaseId === right.leaseId &&
    (left.value === right.value || equalBytes(left.value, right.value))
  );
}

/**
 * The last item for which `holds` is true. It must be true for all items up to some point, and false after
 * it.
 */
function lastOf<Item>(items: readonly Item[] | undefined, holds: (item: Item) => boolean): Item | undefined {
  if (items === undefined) return undefined;
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(items[middle] as Item)) low = middle + 1;
    else high = middle;
  }
  return items[low - 1];
}
