import type { NodeId, Slot } from "../../../base/ids.ts";
import { isOnlyVoter } from "../../../paxos/membership/membership-step.ts";
import type { SnapshotStorage } from "../../../storage/snapshot.ts";
import type { SnapshotMessage } from "../../../wire/members/snapshot-codec.ts";
import type { Consensus } from "../../consensus.ts";
import type { Alarms } from "../../health/alarms.ts";
import type { Space } from "../../health/space.ts";
import type { PeerSender } from "../../members/peer-sender.ts";
import type { SnapshotPeriod } from "../../node-deps.ts";
import type { State } from "../state.ts";
import { type ReadyState, SnapshotFetch, type SnapshotFetchDeps } from "./snapshot-fetch.ts";
import { SnapshotMaker } from "./snapshot-maker.ts";
import { SnapshotSavers } from "./snapshot-savers.ts";
import { SnapshotServer } from "./snapshot-server.ts";

export interface SnapshotsDeps extends Pick<SnapshotFetchDeps, "notices"> {
  readonly self: NodeId;
  readonly snapshots: SnapshotStorage;
  readonly period: SnapshotPeriod;
  readonly consensus: Consensus;
  readonly state: State;
  readonly peerSender: PeerSender;
  readonly alarms: Pick<Alarms, "raise" | "clear">;
  readonly space: Pick<Space, "hasRoomFor" | "isLogShort" | "isLogInTheWay">;
}

/** The snapshots of one group at one node: those that it makes and serves, and the one that it needs itself. */
export class Snapshots {
  readonly #deps: SnapshotsDeps;
  readonly #maker: SnapshotMaker;
  readonly #server: SnapshotServer;
  /** Serves operators that save a snapshot. */
  readonly savers: SnapshotSavers;
  readonly #fetch: SnapshotFetch;
  /** The state that was ready is taking the place of the present one. */
  #isInstalling = false;
  /** An operator wants the state of the others in the place of the fenced one. */
  #isRefetching = false;

  constructor(deps: SnapshotsDeps) {
    const { snapshots, period, consensus, state, peerSender, space } = deps;
    const maker = new SnapshotMaker({ snapshots, state, space }, period);
    this.#deps = deps;
    this.#maker = maker;
    this.#server = new SnapshotServer({ snapshots, maker, state, consensus, peerSender });
    this.savers = new SnapshotSavers({ snapshots, maker, state, consensus });
    this.#fetch = new SnapshotFetch(deps);
  }

  /** A fetched state that may replace the current one once its writes have ended. */
  get ready(): ReadyState | undefined {
    return this.#fetch.ready;
  }

  get isWriting(): boolean {
    return this.#deps.snapshots.isWriting;
  }

  /** The room that the snapshot being written may still take. */
  get unwrittenBytes(): number {
    const { snapshots, state } = this.#deps;
    return snapshots.isWriting ? Math.max(0, state.snapshotBytesMax - (snapshots.writtenBytes ?? 0)) : 0;
  }

  /** Whether a periodic snapshot waits on purpose. */
  get isPaused(): boolean {
    return this.#maker.isPaused;
  }

  /** The first slot that the log must keep to continue a snapshot; undefined if no snapshot needs the log. */
  logNeededFrom(nowMs: number): Slot | undefined {
    const asked = this.#server.neededFrom(nowMs);
    if (!this.#isAlone()) return asked;
    const { snapshots, consensus, space } = this.#deps;
    const own = snapshots.latest?.watermark ?? (1 as Slot);
    // Without room for a snapshot the log would stop all writes for good. The alarm says that the snapshot is missing.
    if (this.#maker.lacksRoom && (own < consensus.view.firstKept || space.isLogInTheWay(consensus.group)))
      return asked;
    return asked !== undefined && asked < own ? asked : own;
  }

  /** The log is to be shortened. A node without others first makes a snapshot that reaches as far as the log does now. */
  onShortening(): void {
    if (this.#isAlone()) this.#maker.want(this.#deps.consensus.view.chosen);
  }

  /** Call with the size of each applied value. */
  onApplied(bytes: number): void {
    this.#maker.note(bytes);
  }

  onMessage(from: NodeId, message: SnapshotMessage, nowMs: number): void {
    switch (message.kind) {
      case "snapshot-ask":
        return this.#server.onAsk(from, message, nowMs);
      case "chunk-ask":
        return this.#server.onChunkAsk(from, message, nowMs);
      case "snapshot-offer":
        return this.#fetch.onOffer(from, message, nowMs);
      case "chunk":
        return this.#fetch.onChunk(from, message, nowMs);
    }
  }

  tick(nowMs: number): void {
    // The state that is being installed must stay until it is in place.
    if (this.#isInstalling) return;
    const { consensus, state } = this.#deps;
    this.#fetch.tick(this.#isFenced() ? undefined : consensus.view.needed, nowMs);
    if (state.isLost) this.#reportLost(nowMs);
    if (this.#deps.space.isLogShort || this.#maker.savesRoom) this.#freeLog();
    // A snapshot that is being fetched is not replaced, and none is half written when another state is installed.
    const isServed = this.#server.isFetched(nowMs) || this.savers.isSaving(nowMs);
    if (this.ready === undefined && !isServed && !state.isLost)
      this.#maker.tick(nowMs, consensus.view.firstKept);
    this.#reportRoom();
  }

  /** Call when the install of the ready state begins. */
  installing(): void {
    this.#isInstalling = true;
  }

  /** Call when the new state is in place. */
  installed(): void {
    this.#isInstalling = false;
    this.#isRefetching = false;
    this.#fetch.installed();
    this.#deps.alarms.clear("state");
  }

  /** Fetches a state from another member in the place of one that is fenced; false: it is not fenced. */
  refetch(): boolean {
    if (this.#deps.state.fence === undefined) return false;
    this.#isRefetching = true;
    return true;
  }

  /** A node without others can truncate its log only behind a snapshot. Asks for one that the state on disk can give now. */
  #freeLog(): void {
    const { state, consensus } = this.#deps;
    if (this.#isAlone() && state.durable > consensus.view.firstKept) this.#maker.want(state.durable);
  }

  /** Whether no other member votes, so that none could replace a lost state. */
  #isAlone(): boolean {
    return isOnlyVoter(this.#deps.consensus.membership, this.#deps.self);
  }

  /** A fenced node stays so until an operator has seen it. */
  #isFenced(): boolean {
    return this.#deps.state.fence !== undefined && !this.#isRefetching;
  }

  /** Tells an operator of a lost state, and whether waiting helps. */
  #reportLost(nowMs: number): void {
    const { state, alarms } = this.#deps;
    if (state.fence !== undefined && this.#isFenced()) {
      const how =
        "it votes, but answers no reads until 'kvadm refetch' replaces its state with that of another member";
      return alarms.raise("state", `fenced: ${state.fence}; ${how}`);
    }
    const what = "the state is lost: this node votes, but answers no reads";
    const outlook = this.#fetch.isInVain(nowMs)
      ? "no member offers a snapshot: start the members that have a state, or restore a backup"
      : "it fetches a snapshot from another member";
    alarms.raise("state", `${what}; ${outlook}`);
  }

  #reportRoom(): void {
    const { alarms } = this.#deps;
    if (this.#fetch.lacksRoom)
      alarms.raise("snapshot", "the disk has no room for the snapshot that this node needs: make room on it");
    else if (this.#maker.lacksRoom)
      alarms.raise("snapshot", "the disk has no room for a new snapshot of the state: make room on it");
    else alarms.clear("snapshot");
  }
}
