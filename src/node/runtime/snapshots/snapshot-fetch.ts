import { assert, present, unreachable } from "../../../core/base/assert.ts";
import { copyBytes, equalBytes } from "../../../core/base/bytes.ts";
import type { NodeId, Slot } from "../../../core/base/ids.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import { NO_SNAPSHOT, type SnapshotMessage } from "../../../core/wire/members/snapshot-codec.ts";
import {
  BUILD_CHUNKS,
  type BuiltState,
  CHUNK_BYTES,
  outlineOf,
  type SnapshotManifest,
  type SnapshotOutline,
  type SnapshotReceiver,
} from "../../storage/snapshot.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Notices } from "../replica/notices.ts";
import type { PeerSender } from "../replication/peer-sender.ts";
import type { Space } from "../space/space.ts";

/** A member that does not answer a snapshot request within this time is skipped. */
const ANSWER_MS = 1000;
/** The delay before retrying members that had no snapshot. */
const ASK_AGAIN_MS = 300;
/** How often to poll a member that is creating a snapshot. */
const POLL_MS = 50;
/** Bounds on the number of chunk requests in flight. The upper bound fits in a link's memory. */
export const WINDOW_CHUNKS_MIN = 4;
export const WINDOW_CHUNKS_MAX = 24;
/** Includes chunks buffered in memory, since one build step is written while the next arrives. */
export const UNBUILT_CHUNKS_MAX = WINDOW_CHUNKS_MAX + 2 * BUILD_CHUNKS;
/** The window grows only while chunk latency is below this, to avoid long queues on slow paths. */
const CHUNK_MS_MAX = 300;
/** If no chunk arrives for this long, the sender is gone or the path is slower than estimated. */
const SILENCE_MS_MIN = 3000;
const SILENCE_MS_MAX = 60_000;
/** The chunk timeout, as a multiple of the previous chunk's latency. */
const SILENCE_FACTOR = 4;
/** The keepalive interval while the state is being built, so that the sender retains the subsequent log. */
const REMIND_MS = 5000;
/** How often this node then reports its catch-up progress to the members. */
const REPORT_MS = 500;
/** How often transfer progress is logged. */
const PROGRESS_MS = 5000;
/** The operator is alerted if no member has provided or started a snapshot for this long. */
const VAIN_MS = 10_000;
/** A state's pages take up to twice the size of its rows. */
const SPACE_FACTOR = 2;
/**
 * The retry delay after running out of disk space. It doubles each time unless enough space is freed, because a request makes
 * a member write or keep a snapshot, and retain the log that follows it.
 */
const NO_SPACE_MS_MIN = 1000;
const NO_SPACE_MS_MAX = 3_600_000;
/** After this many corrupt chunks, the node switches to another member. */
const WRONG_CHUNKS_MAX = 3;

/** A verified state on disk, ready to replace the current one. */
export interface ReadyState {
  readonly manifest: SnapshotManifest;
  /** The state's number. */
  readonly state: number;
}

type Offer = Extract<SnapshotMessage, { kind: "snapshot-offer" }>;

/** The metadata of an offered snapshot or draft. */
interface Offered extends SnapshotOutline {
  readonly manifest: SnapshotManifest | undefined;
  /** The number of chunks available. */
  readonly chunks: number;
  /** For a draft, an estimate of its final size. */
  readonly bytes: number;
  /** The estimated size of the resulting state. */
  readonly stateBytes: number;
}

interface Asking {
  readonly kind: "asking";
  readonly source: NodeId;
  /** The partially received snapshot, if the request is for that one. */
  readonly name: Uint8Array | undefined;
  readonly sentMs: number;
  readonly isMaking: boolean;
}

interface Receiving {
  readonly kind: "receiving";
  readonly source: NodeId;
  readonly receiver: SnapshotReceiver;
  offered: Offered;
  /** Outstanding chunks, and when each was requested. */
  readonly asked: Map<number, number>;
  /** The number of chunks received but not yet on disk. */
  writing: number;
  window: number;
  next: number;
  /** When the source was last asked for the snapshot itself. */
  remindedMs: number;
  heardMs: number;
  wrong: number;
  progressMs: number;
}

/** A snapshot did not fit. The node retries once `bytes` are available, or at `untilMs` at the latest. */
interface Lack {
  readonly bytes: number;
  readonly untilMs: number;
}

type State =
  | { readonly kind: "idle"; readonly untilMs: number; readonly lack?: Lack }
  | Asking
  | Receiving
  | { readonly kind: "ready"; readonly ready: ReadyState };

const IDLE: State = { kind: "idle", untilMs: 0 };

interface Context extends Pick<GroupBase, "clock" | "consensus" | "snapshotStorage"> {
  readonly peers: Pick<PeerLinks, "linkTo">;
  readonly space: Space;
}

/**
 * Fetches a snapshot from another member. The transfer is pipelined: this node pulls a window of chunks and builds a state
 * from them while the sender is still writing. Chunks already in the new state are not fetched again as long as some member
 * has the same snapshot. The transfer survives a restart of this node, and of the sender once the manifest has arrived.
 */
export class SnapshotFetch {
  readonly #context: Context;
  readonly #peerSender: Pick<PeerSender, "sendSnapshot" | "linked">;
  readonly #notices: Pick<Notices, "add">;
  #state: State = IDLE;
  #least: Slot | undefined;
  /** The most recently contacted member. */
  #asked: NodeId | undefined;
  /** The link that carried the outstanding requests. */
  #link: LinkId | undefined;
  /** The contacted members, which may still be retaining a snapshot and log for this node. */
  readonly #keepers = new Set<NodeId>();
  #reportedMs = Number.NEGATIVE_INFINITY;
  /** How many more members to try for the partially received snapshot. */
  #asksForSame: number | undefined;
  #silenceMs = SILENCE_MS_MIN;
  #noSpaceMs = NO_SPACE_MS_MIN;
  /** When a member last created or served a snapshot, or none was needed. */
  #hopeMs: number | undefined;
  /** Whether the last offered snapshot is too large for the disk. */
  lacksSpace = false;
  /** The resource limit that was hit, if the cause was not disk space. */
  limit: string | undefined;

  constructor(
    context: Context,
    peerSender: Pick<PeerSender, "sendSnapshot" | "linked">,
    notices: Pick<Notices, "add">,
  ) {
    this.#context = context;
    this.#peerSender = peerSender;
    this.#notices = notices;
  }

  get ready(): ReadyState | undefined {
    return this.#state.kind === "ready" ? this.#state.ready : undefined;
  }

  /** Whether VAIN_MS have passed since a member last offered or began the needed snapshot, so waiting may not help. */
  isInVain(nowMs: number): boolean {
    return this.#hopeMs !== undefined && nowMs - this.#hopeMs >= VAIN_MS;
  }

  get isIdle(): boolean {
    return this.#state.kind === "idle";
  }

  /** `least` is the lowest useful watermark, or undefined if no snapshot is needed. */
  tick(least: Slot | undefined, nowMs: number): void {
    if (this.#least === undefined && least !== undefined)
      this.#notices.add({ kind: "snapshot-needed", least });
    const isOver = this.#least !== undefined && least === undefined;
    this.#least = least;
    if (least === undefined) this.lacksSpace = false;
    const state = this.#state;
    const isHoping = state.kind === "asking" ? state.isMaking : state.kind !== "idle";
    if (this.#hopeMs === undefined || isHoping || least === undefined) this.#hopeMs = nowMs;
    if (isOver || this.#isTooShort(state)) return this.#abandon();
    switch (state.kind) {
      case "idle":
        if (least === undefined) {
          this.#noSpaceMs = NO_SPACE_MS_MIN;
          this.#dropOvertaken();
          this.#report(nowMs);
        } else if (nowMs >= state.untilMs && !this.#lasts(state.lack, nowMs)) this.#askNext(nowMs);
        return;
      case "asking":
        if (state.isMaking && nowMs - state.sentMs >= POLL_MS) this.#ask(state.source, nowMs);
        else if (nowMs - state.sentMs >= ANSWER_MS) this.#askNext(nowMs);
        else if (this.#adoptLink(state.source)) this.#sendAsk(state.source, state.name);
        return;
      case "receiving":
        if (this.#isSilent(state, nowMs)) return this.#resume(nowMs);
        this.#remind(state, nowMs);
        return this.#askChunks(state, nowMs);
      case "ready":
        return;
      default:
        unreachable(state);
    }
  }

  onOffer(from: NodeId, offer: Offer, nowMs: number): void {
    const state = this.#state;
    if (this.#least === undefined && offer.answer === "none") this.#keepers.delete(from);
    if (!("source" in state) || state.source !== from || this.#least === undefined) return;
    const offered = this.#read(offer, this.#least);
    if (state.kind === "receiving") return this.#onNews(state, offer, offered, nowMs);
    // The size of a draft is only an upper bound, so the finished snapshot may still fit.
    if (offer.answer === "making" && (offered === undefined || !this.#fits(offered)))
      this.#state = { ...state, sentMs: nowMs, isMaking: true };
    else if (offered === undefined || offered.watermarkMin < this.#least) this.#askNext(nowMs);
    else if (this.#fits(offered)) this.#begin(from, offered, nowMs);
    else {
      // Deleting a leftover partial snapshot may free enough space.
      this.#context.snapshotStorage.receiving?.abandon();
      this.#waitForSpace(nowMs, offered.stateBytes);
    }
  }

  onChunk(from: NodeId, chunk: Extract<SnapshotMessage, { kind: "chunk" }>, nowMs: number): void {
    const state = this.#state;
    const { index, hash, content } = chunk;
    if (state.kind !== "receiving" || !equalBytes(hash, state.offered.name)) return;
    const askedMs = state.asked.get(index);
    if (askedMs === undefined) return;
    // An abandoned sender may only have been slow, and its chunks are still valid.
    if (content === undefined) return state.source === from ? this.#askNext(nowMs) : undefined;
    this.#silenceMs = withinSilence(SILENCE_FACTOR * (nowMs - state.heardMs));
    state.heardMs = nowMs;
    if (state.receiver.add(index, content, () => this.#onDisk(state))) {
      state.asked.delete(index);
      state.writing++;
      const wanted = state.window + (nowMs - askedMs < CHUNK_MS_MAX ? 1 : -1);
      state.window = Math.min(WINDOW_CHUNKS_MAX, Math.max(WINDOW_CHUNKS_MIN, wanted));
      this.#askChunks(state, nowMs);
    } else if (++state.wrong >= WRONG_CHUNKS_MAX) {
      state.receiver.abandon();
      this.#askNext(nowMs);
    } else this.#peerSender.sendSnapshot(from, { kind: "chunk-ask", hash, index });
  }

  /** Call once the fetched state is in use. */
  installed(): void {
    const { ready } = this;
    if (ready !== undefined)
      this.#notices.add({ kind: "snapshot-installed", watermark: ready.manifest.watermark });
    this.#state = IDLE;
  }

  /** Undefined when the offer has nothing to fetch. A member offers only a draft that will reach `least`. */
  #read(offer: Offer, least: Slot): Offered | undefined {
    if (offer.answer === "none") return undefined;
    if (offer.answer === "making") {
      const { draft } = offer;
      if (draft === undefined) return undefined;
      // This estimate already counts whole pages.
      const { id, chunks, bytesMax: bytes, clusterVersion } = draft;
      const outline = { name: copyBytes(id), watermarkMin: least, clusterVersion };
      return { ...outline, manifest: undefined, chunks, bytes, stateBytes: bytes };
    }
    const manifest = this.#context.snapshotStorage.manifestOf(offer.manifest);
    if (manifest === undefined) return undefined;
    const { hash, chunks, bytes } = manifest;
    // The sender's state may have grown or shrunk since the snapshot.
    const stateBytes = Math.min(
      SPACE_FACTOR * bytes,
      Math.max(bytes, offer.stateBytes ?? SPACE_FACTOR * bytes),
    );
    // A draft's id also identifies the finished snapshot.
    return { ...outlineOf(manifest), name: offer.draftId ?? hash, manifest, chunks, bytes, stateBytes };
  }

  /** The outline of the partially received snapshot, if any. */
  #begun({ name, manifest }: Offered): SnapshotOutline | undefined {
    const { outline } = this.#context.snapshotStorage.receiving ?? {};
    return outline && [name, manifest?.hash ?? name].some((one) => equalBytes(one, outline.name))
      ? outline
      : undefined;
  }

  /** Space for a partly received snapshot is already accounted for. */
  #fits(offered: Offered): boolean {
    return this.#begun(offered) !== undefined || this.#context.space.hasSpaceFor(offered.stateBytes);
  }

  #begin(source: NodeId, offered: Offered, nowMs: number): void {
    const { snapshotStorage, space, clock } = this.#context;
    const { name, watermarkMin, clusterVersion } = offered;
    this.lacksSpace = false;
    this.#asksForSame = undefined;
    const outline = this.#begun(offered) ?? { name, watermarkMin, clusterVersion };
    const receiver = snapshotStorage.receive(outline, {
      fits: (bytes) => space.canSpare(bytes),
      // The estimate was too low.
      onDropped: (limit) => this.#waitForSpace(clock.nowMs(), SPACE_FACTOR * offered.stateBytes, limit),
    });
    const state: Receiving = {
      kind: "receiving",
      source,
      receiver,
      offered,
      asked: new Map(),
      writing: 0,
      window: WINDOW_CHUNKS_MIN,
      next: 0,
      remindedMs: nowMs,
      heardMs: nowMs,
      wrong: 0,
      progressMs: nowMs,
    };
    this.#state = state;
    receiver.build((built) => this.#onBuilt(state, built));
    this.#follow(state, offered, nowMs);
  }

  /** Handles the reply to a reminder. Replies may arrive out of order. */
  #onNews(state: Receiving, offer: Offer, offered: Offered | undefined, nowMs: number): void {
    if (state.receiver.manifest !== undefined) return;
    if (offer.answer === "none") return this.#askNext(nowMs);
    if (offered === undefined || !equalBytes(offered.name, state.offered.name)) return;
    if (state.asked.size === 0) state.heardMs = nowMs;
    this.#follow(state, offered, nowMs);
  }

  #follow(state: Receiving, offered: Offered, nowMs: number): void {
    const { receiver } = state;
    if (receiver.manifest === undefined && offered.manifest !== undefined)
      receiver.describe(offered.manifest);
    state.offered = offered;
    this.#askChunks(state, nowMs);
  }

  #onDisk(state: Receiving): void {
    if (this.#state !== state) return;
    assert(state.writing > 0, "a chunk reaches the disk once, after it has come");
    state.writing--;
    this.#askChunks(state, this.#context.clock.nowMs());
  }

  #onBuilt(state: Receiving, built: BuiltState): void {
    if (this.#state !== state) return;
    const { manifest } = state.receiver;
    if (built.kind === "built") {
      const ready = { manifest: present(manifest, "I19: a built state has a manifest"), state: built.state };
      this.#state = { kind: "ready", ready };
      return;
    }
    this.#notices.add({ kind: "snapshot-damaged", source: state.source });
    this.#state = IDLE;
  }

  #waitForSpace(nowMs: number, bytes: number, limit?: string): void {
    this.limit = limit;
    this.lacksSpace = true;
    const lack = { bytes, untilMs: nowMs + this.#noSpaceMs };
    this.#state = { kind: "idle", untilMs: nowMs + NO_SPACE_MS_MIN, lack };
    this.#noSpaceMs = Math.min(2 * this.#noSpaceMs, NO_SPACE_MS_MAX);
  }

  #lasts(lack: Lack | undefined, nowMs: number): boolean {
    return lack !== undefined && nowMs < lack.untilMs && !this.#context.space.hasSpaceFor(lack.bytes);
  }

  #isTooShort(state: State): boolean {
    const manifest = state.kind === "receiving" ? state.receiver.manifest : this.ready?.manifest;
    return manifest !== undefined && manifest.watermark < (this.#least ?? 0);
  }

  /** Drops a transfer from before a restart once the node has caught up to it from the log. */
  #dropOvertaken(): void {
    const { snapshotStorage, consensus } = this.#context;
    const watermark = snapshotStorage.receiving?.outline.watermarkMin;
    if (watermark !== undefined && watermark <= consensus.view.chosen) this.#abandon();
  }

  #report(nowMs: number): void {
    if (this.#keepers.size === 0 || nowMs - this.#reportedMs < REPORT_MS) return;
    this.#reportedMs = nowMs;
    const least = this.#context.consensus.view.chosen;
    for (const member of this.#keepers) {
      if (!this.#peerSender.linked.includes(member)) this.#keepers.delete(member);
      else this.#peerSender.sendSnapshot(member, { kind: "snapshot-ask", least, hash: NO_SNAPSHOT });
    }
  }

  #abandon(): void {
    this.#context.snapshotStorage.receiving?.abandon();
    this.#state = IDLE;
    this.#asksForSame = undefined;
  }

  /** The sender is unreachable. It may return with the same snapshot, or another member may have it. */
  #resume(nowMs: number): void {
    this.#asksForSame = undefined;
    this.#silenceMs = withinSilence(2 * this.#silenceMs);
    this.#askNext(nowMs);
  }

  #isSilent({ asked, receiver, heardMs }: Receiving, nowMs: number): boolean {
    return nowMs - heardMs >= this.#silenceMs && (asked.size > 0 || receiver.manifest === undefined);
  }

  #remind(state: Receiving, nowMs: number): void {
    if (nowMs - state.remindedMs < (state.receiver.manifest === undefined ? POLL_MS : REMIND_MS)) return;
    state.remindedMs = nowMs;
    this.#sendAsk(state.source, state.offered.name);
  }

  #askNext(nowMs: number): void {
    const sources = this.#sources();
    const at = this.#asked === undefined ? -1 : sources.indexOf(this.#asked);
    const source = sources[(at + 1) % sources.length];
    if (source === undefined) {
      this.#state = { kind: "idle", untilMs: nowMs + ASK_AGAIN_MS };
      return;
    }
    // All members have been tried. One of them may still be writing its snapshot.
    const isRound = at + 1 >= sources.length && this.#state.kind === "asking";
    if (isRound) {
      this.#asked = undefined;
      this.#state = { kind: "idle", untilMs: nowMs + ASK_AGAIN_MS };
      return;
    }
    if (this.#context.snapshotStorage.receiving !== undefined) this.#asksForSame ??= sources.length;
    this.#ask(source, nowMs);
  }

  /** The members that can provide a snapshot. The leader is the busiest, so it comes last. */
  #sources(): readonly NodeId[] {
    const { consensus } = this.#context;
    const peerSender = this.#peerSender;
    const { leader } = consensus.view;
    const { linked } = peerSender;
    const others = linked.filter((node) => node !== leader);
    return others.length === linked.length ? others : [...others, leader];
  }

  #ask(source: NodeId, nowMs: number): void {
    this.#asked = source;
    this.#keepers.add(source);
    const { receiving } = this.#context.snapshotStorage;
    const isForSame = receiving !== undefined && (this.#asksForSame ?? 0) > 0;
    if (isForSame) this.#asksForSame = (this.#asksForSame ?? 0) - 1;
    const name = isForSame ? receiving.outline.name : undefined;
    this.#state = { kind: "asking", source, name, sentMs: nowMs, isMaking: false };
    this.#adoptLink(source);
    this.#sendAsk(source, name);
  }

  /**
   * Returns true if the link to the source is new, so the outstanding requests or their replies are lost. A new member
   * and its source often dial each other at once, and then close one of the two links.
   */
  #adoptLink(source: NodeId): boolean {
    const former = this.#link;
    this.#link = this.#context.peers.linkTo(source);
    return this.#link !== undefined && this.#link !== former;
  }

  #sendAsk(to: NodeId, hash: Uint8Array | undefined): void {
    if (this.#least !== undefined)
      this.#peerSender.sendSnapshot(to, { kind: "snapshot-ask", least: this.#least, hash });
  }

  #askChunks(state: Receiving, nowMs: number): void {
    const { source, receiver, asked, offered } = state;
    const { name: hash, chunks, bytes, manifest } = offered;
    if (nowMs >= state.progressMs) {
      state.progressMs = nowMs + PROGRESS_MS;
      const had = receiver.nextMissing(0);
      const part = manifest === undefined ? (had * CHUNK_BYTES) / bytes : had / chunks;
      const percent = Math.min(100, Math.floor(100 * part || 0));
      this.#notices.add({ kind: "snapshot-fetching", source, bytes, percent });
    }
    if (this.#adoptLink(source))
      for (const index of asked.keys())
        this.#peerSender.sendSnapshot(source, { kind: "chunk-ask", hash, index });
    while (asked.size < Math.min(state.window, UNBUILT_CHUNKS_MAX - state.writing)) {
      const index = receiver.nextMissing(state.next);
      if (index >= chunks) return;
      if (asked.size === 0) state.heardMs = nowMs;
      state.next = index + 1;
      asked.set(index, nowMs);
      this.#peerSender.sendSnapshot(source, { kind: "chunk-ask", hash, index });
    }
  }
}

function withinSilence(ms: number): number {
  return Math.min(SILENCE_MS_MAX, Math.max(SILENCE_MS_MIN, ms));
}
