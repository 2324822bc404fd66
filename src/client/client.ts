/// <reference lib="esnext.disposable" preserve="true" />

import { assert } from "../core/base/assert.ts";
import { BOUNDS } from "../core/base/bounds.ts";
import { hasRule } from "../core/base/cluster-version.ts";
import type { Address } from "../core/base/seams.ts";
import type { LockQueue } from "../core/calls/lock-queue.ts";
import { Writer } from "../core/calls/writer.ts";
import type { AccessChange } from "../core/kv/access/access-change.ts";
import type { Rights } from "../core/kv/access/rights.ts";
import { CLIENT_BYTES } from "../core/kv/command.ts";
import { wideIdOf } from "../core/kv/lease-id.ts";
import type { RangeItem } from "../core/wire/reply-messages.ts";
import { LINEARIZABLE } from "../core/wire/request-messages.ts";
import type { LeaderHint, NodeStatus } from "../core/wire/status-messages.ts";
import { fenced } from "./arguments/fence.ts";
import { answeredAs, consistencyOf, readTarget } from "./arguments/freshness.ts";
import { bytesOf } from "./arguments/key-bytes.ts";
import { revisionOf, validateOptions, verifierOf, wholeNumber } from "./arguments/misuse.ts";
import type { Modification } from "./arguments/operations.ts";
import {
  deleteOperation,
  modifyOperation,
  NO_OPTIONS,
  putAllOperation,
  putOperation,
} from "./arguments/operations.ts";
import { LOCK_NAMES, PAST_NAMES, READ_NAMES, REQUEST_NAMES } from "./arguments/option-names.ts";
import { ownCopy } from "./arguments/own-copy.ts";
import { atOf } from "./arguments/past.ts";
import { modifyReply, timedModify } from "./arguments/timed-modify.ts";
import type { TxnRequest } from "./arguments/txn.ts";
import { txnOperation } from "./arguments/txn.ts";
import { Caller, type ClientSession, type Proxied } from "./calls/caller.ts";
import type { Calls } from "./calls/calls.ts";
import type { Contact } from "./calls/directory.ts";
import { Dispatcher } from "./calls/dispatcher.ts";
import { firstResult } from "./calls/first-result.ts";
import type { ClientSystem } from "./calls/links.ts";
import { atKey, nodeAt, REPLICA } from "./calls/target.ts";
import { type FollowOptions, Live, type LiveOptions, type StateReader } from "./live/live.ts";
import type { HeldLease } from "./locks/held-lease.ts";
import { Leadership } from "./locks/leadership.ts";
import { Leases } from "./locks/leases.ts";
import type { Lock } from "./locks/lock.ts";
import { Locks } from "./locks/locks.ts";
import { Operator } from "./operator.ts";
import type {
  Bytes,
  CampaignOptions,
  ChangeOptions,
  ChangesOptions,
  ClaimOptions,
  ClientOptions,
  CompactOptions,
  CountOptions,
  CreatePrincipalOptions,
  CurrentWatchOptions,
  DeleteRangeOptions,
  DiffOptions,
  FencedOptions,
  GetOptions,
  GrantOptions,
  HistoryOptions,
  KeysOptions,
  LeasesOptions,
  LifetimeOptions,
  LockOptions,
  ModifyOptions,
  ObserveOptions,
  PrincipalsOptions,
  PutOptions,
  RangeOptions,
  ReadOptions,
  RequestOptions,
  RestoreOptions,
  RevisionAtOptions,
  Revisions,
  RevisionsOptions,
  RotatePrincipalOptions,
  UpdateOptions,
  UsageOptions,
  WatchOptions,
  WriteOptions,
} from "./options.ts";
import { compactHistory } from "./past/compact.ts";
import { Diff } from "./past/diff.ts";
import { historyOf } from "./past/history.ts";
import { Restore, type RestoreSource } from "./past/restore.ts";
import { firstRetainedAfter, positionAfter, revisionsOf } from "./past/revisions.ts";
import { countKeys } from "./ranges/count.ts";
import { deleteRange } from "./ranges/delete-range.ts";
import { getMany } from "./ranges/get-many.ts";
import { type ListPage, type ListQuery, listPage } from "./ranges/list-page.ts";
import { itemsOf, rangePage, rangePages } from "./ranges/ranges.ts";
import { SpreadDelete } from "./ranges/spread-delete.ts";
import { measureUsage } from "./ranges/usage.ts";
import type {
  ChangesPage,
  Claim,
  CompactReply,
  CountReply,
  DeleteRangeReply,
  DeleteReply,
  FloorReply,
  GetReply,
  GrantReply,
  Holder,
  KeepAliveReply,
  KeyChange,
  LeaseReply,
  LeasesPage,
  LockReply,
  ModifyReply,
  PingReply,
  PrincipalReply,
  PrincipalsReply,
  PutAllReply,
  PutReply,
  RangePage,
  ReplyOf,
  RevisionAtReply,
  RevokeReply,
  TxnReply,
  UsageReply,
} from "./replies.ts";
import { Shards } from "./shards.ts";
import { type JsonCheck, json, jsonTextOf, type Tagged, text } from "./text.ts";
import { type Update, updateJson } from "./update-json.ts";
import { UpdateQueue } from "./update-queue.ts";
import { changesPage } from "./watches/changes.ts";
import type { CurrentWatch } from "./watches/current-watch.ts";
import { revisionAt } from "./watches/revision-at.ts";
import type { Watch } from "./watches/watch.ts";
import type { WatchPosition } from "./watches/watch-position.ts";
import { Watches, watchedInterval } from "./watches/watches.ts";

/** The parts that a client shares with its views. */
type Shared = Pick<ClientSession, "calls" | "writer" | "polls"> & { readonly updates: UpdateQueue };
/** The permissions of a restricted view. */
type Restriction = Pick<ClientSession, "rights" | "proxy"> & { readonly shared: Shared };

export type Seams = Pick<ClientSystem, "clock" | "timers" | "random" | "bounds" | "warn">;
/** A client uses the network unless another transport is supplied. */
type System = ClientSystem | (Seams & { readonly calls: Calls });

/**
 * A client of one cluster. It discovers the members, follows the leader, and retries unanswered requests
 * until they time out. Each change is executed at most once, however often it is sent. All methods reject
 * with a KvdError, whose outcome is `not_applied` only when that is certain.
 */
export class Client {
  readonly #calls: Calls;
  readonly #shared: Shared;
  readonly #caller: Caller;
  readonly #options: ClientOptions;
  readonly #system: System;
  /** Undefined unless this is a view of another client. */
  readonly #view: Restriction | undefined;
  readonly #locks: Locks;
  readonly #leases: Leases;
  readonly #watches: Watches;
  readonly #past: RestoreSource;
  /** Administrative requests. */
  readonly operator: Operator;
  /** Shard administration. */
  readonly shards: Shards;

  /** Takes ownership of `system.network`. */
  constructor(options: ClientOptions, system: System, limits?: Restriction) {
    assert(options.endpoints.length > 0, "a client needs at least one endpoint");
    this.#options = options;
    this.#system = system;
    this.#view = limits;
    this.#shared = limits?.shared ?? newShared(options, system);
    const { calls, writer, polls } = this.#shared;
    this.#calls = calls;
    const { clock, timers, bounds = BOUNDS } = system;
    const { rights, proxy } = limits ?? {};
    const caller = new Caller({ calls, writer, polls, clock, timers, bounds, options, rights, proxy });
    this.#caller = caller;
    this.operator = new Operator(caller);
    this.shards = new Shards(caller, calls.directory);
    this.#watches = new Watches(caller, () => limits === undefined && calls.clusterId.length > 0);
    this.#leases = new Leases(caller, calls.restoreListeners, rights);
    this.#past = { caller, shards: this.shards, leases: this.#leases, scan: (range) => this.scan(range) };
    this.#locks = new Locks({ caller, leases: this.#leases, watches: this.#watches });
  }

  /**
   * A view of this client restricted to `rights`. Other requests reject with `forbidden`, and a view with a
   * key prefix sees only its own leases. Closing the view stops its leases and watches, but leaves this
   * client open.
   */
  limitedTo(rights: Rights): Client {
    return new Client(this.#options, this.#system, { rights: ownCopy(rights), shared: this.#shared });
  }

  /**
   * Internal: like `limitedTo`, for the gateway process. The node attributes the view's requests to the principal of
   * `rights`, and records `source` in the audit trail. A view of a restricted view keeps its permissions.
   */
  onBehalfOf({ rights, source, memory }: Proxied & { readonly rights?: Rights | undefined }): Client {
    const limits = { rights: this.#view?.rights ?? rights, shared: this.#shared, proxy: { source, memory } };
    return new Client(this.#options, this.#system, limits);
  }

  /** The members as last reported by a node; empty before the first reply. */
  get members(): readonly LeaderHint[] {
    return this.#calls.directory.members;
  }

  /** The configured and discovered addresses, each with the reason it is unusable, if known. */
  get contacts(): readonly Contact[] {
    const { directory } = this.#calls;
    return [...directory.nodes()].map((node) => {
      const { address, endpoint, obstacle } = node;
      return { address, endpoint, obstacle, isGiven: directory.seeds.includes(node) };
    });
  }

  /** The 32-byte cluster ID; empty before the first reply. */
  get clusterId(): Uint8Array {
    return this.#calls.clusterId;
  }

  /** The name of the last known leader, or its `HOST:PORT` while the name is unknown. */
  get leader(): string | undefined {
    const { leader } = this.#calls.directory;
    if (leader === undefined) return undefined;
    const { host, port } = leader.address;
    return (
      leader.name ??
      this.members.find((member) => member.host === host && member.port === port)?.name ??
      leader.endpoint
    );
  }

  /** Stores a value, optionally with a condition and a lifetime. */
  put(key: Bytes, value: Bytes, options: PutOptions = NO_OPTIONS): Promise<PutReply> {
    if (options?.requestId === undefined) return this.#put(key, value, options);
    return firstResult(options, (asked) => this.#put(key, value, asked));
  }

  #put(key: Bytes, value: Bytes, options: PutOptions): Promise<PutReply> {
    return this.#caller.change(() => fenced(putOperation(key, value, options), options), options);
  }

  /** Like `put`, for a value that is stored as JSON. Rejects what JSON cannot represent, such as a Map or NaN. */
  async putJson<Value, Tag = never>(
    key: Bytes & JsonCheck<Tag>,
    value: Value | Tagged<Tag>,
    options?: PutOptions,
  ): Promise<PutReply> {
    return this.put(key, jsonTextOf(value), options);
  }

  /**
   * Replaces a JSON document with the result of `update`, and returns that result. `update` gets undefined for an absent
   * key, and runs again after each conflicting write. A client queues its conflicting updates. The key keeps its TTL or
   * lease, but one that expires during the update is created again without either, unless `update` throws.
   */
  async updateJson<Value>(key: Bytes, update: Update<Value>, options: UpdateOptions = {}): Promise<Value> {
    const source = { client: this, queue: this.#shared.updates, seams: this.#system };
    return updateJson(source, bytesOf(key), update, ownCopy(options));
  }

  /** Deletes a key, optionally with a condition. `deleted` is false if the key did not exist. */
  delete(key: Bytes, options: WriteOptions = {}): Promise<DeleteReply> {
    if (options?.requestId === undefined) return this.#delete(key, options);
    return firstResult(options, (asked) => this.#delete(key, asked));
  }

  #delete(key: Bytes, options: WriteOptions): Promise<DeleteReply> {
    return this.#caller.change(() => fenced(deleteOperation(key, options), options), options);
  }

  /**
   * Atomically deletes all keys in a range. Under a sharded prefix, the delete is atomic per group.
   */
  async deleteRange(options: DeleteRangeOptions): Promise<DeleteRangeReply> {
    return deleteRange(ownCopy(options), {
      nowMs: () => this.#caller.clock.nowMs(),
      caller: this.#caller,
      get: (key, how) => this.get(key, { ...how, consistency: "linearizable" }),
      spread: (how) => new SpreadDelete(this.#caller, this.shards, how),
      after: async (interval, seen, how) =>
        hasRule(await this.#clusterVersion(how), "guarded-range-deletes")
          ? positionAfter(this.#past, interval, seen, how)
          : undefined,
    });
  }

  async #clusterVersion(options: RequestOptions): Promise<number> {
    return (await this.#caller.ask(REPLICA, { kind: "status" }, options)).body.status.clusterVersion ?? 0;
  }

  /** Stores all entries atomically, at one revision. Keys must be distinct. */
  async putAll(
    entries: Iterable<readonly [key: Bytes, value: Bytes, lifetime?: LifetimeOptions]>,
    options: FencedOptions = {},
  ): Promise<PutAllReply> {
    return this.#caller.change(() => fenced(putAllOperation(entries), options), options);
  }

  /** Computes a key's new value from its current one, on the server. */
  async modify(key: Bytes, change: Modification, options: ModifyOptions = {}): Promise<ModifyReply> {
    if (options?.requestId === undefined) return this.#modify(key, change, options);
    return firstResult(options, (asked) => this.#modify(key, change, asked));
  }

  async #modify(key: Bytes, change: Modification, options: ModifyOptions): Promise<ModifyReply> {
    if (options?.ttlMs === undefined)
      return this.#caller.change(() => fenced(modifyOperation(key, change, options), options), options);
    const timed = timedModify(key, change, options);
    const make = () => fenced(txnOperation(timed.request), timed.options);
    return modifyReply(await this.#caller.change(make, timed.options), options);
  }

  /** Atomically runs `do` if all comparisons succeed, and `else` otherwise. */
  async txn(request: TxnRequest, options: FencedOptions = {}): Promise<TxnReply> {
    return this.#caller.change(() => fenced(txnOperation(request), options), options);
  }

  /** Sets a key's time to live without rewriting it. Refused for a key that belongs to a lease. */
  async touch(key: Bytes, ttlMs: number, options: FencedOptions = {}): Promise<ReplyOf<"touch">> {
    return this.#caller.change(() => fenced({ kind: "touch", key: bytesOf(key), ttlMs }, options), options);
  }

  async grantLease(options: GrantOptions): Promise<GrantReply> {
    return this.#caller.change(() => {
      const { ttlMs, leaseId = 0 } = options;
      return { kind: "lease-grant", leaseId, ttlMs, ...wideIdOf(options) };
    }, options);
  }

  /** Renews a lease once. Rejects with `lease_not_found` if it has expired. */
  async keepLeaseAlive(leaseId: number, options: ChangeOptions = {}): Promise<KeepAliveReply> {
    return this.#leases.keepAlive(leaseId, options);
  }

  /** Keeps a lease alive until `stop`, and reports its loss. Resolves after the first keep-alive. */
  async holdLease(leaseId: number): Promise<HeldLease> {
    return this.#leases.keep(leaseId);
  }

  /** Revokes a lease and deletes its keys. */
  async revokeLease(leaseId: number, options: ChangeOptions = {}): Promise<RevokeReply> {
    return this.#caller.change(() => ({ kind: "lease-revoke", leaseId }), options);
  }

  /**
   * Permanently discards the history up to and including `revision`. Changes that a running backup still needs are
   * discarded later. Rejects with `bad_request` for a future revision.
   */
  async compact(revision: number, options: CompactOptions = {}): Promise<CompactReply> {
    return compactHistory(this.#caller, revision, options);
  }

  /** Advances the store's revision to `to`, if it is lower, without changing any key. Values above 1 require the admin role. */
  async advanceRevision(to: number, options: ChangeOptions = {}): Promise<ReplyOf<"advance-revision">> {
    return this.#caller.change(
      () => ({ kind: "advance-revision", to: wholeNumber(to, "revision") }),
      options,
    );
  }

  /**
   * Raises the compaction revision that etcd clients see, without discarding anything. A future revision has no
   * effect. Requires write permission on all keys.
   */
  async raiseFloor(revision: number, options: ChangeOptions = {}): Promise<ReplyOf<"raise-floor">> {
    return this.#caller.change(
      () => ({ kind: "raise-floor", revision: wholeNumber(revision, "revision") }),
      options,
    );
  }

  /** Returns the compaction revision set by `raiseFloor`. */
  async floor(options: ReadOptions = {}): Promise<FloorReply> {
    const consistency = consistencyOf(options, READ_NAMES.floor);
    const reply = await this.#caller.ask(readTarget(options), { kind: "floor", consistency }, options);
    const { floor, compacted } = reply.body;
    return { floor, compacted, ...answeredAs(reply, options) };
  }

  /** Returns one page of leases. */
  async leases(options: LeasesOptions = {}): Promise<LeasesPage> {
    return this.#leases.page(options);
  }

  /** Returns a lease and the names of its keys. */
  async lease(leaseId: number, options: ReadOptions = {}): Promise<LeaseReply> {
    return this.#leases.one(leaseId, options);
  }

  /** Creates a principal, which authenticates with the secret that `verifier` was derived from. */
  async createPrincipal(id: string, options: CreatePrincipalOptions): Promise<PrincipalReply> {
    if (options?.ttlMs !== undefined) {
      const { role, prefix = "", verifier, ttlMs, ...others } = options;
      const own = {
        role,
        prefix: bytesOf(prefix),
        grants: [],
        verifier: verifierOf(verifier),
        passwordHash: "",
      };
      return this.changeAccess({ kind: "add-expiring-principal", id, ttlMs, ...own }, others);
    }
    return this.#caller.change(() => {
      const { role, prefix = "", verifier } = options;
      return { kind: "principal-create", id, role, prefix: bytesOf(prefix), verifier: verifierOf(verifier) };
    }, options);
  }

  /** Rotates a principal's secret. */
  async rotatePrincipal(id: string, options: RotatePrincipalOptions): Promise<PrincipalReply> {
    return this.#caller.change(() => {
      const { verifier, graceMs = 0 } = options;
      return { kind: "principal-rotate", id, verifier: verifierOf(verifier), graceMs };
    }, options);
  }

  /** Revokes a principal. */
  async revokePrincipal(id: string, options: ChangeOptions = {}): Promise<PrincipalReply> {
    return this.#caller.change(() => ({ kind: "principal-revoke", id }), options);
  }

  /** Changes a principal's permissions or password, or a named role. The change also applies to open connections. */
  async changeAccess(change: AccessChange, options: ChangeOptions = {}): Promise<PrincipalReply> {
    return this.#caller.change(() => ({ kind: "change-access", change: ownCopy(change) }), options);
  }

  /** Lists all principals. `endpoint` selects the node to ask. */
  async principals(options: PrincipalsOptions = {}): Promise<PrincipalsReply> {
    const consistency = consistencyOf(options, READ_NAMES.principals);
    const { endpoint } = options;
    const target = endpoint === undefined ? readTarget(options) : nodeAt(endpoint);
    const reply = await this.#caller.ask(target, { kind: "principals", consistency }, options);
    return { principals: reply.body.principals, ...answeredAs(reply, options) };
  }

  /** Reads a key, optionally as of `revision` or `at`. `record` is undefined if the key does not exist. */
  async get(key: Bytes, options: GetOptions = {}): Promise<GetReply> {
    const consistency = consistencyOf(options);
    const keyBytes = bytesOf(key);
    const past = { ...revisionOf(options), ...atOf(options, "revision") };
    const isCurrent = past.revision === undefined && past.atMs === undefined;
    const target = atKey(readTarget(options), keyBytes);
    const reply = await (isCurrent && consistency === LINEARIZABLE
      ? this.#caller.get(target, keyBytes, options)
      : this.#caller.ask(target, { kind: "get", key: keyBytes, consistency, ...past }, options));
    const { record, timeLeftMs } = reply.body;
    const { revision, servedBy, level, stalenessMs } = answeredAs(reply, options);
    return { record, timeLeftMs, revision, servedBy, level, stalenessMs };
  }

  /** A key's value as text; undefined if the key does not exist. */
  async getText(key: Bytes, options?: GetOptions): Promise<string | undefined> {
    const item = { key: bytesOf(key), ...(await this.get(key, options)) };
    return text(item);
  }

  /** A key's value parsed as JSON; undefined if the key does not exist. See `json` for large numbers. The type is not validated. */
  async getJson<Value = unknown>(key: Bytes, options?: GetOptions): Promise<Value | undefined> {
    const item = { key: bytesOf(key), ...(await this.get(key, options)) };
    return json<Value>(item);
  }

  /** Reads one page of a range. Use `pages` or `scan` for further pages of the same state. */
  range(options: RangeOptions = {}): Promise<RangePage> {
    return rangePage(this.#caller, options);
  }

  /** Internal: reads several keys in one state of each group, for kvcli. */
  getMany(keys: readonly Uint8Array[], options: ReadOptions): Promise<GetReply[]> {
    return getMany(this.#caller, keys, options);
  }

  /** Internal: records that a request from `sender` was queued in the gateway process for `waitedMs`. */
  noteWait(sender: string, waitedMs: number): void {
    this.#calls.noteWait(sender, waitedMs);
  }

  /** Returns a page of unsharded keys, a count and the readable revision range. */
  listPage(query: ListQuery, options: ReadOptions = {}): Promise<ListPage> {
    return listPage(this.#caller, ownCopy(query), options);
  }

  /** Counts the keys of a range at one revision, without fetching them. */
  count(options: CountOptions = {}): Promise<CountReply> {
    return countKeys(this.#caller, ownCopy(options));
  }

  /**
   * Returns the space used by the keys under a prefix and by their history, as a tree. No values are fetched. The
   * scan runs in batches, so it may miss concurrent changes. `timeoutMs` applies to each batch.
   */
  usage(options: UsageOptions = {}): Promise<UsageReply> {
    return measureUsage(this.#caller, options);
  }

  /**
   * Iterates over all keys of a range, as they were when the first page was read. `limit` and `bytesMax` apply to each page.
   * Throws `compacted` if that state leaves the history meanwhile, or some of the keys move to another group.
   */
  scan(options: RangeOptions = {}): AsyncGenerator<RangeItem, void, undefined> {
    return itemsOf(this.pages(options));
  }

  /** Like `scan`, but yields whole pages. */
  pages(options: RangeOptions = {}): AsyncGenerator<RangePage, void, undefined> {
    return rangePages(this.#caller, ownCopy(options));
  }

  /**
   * Reports every change to a key or range exactly once and in order. The watch starts immediately and ends when the
   * loop exits. Throws `compacted`, with the oldest available revision, if the next change was discarded. With
   * `now`, it starts with the current keys and resynchronizes automatically instead.
   */
  watch(options: CurrentWatchOptions): Watch | CurrentWatch;
  watch(options: WatchOptions): Watch;
  watch(options: Partial<CurrentWatchOptions>): Watch | CurrentWatch {
    validateOptions("option", options, READ_NAMES.watch);
    const { now, ...others } = options;
    return now ? this.#watches.beginNow(others) : this.#watches.begin(others);
  }

  /**
   * Keeps a validated value up to date with a key or a prefix. It changes only at the end of a revision, and an invalid
   * change leaves the last good value in place. Rejects with `bad_value` if the first value is invalid.
   */
  live<Value>(options: LiveOptions<Value>): Promise<Live<Value>> {
    return Live.open({ ...this.#system, watches: this.#watches }, options);
  }

  /** Internal: `live`, for a reader that needs the keys themselves. */
  static liveStates<Value>(
    client: Client,
    options: FollowOptions,
    read: StateReader<Value>,
  ): Promise<Live<Value>> {
    return Live.ofStates({ ...client.#system, watches: client.#watches }, options, read);
  }

  /**
   * Reads one page of changes in a range, for a caller that tracks its own position. Rejects with `compacted` like
   * `watch`, and with `cross_shard` if the range overlaps a sharded prefix.
   */
  changes(options: ChangesOptions = {}): Promise<ChangesPage> {
    return changesPage(this.#caller, options);
  }

  /**
   * Returns the last revision at or before a time. The result never changes. Rejects with `compacted` if the time is
   * before the retained history, and with `cross_shard` if the range spans several tags of a sharded prefix.
   */
  revisionAt(time: Date, options: RevisionAtOptions = {}): Promise<RevisionAtReply> {
    return revisionAt(this.#caller, time, options);
  }

  /** A key's changes in the retained window, newest first. */
  history(key: Bytes, options: HistoryOptions = {}): AsyncGenerator<KeyChange, void, undefined> {
    return historyOf(this.#caller, key, ownCopy(options));
  }

  /**
   * Returns the revision of each group that stores these keys, now or at a given time. Unlike `revisionAt`, it
   * accepts any range.
   */
  async revisions(options: RevisionsOptions = {}): Promise<Revisions> {
    validateOptions("option", options, PAST_NAMES.revisions);
    return revisionsOf(this.#past, ownCopy(options));
  }

  /** Internal: where a watch of these keys finds every retained change after a time, for `kvcli history`. */
  firstRetainedAfter(keys: KeysOptions, atMs: number, options: RequestOptions): Promise<WatchPosition> {
    return firstRetainedAfter(this.#past, watchedInterval(keys), atMs, options);
  }

  /** Compares a key or range at two points in time. Iterate over the result to stream the differences. */
  async diff(options: DiffOptions): Promise<Diff> {
    validateOptions("option", options, PAST_NAMES.diff);
    return Diff.of(this.#past, ownCopy(options));
  }

  /** Plans the restore of a key or range to an earlier state. Nothing changes until you iterate over the result's `apply`. */
  async restore(options: RestoreOptions): Promise<Restore> {
    validateOptions("option", options, PAST_NAMES.restore);
    return Restore.of(this.#past, ownCopy({ ...options }));
  }

  /** Checks that the given node, or any node, is alive. Needs no quorum. */
  async ping(endpoint?: Address, options: RequestOptions = {}): Promise<PingReply> {
    validateOptions("option", options, REQUEST_NAMES);
    const startMs = this.#caller.clock.nowMs();
    const target = endpoint === undefined ? REPLICA : nodeAt(endpoint);
    const reply = await this.#caller.ask(target, { kind: "ping" }, options);
    const { prefix } = reply.body;
    return {
      servedBy: reply.servedBy,
      elapsedMs: this.#caller.clock.nowMs() - startMs,
      ...(prefix && { prefix }),
    };
  }

  /** Returns a node's status. */
  async status(endpoint: Address, options: RequestOptions = {}): Promise<NodeStatus> {
    return this.operator.status(endpoint, options);
  }

  /** Waits for an exclusive lock. Waiters are served in order of arrival. */
  async lock(name: Bytes, options: LockOptions = {}): Promise<Lock> {
    validateOptions("option", options, LOCK_NAMES.lock);
    return this.#locks.lock(ownCopy(name), ownCopy(options));
  }

  /** Takes the lock if it is free; otherwise returns undefined. */
  async tryLock(name: Bytes, options: LockOptions = {}): Promise<Lock | undefined> {
    validateOptions("option", options, LOCK_NAMES.lock);
    return this.#locks.tryLock(ownCopy(name), ownCopy(options));
  }

  /** Takes the lock with a lease that the caller keeps alive. Undefined if it is still taken after `waitMs`. */
  async claimLock(name: Bytes, leaseId: number, options: ClaimOptions = {}): Promise<Claim | undefined> {
    validateOptions("option", options, LOCK_NAMES.claim);
    return this.#locks.claim(name, leaseId, options);
  }

  /** Returns the holder of a lock or the leader of an election, and who waits. */
  async lockHolder(name: Bytes, options: ReadOptions = {}): Promise<LockReply> {
    validateOptions("option", options, LOCK_NAMES.holder);
    return this.#locks.holder(name, options);
  }

  /** Joins an election and waits until this client is elected. Observers see `value`. */
  async campaign(name: Bytes, value: Bytes, options: CampaignOptions = {}): Promise<Leadership> {
    validateOptions("option", options, LOCK_NAMES.campaign);
    const lock = await this.#locks.lock(ownCopy(name), ownCopy({ ...options, value }));
    return new Leadership(lock, (next, how) => this.put(lock.key, next, how));
  }

  /** Yields the current leader or lock holder, then every change; undefined while the lock is free. */
  observe(name: Bytes, options: ObserveOptions = {}): AsyncGenerator<Holder | undefined> {
    validateOptions("option", options, LOCK_NAMES.observe);
    return this.#locks.observe(ownCopy(name), ownCopy(options));
  }

  /** Internal: the queue of a lock, for the gateway process. */
  lockQueue(name: Uint8Array, options: ReadOptions): LockQueue {
    return this.#locks.queue(name, options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  /** Abandons outstanding requests, and closes the socket. Locks and leases that are still held are left to expire. Idempotent. */
  close(): void {
    this.#leases.close();
    this.#watches.failAll();
    if (this.#view === undefined) this.#calls.close();
  }
}

function newShared(options: ClientOptions, system: System): Shared {
  const calls = "calls" in system ? system.calls : new Dispatcher(options.endpoints, system, options);
  const writer = new Writer(system.random.bytes(CLIENT_BYTES), calls.time, system.clock);
  return { calls, writer, polls: new Map(), updates: new UpdateQueue(system.timers) };
}
