import { assert } from "../../../core/base/assert.ts";
import type { NodeId, Slot } from "../../../core/base/ids.ts";
import { LOG_TAIL } from "../../../core/paxos/log/log-tail.ts";
import { isOnlyVoter } from "../../../core/paxos/membership/membership-step.ts";
import type { SnapshotMessage } from "../../../core/wire/members/snapshot-codec.ts";
import type { DefragmentHooks, DefragmentOutcome } from "../../storage/storage.ts";
import type { LinkSources } from "../access/link-sources.ts";
import { WASTE } from "../base/node-options.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Notices } from "../replica/notices.ts";
import type { PeerSender } from "../replication/peer-sender.ts";
import type { Space } from "../space/space.ts";
import { Pins } from "./pins.ts";
import { type ReadyState, SnapshotFetch } from "./snapshot-fetch.ts";
import { SnapshotMaker } from "./snapshot-maker.ts";
import { SnapshotSavers } from "./snapshot-savers.ts";
import { SnapshotServer } from "./snapshot-server.ts";

/** A temporary snapshot is retained this long after its last use, so that a transfer can resume. */
const RESUMABLE_MS = 45_000;
/** The maximum time that a snapshot keeps data that the state has discarded. */
const STALE_MS = 24 * 3_600_000;

interface Context
  extends Pick<
    GroupBase,
    | "alarms"
    | "clock"
    | "consensus"
    | "group"
    | "options"
    | "random"
    | "roster"
    | "self"
    | "snapshotStorage"
    | "state"
    | "storage"
    | "time"
  > {
  readonly sources: LinkSources;
  readonly peers: Pick<PeerLinks, "linkTo">;
  readonly space: Space;
}

/**
 * Manages a group's snapshots on this node. The log is truncated, so a member that is far behind, new, or has lost its
 * state cannot catch up from it. It gets a snapshot instead: a copy of another member's state at one watermark, in
 * checked chunks. The sender writes it while its state keeps changing, and keeps the log from that watermark on. The
 * receiver pulls the chunks, builds a second state beside its own, and switches to it with one commit of its log. After
 * a crash it therefore has either the old or the new state, and a contiguous log. A node without other voters has only
 * its own snapshot to fall back on, and never truncates past that while the disk has space. Other nodes delete large
 * snapshots soon after use.
 */
export class Snapshots {
  readonly #context: Context;
  readonly #maker: SnapshotMaker;
  readonly server: SnapshotServer;
  readonly pins: Pins;
  /** Serves snapshot downloads to operators. */
  readonly savers: SnapshotSavers;
  readonly #fetch: SnapshotFetch;
  /** Set when an operator asks to replace the quarantined state with another member's. */
  #isRefetching = false;
  /** When the snapshot was last written or fetched, or else first seen. */
  #usedMs: number | undefined;

  constructor(context: Context, peerSender: PeerSender, notices: Pick<Notices, "add">) {
    this.#context = context;
    this.#maker = new SnapshotMaker(context, context.options.snapshotPeriod);
    this.pins = new Pins(context);
    this.server = new SnapshotServer(context, this.#maker, peerSender, this.pins);
    this.savers = new SnapshotSavers(context, this.#maker);
    this.#fetch = new SnapshotFetch(context, peerSender, notices);
    // The node answers status requests before its first tick.
    if (this.#isQuarantined()) this.#reportQuarantine();
  }

  /** A fetched state that may replace the current one once its writes have ended. */
  get ready(): ReadyState | undefined {
    return this.#fetch.ready;
  }

  /** Whether the state is being copied, into a snapshot or into a smaller file. */
  get isWriting(): boolean {
    return this.#context.snapshotStorage.isWriting || this.#context.state.life === "defragmenting";
  }

  get isRemoving(): boolean {
    return this.#context.snapshotStorage.isRemoving;
  }

  /** The progress of the snapshot being written. The total is an upper bound. */
  get written(): { readonly copiedBytes: number; readonly totalBytes: number } {
    const { isWriting, writtenBytes = 0 } = this.#context.snapshotStorage;
    return { copiedBytes: isWriting ? writtenBytes : 0, totalBytes: this.#maker.bytesMax };
  }

  /** The space still needed by the snapshot in progress. It is 0 only if there is none. */
  get unwrittenBytes(): number {
    const { snapshotStorage } = this.#context;
    return snapshotStorage.isWriting
      ? Math.max(1, this.#maker.bytesMax - (snapshotStorage.writtenBytes ?? 0))
      : 0;
  }

  /** Whether the node keeps a snapshot for its own recovery. With other voters, it does so only while that costs little. */
  get isKept(): boolean {
    const { state, options } = this.#context;
    return this.#isAlone() || state.bytes <= (options.waste ?? WASTE).bytesMin;
  }

  /** The snapshot's size, split into live and obsolete bytes. */
  get usage(): { readonly usedBytes: number; readonly unusedBytes: number } {
    const { bytes = 0 } = this.#context.snapshotStorage.latest ?? {};
    const isUsed = bytes === 0 || this.#isServed(this.#context.clock.nowMs());
    const usedBytes = isUsed ? bytes : Math.min(bytes, this.isKept ? this.#maker.bytesMax : 0);
    return { usedBytes, unusedBytes: bytes - usedBytes };
  }

  /** Whether the snapshot is old and may contain deleted data that has since been compacted. */
  get isStale(): boolean {
    const { snapshotStorage, state, time } = this.#context;
    const machine = snapshotStorage.latest?.machine;
    return (
      machine !== undefined &&
      machine.compacted < state.machine.compacted &&
      time.timeMs - machine.timeMs > STALE_MS
    );
  }

  /** Whether a new snapshot would free space. A single node also needs one to truncate its log to `watermark`. */
  isWorthRenewing(watermark: Slot | undefined): boolean {
    const { snapshotStorage, storage, state } = this.#context;
    if (!this.isKept || !this.#hasOwnState()) return false;
    if (this.#maker.isOversized || this.isStale) return true;
    const least = watermark ?? (storage.logBytes() > 2 * this.#maker.bytesMax ? state.durable : 1);
    return this.#isAlone() && (snapshotStorage.latest?.watermark ?? 1) < least;
  }

  /** Replaces the snapshot once it is no longer being fetched. */
  renew(): void {
    this.#maker.renewal = "wanted";
  }

  get isRenewing(): boolean {
    const { renewal } = this.#maker;
    return renewal === "begun" || (renewal === "wanted" && this.#hasOwnState());
  }

  get renewalOutcome(): DefragmentOutcome {
    if (this.#maker.renewal !== "refused") return "defragmented";
    return this.#maker.limit === undefined ? "no-space" : "limited";
  }

  /** Deletes a temporary snapshot once it has been unused for `unusedMs`. */
  dropUnused(unusedMs = RESUMABLE_MS): void {
    const { snapshotStorage, clock } = this.#context;
    const nowMs = clock.nowMs();
    const isUsed = snapshotStorage.isWriting || this.#isServed(nowMs);
    if (isUsed || this.#usedMs === undefined) this.#usedMs = nowMs;
    if (isUsed || snapshotStorage.latest === undefined || nowMs - this.#usedMs < unusedMs) return;
    if (!this.isKept && this.#hasOwnState()) snapshotStorage.discard();
  }

  get canDefragmentState(): boolean {
    return this.#context.state.life === "live" && !this.isWriting && this.#hasOwnState();
  }

  /** No snapshot is started or installed in the meantime. */
  defragmentState(hooks: DefragmentHooks): void {
    const { storage, group, state } = this.#context;
    assert(this.canDefragmentState, "I19: a state is defragmented between snapshots");
    state.enter("defragmenting");
    storage.defragmentState(group, {
      ...hooks,
      done: (outcome) => {
        state.enter("live");
        hooks.done(outcome);
      },
    });
  }

  /**
   * Whether the log may exceed its tail size to avoid a snapshot transfer. A tail that the operator has reduced is
   * respected.
   */
  get isLogCheap(): boolean {
    const { space, options, group } = this.#context;
    return (
      !space.callsFor("bound-log", group) &&
      options.tail.slots >= LOG_TAIL.slots &&
      options.tail.bytes >= LOG_TAIL.bytes
    );
  }

  /** The first slot that the log must retain for a snapshot or for a member that is catching up, if any. */
  logNeededFrom(nowMs: number): Slot | undefined {
    const asked = this.pins.neededFrom(nowMs);
    if (!this.#isAlone()) return asked;
    const { snapshotStorage, consensus, space } = this.#context;
    const own = snapshotStorage.latest?.watermark ?? (1 as Slot);
    // Without space for a snapshot the log would stop all writes permanently. The alarm says that the snapshot is missing.
    if (
      this.#maker.lacksSpace &&
      (own < consensus.view.firstKept || space.callsFor("truncate-without-snapshot", consensus.group))
    )
      return asked;
    return asked !== undefined && asked < own ? asked : own;
  }

  /** Call when the log should be shortened. A single node first takes a snapshot that covers the current log. */
  onShortening(): void {
    if (this.#isAlone()) this.#maker.want(this.#context.consensus.view.chosen);
  }

  /** Call with the size of each applied value. */
  onApplied(bytes: number): void {
    this.#maker.note(bytes);
  }

  onMessage(from: NodeId, message: SnapshotMessage, nowMs: number): void {
    switch (message.kind) {
      case "snapshot-ask":
        return this.server.onAsk(from, message, nowMs);
      case "chunk-ask":
        return this.server.onChunkAsk(from, message, nowMs);
      case "snapshot-offer":
        return this.#fetch.onOffer(from, message, nowMs);
      case "chunk":
        return this.#fetch.onChunk(from, message, nowMs);
    }
  }

  tick(nowMs: number): void {
    const { consensus, state, space, group } = this.#context;
    // Keep the incoming state until its installation completes.
    if (state.life === "replacing") return;
    this.#fetch.tick(this.#isQuarantined() ? undefined : consensus.view.needed, nowMs);
    if (state.isLost) this.#reportLost(nowMs);
    if (space.callsFor("snapshot", group) || this.#maker.savesSpace) this.#freeLog();
    // A node that used to be one of several voters may have no snapshot contiguous with its log.
    if (this.#isAlone() && consensus.view.firstKept > (this.#context.snapshotStorage.latest?.watermark ?? 1))
      this.#maker.want(consensus.view.firstKept);
    if (space.callsFor("shrink-snapshot", group) && this.#maker.isOversized) this.#maker.want(state.durable);
    // Never replace a snapshot during a transfer, or leave one partially written when a new state is installed.
    if (this.ready === undefined && !this.#isServed(nowMs) && !state.isLost && state.life === "live")
      this.#maker.tick(nowMs, this.isKept);
    this.#reportSpace();
  }

  /** Call when the new state is in place. */
  installed(): void {
    this.#isRefetching = false;
    this.#fetch.installed();
    this.#context.alarms.clear("quarantined");
    this.#context.alarms.clear("state_lost");
  }

  /** Replaces a quarantined state with another member's. Returns false if the state is not quarantined. */
  refetch(): boolean {
    if (this.#context.state.quarantine === undefined) return false;
    this.#isRefetching = true;
    return true;
  }

  /** A single node can truncate its log only up to a snapshot, so this requests one from the current on-disk state. */
  #freeLog(): void {
    const { state, consensus } = this.#context;
    if (this.#isAlone() && state.durable > consensus.view.firstKept) this.#maker.want(state.durable);
  }

  #isServed(nowMs: number): boolean {
    return this.pins.isFetched(nowMs) || this.savers.isSaving(nowMs);
  }

  /** Whether a state exists and is not about to be replaced. */
  #hasOwnState(): boolean {
    const { state, consensus } = this.#context;
    return (
      !state.isLost &&
      state.life !== "replacing" &&
      this.ready === undefined &&
      consensus.view.needed === undefined
    );
  }

  /** Whether this node is the only voter, so that no other could replace a lost state. */
  #isAlone(): boolean {
    return isOnlyVoter(this.#context.consensus.membership, this.#context.self);
  }

  /** A node stays quarantined until an operator intervenes. */
  #isQuarantined(): boolean {
    return this.#context.state.quarantine !== undefined && !this.#isRefetching;
  }

  #reportQuarantine(): void {
    const { state, alarms } = this.#context;
    const how =
      "it votes, but cannot serve reads until 'kvadm refetch' replaces its state with that of another member";
    alarms.raise("quarantined", `fenced: ${state.quarantine}; ${how}`);
  }

  /** Reports a lost state to the operator, and whether waiting will help. */
  #reportLost(nowMs: number): void {
    if (this.#isQuarantined()) return this.#reportQuarantine();
    const { alarms } = this.#context;
    const what = "the state is lost: this node votes, but cannot serve reads";
    const outlook = this.#fetch.isInVain(nowMs)
      ? "no member can provide a snapshot: start the members that have data, free disk space on them, or restore a backup"
      : "it is fetching a snapshot from another member";
    alarms.clear("quarantined");
    alarms.raise("state_lost", `${what}; ${outlook}`);
  }

  #reportSpace(): void {
    const { alarms } = this.#context;
    const waiting = [this.#fetch, this.#maker].find(({ lacksSpace }) => lacksSpace);
    const limit = waiting?.limit;
    if (limit === undefined) alarms.clear("at_limit", "snapshot");
    else alarms.raise("at_limit", `a snapshot has to wait: ${limit}`, "snapshot");
    if (waiting === undefined || limit !== undefined) return alarms.clear("no_room", "snapshot");
    const what =
      waiting === this.#fetch ? "the snapshot that this node needs" : "a new snapshot of the state";
    alarms.raise("no_room", `the disk has no room for ${what}: free some space`, "snapshot");
  }
}
