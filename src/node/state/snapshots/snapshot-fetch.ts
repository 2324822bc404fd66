import { unreachable } from "../../../base/assert.ts";
import { equalBytes } from "../../../base/bytes.ts";
import type { NodeId, Slot } from "../../../base/ids.ts";
import { CHUNKS_ASKED_MAX, SNAPSHOT_BYTES_PER_SECOND } from "../../../base/limits.ts";
import type { SnapshotManifest, SnapshotReceiver } from "../../../storage/snapshot.ts";
import type { SnapshotMessage } from "../../../wire/members/snapshot-codec.ts";
import type { GroupContext } from "../../group-context.ts";
import type { PeerSender } from "../../members/peer-sender.ts";

/** A member that has not answered the question for a snapshot after this long is passed over. */
const ANSWER_MS = 1000;
/** Pause before members are asked again that are making a snapshot, or have none. */
const ASK_AGAIN_MS = 300;
/** When no chunk has come for this long, the sender is gone, or the path is slower than was thought. */
const SILENCE_MS_MIN = 3000;
const SILENCE_MS_MAX = 60_000;
/** The next chunk may take this many times as long as the last one. */
const SILENCE_FACTOR = 4;
/** While the state is being built, the sender is asked this often, so that it keeps the log that follows. */
const REMIND_MS = 5000;
/** The log shows the progress of a transfer this often. */
const PROGRESS_MS = 5000;
/** An operator is told when no member has given or begun to make a snapshot for this long. */
const VAIN_MS = 10_000;
/** The room that is needed, in sizes of the snapshot: the chunks, the state built from them, and its pages. */
const ROOM_FACTOR = 3;
/** Pause before members are asked again after the disk had no room. */
const NO_ROOM_MS = 1000;
/** After this many bad chunks the node asks another member. */
const WRONG_CHUNKS_MAX = 3;

/** A step of a fetch, for the node's log. */
export type FetchNotice =
  | { readonly kind: "snapshot-needed"; readonly least: Slot }
  | {
      readonly kind: "snapshot-fetching";
      readonly source: NodeId;
      readonly bytes: number;
      readonly percent: number;
    }
  | {
      readonly kind: "snapshot-building" | "snapshot-damaged" | "snapshot-installed";
      readonly watermark: Slot;
    };

export interface FetchNotices {
  add(notice: FetchNotice): void;
}

/** A state that is on disk and verified, and waits to take the place of the present one. */
export interface ReadyState {
  readonly manifest: SnapshotManifest;
  /** Its number. */
  readonly state: number;
}

interface Receiving {
  readonly kind: "receiving";
  readonly source: NodeId;
  readonly receiver: SnapshotReceiver;
  /** Chunks asked for, or being written. */
  readonly underWay: Map<number, "asked" | "writing">;
  next: number;
  /** Pacing: nothing is asked for before. */
  askMs: number;
  heardMs: number;
  wrong: number;
  progressMs: number;
}

type State =
  | { readonly kind: "idle"; readonly untilMs: number }
  | { readonly kind: "asking"; readonly source: NodeId; readonly sentMs: number; readonly isMaking: boolean }
  | Receiving
  | {
      readonly kind: "building";
      readonly source: NodeId;
      readonly receiver: SnapshotReceiver;
      remindMs: number;
    }
  | { readonly kind: "ready"; readonly receiver: SnapshotReceiver; readonly ready: ReadyState };

const IDLE: State = { kind: "idle", untilMs: 0 };

/**
 * Fetches the snapshot that this node needs from another member: asks for one, pulls its chunks, a few at a time and
 * no faster than is good for the cluster, and has a state built from them. Chunks that are on disk are not asked for
 * again as long as a member has the same snapshot, also after a restart of either side.
 */
export class SnapshotFetch {
  readonly #context: GroupContext;
  readonly #peerSender: Pick<PeerSender, "sendSnapshot" | "linked">;
  readonly #notices: FetchNotices;
  #state: State = IDLE;
  #least: Slot | undefined;
  /** The member that was asked last. */
  #asked: NodeId | undefined;
  /** How many more members to ask for the same snapshot that is partly received. */
  #asksForSame: number | undefined;
  #silenceMs = SILENCE_MS_MIN;
  /** When a member last made or gave a snapshot, or none was needed. */
  #hopeMs: number | undefined;
  /** The snapshot that was offered last does not fit on the disk. */
  lacksRoom = false;

  constructor(
    context: GroupContext,
    peerSender: Pick<PeerSender, "sendSnapshot" | "linked">,
    notices: FetchNotices,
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

  /** `least`: the least watermark that helps; undefined: nothing is needed any more. */
  tick(least: Slot | undefined, nowMs: number): void {
    if (this.#least === undefined && least !== undefined)
      this.#notices.add({ kind: "snapshot-needed", least });
    this.#least = least;
    if (least === undefined) this.lacksRoom = false;
    const state = this.#state;
    const isHoping = state.kind === "asking" ? state.isMaking : state.kind !== "idle";
    if (this.#hopeMs === undefined || isHoping || least === undefined) this.#hopeMs = nowMs;
    if (this.#isUseless(state)) return this.#abandon();
    switch (state.kind) {
      case "idle":
        if (least !== undefined && nowMs >= state.untilMs) this.#askNext(nowMs);
        return;
      case "asking":
        if (state.isMaking && nowMs - state.sentMs >= ASK_AGAIN_MS) this.#ask(state.source, nowMs);
        else if (nowMs - state.sentMs >= ANSWER_MS) this.#askNext(nowMs);
        return;
      case "receiving":
        if (this.#isSilent(state, nowMs)) this.#resume(nowMs);
        else this.#askChunks(state, nowMs);
        return;
      case "building":
        if (nowMs < state.remindMs) return;
        state.remindMs = nowMs + REMIND_MS;
        this.#sendAsk(state.source, state.receiver.manifest.hash);
        return;
      case "ready":
        return;
      default:
        unreachable(state);
    }
  }

  onOffer(from: NodeId, offer: Extract<SnapshotMessage, { kind: "snapshot-offer" }>, nowMs: number): void {
    const state = this.#state;
    if (state.kind !== "asking" || state.source !== from || this.#least === undefined) return;
    if (offer.answer === "making") {
      this.#state = { ...state, sentMs: nowMs, isMaking: true };
      return;
    }
    const { snapshotStorage, space, clock } = this.#context;
    const manifest = offer.answer === "offered" ? snapshotStorage.manifestOf(offer.manifest) : undefined;
    if (manifest === undefined || manifest.watermark < this.#least) return this.#askNext(nowMs);
    if (!space.hasRoomFor(ROOM_FACTOR * manifest.bytes)) return this.#waitForRoom(nowMs);
    this.lacksRoom = false;
    this.#asksForSame = undefined;
    const receiving: Receiving = {
      kind: "receiving",
      source: from,
      receiver: snapshotStorage.receive(manifest, {
        fits: (bytes) => space.canSpare(bytes),
        onDropped: () => this.#waitForRoom(clock.nowMs()),
      }),
      underWay: new Map(),
      next: 0,
      askMs: nowMs,
      heardMs: nowMs,
      wrong: 0,
      progressMs: nowMs,
    };
    this.#state = receiving;
    this.#askChunks(receiving, nowMs);
  }

  onChunk(from: NodeId, chunk: Extract<SnapshotMessage, { kind: "chunk" }>, nowMs: number): void {
    const state = this.#state;
    const { index, hash, content } = chunk;
    if (state.kind !== "receiving") return;
    if (!equalBytes(hash, state.receiver.manifest.hash) || state.underWay.get(index) !== "asked") return;
    // A member that was given up may only have been slow: its chunks are as good.
    if (content === undefined) return state.source === from ? this.#askNext(nowMs) : undefined;
    this.#silenceMs = withinSilence(SILENCE_FACTOR * (nowMs - state.heardMs));
    state.heardMs = nowMs;
    const onDisk = (): void => {
      state.underWay.delete(index);
      if (this.#state === state) this.#buildIfWhole(state);
    };
    if (state.receiver.add(index, content, onDisk)) {
      state.underWay.set(index, "writing");
      if (this.#state === state) this.#askChunks(state, nowMs);
    } else if (++state.wrong >= WRONG_CHUNKS_MAX) {
      state.receiver.abandon();
      this.#askNext(nowMs);
    } else this.#peerSender.sendSnapshot(from, { kind: "chunk-ask", hash, index });
  }

  /** The state that was ready is in use now. */
  installed(): void {
    const { ready } = this;
    if (ready !== undefined)
      this.#notices.add({ kind: "snapshot-installed", watermark: ready.manifest.watermark });
    this.#state = IDLE;
  }

  #waitForRoom(nowMs: number): void {
    this.lacksRoom = true;
    this.#state = { kind: "idle", untilMs: nowMs + NO_ROOM_MS };
  }

  #isUseless(state: State): boolean {
    const least = this.#least;
    switch (state.kind) {
      case "idle":
        return false;
      case "asking":
        return least === undefined;
      case "receiving":
      case "ready":
        return least === undefined || state.receiver.manifest.watermark < least;
      // A build runs to its end.
      case "building":
        return false;
      default:
        return unreachable(state);
    }
  }

  #abandon(): void {
    const state = this.#state;
    if (state.kind === "receiving" || state.kind === "ready") state.receiver.abandon();
    this.#state = IDLE;
    this.#asksForSame = undefined;
  }

  /** The sender is gone. It may come back with the same snapshot, or another member may have it. */
  #resume(nowMs: number): void {
    this.#asksForSame = undefined;
    this.#silenceMs = withinSilence(2 * this.#silenceMs);
    this.#askNext(nowMs);
  }

  #isSilent({ underWay, heardMs }: Receiving, nowMs: number): boolean {
    return nowMs - heardMs >= this.#silenceMs && [...underWay.values()].includes("asked");
  }

  #askNext(nowMs: number): void {
    const sources = this.#sources();
    const place = this.#asked === undefined ? -1 : sources.indexOf(this.#asked);
    const source = sources[(place + 1) % sources.length];
    if (source === undefined) {
      this.#state = { kind: "idle", untilMs: nowMs + ASK_AGAIN_MS };
      return;
    }
    // Every member was asked. One of them may still be writing its snapshot.
    const isRound = place + 1 >= sources.length && this.#state.kind === "asking";
    if (isRound) {
      this.#asked = undefined;
      this.#state = { kind: "idle", untilMs: nowMs + ASK_AGAIN_MS };
      return;
    }
    if (this.#context.snapshotStorage.receiving !== undefined) this.#asksForSame ??= sources.length;
    this.#ask(source, nowMs);
  }

  /** The members that can be asked. The leader has the most to do and comes last. */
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
    this.#state = { kind: "asking", source, sentMs: nowMs, isMaking: false };
    const { receiving } = this.#context.snapshotStorage;
    const isForSame = receiving !== undefined && (this.#asksForSame ?? 0) > 0;
    if (isForSame) this.#asksForSame = (this.#asksForSame ?? 0) - 1;
    this.#sendAsk(source, isForSame ? receiving.manifest.hash : undefined);
  }

  #sendAsk(to: NodeId, hash: Uint8Array | undefined): void {
    if (this.#least !== undefined)
      this.#peerSender.sendSnapshot(to, { kind: "snapshot-ask", least: this.#least, hash });
  }

  #askChunks(state: Receiving, nowMs: number): void {
    const { manifest } = state.receiver;
    const { chunks, bytes, hash } = manifest;
    if (nowMs >= state.progressMs) {
      state.progressMs = nowMs + PROGRESS_MS;
      const percent = Math.floor((100 * state.receiver.nextMissing(0)) / Math.max(1, chunks));
      this.#notices.add({ kind: "snapshot-fetching", source: state.source, bytes, percent });
    }
    while (state.underWay.size < CHUNKS_ASKED_MAX && nowMs >= state.askMs) {
      const index = state.receiver.nextMissing(state.next);
      if (index >= chunks) break;
      if (state.underWay.size === 0) state.heardMs = nowMs;
      state.next = index + 1;
      // A pause is not made up for: it must not be followed by a flood of chunks.
      const startMs = Math.max(state.askMs, nowMs - TICKS_BEHIND_MS);
      state.askMs = startMs + (bytes / chunks / SNAPSHOT_BYTES_PER_SECOND) * 1000;
      state.underWay.set(index, "asked");
      this.#peerSender.sendSnapshot(state.source, { kind: "chunk-ask", hash, index });
    }
    this.#buildIfWhole(state);
  }

  #buildIfWhole(state: Receiving): void {
    const { receiver } = state;
    if (state.underWay.size > 0 || receiver.nextMissing(0) < receiver.manifest.chunks) return;
    const building: State = { kind: "building", source: state.source, receiver, remindMs: 0 };
    this.#state = building;
    const { watermark } = receiver.manifest;
    this.#notices.add({ kind: "snapshot-building", watermark });
    receiver.build((built) => {
      if (this.#state !== building) return;
      if (built.kind === "damaged") {
        this.#notices.add({ kind: "snapshot-damaged", watermark });
        this.#state = IDLE;
      } else {
        const ready = { manifest: receiver.manifest, state: built.state };
        this.#state = { kind: "ready", receiver, ready };
      }
    });
  }
}

/** Pacing makes up for a delay of at most this long. */
const TICKS_BEHIND_MS = 20;

function withinSilence(ms: number): number {
  return Math.min(SILENCE_MS_MAX, Math.max(SILENCE_MS_MIN, ms));
}
