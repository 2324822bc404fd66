import { copyBytes, equalBytes } from "../../../core/base/bytes.ts";
import type { NodeId } from "../../../core/base/ids.ts";
import type { SentCopy } from "../../../core/wire/disk-metrics.ts";
import { NO_SNAPSHOT, type SnapshotMessage } from "../../../core/wire/members/snapshot-codec.ts";
import type { SnapshotDraft } from "../../storage/snapshot.ts";
import type { GroupBase } from "../replica/context.ts";
import type { PeerSender } from "../replication/peer-sender.ts";
import type { Pins } from "./pins.ts";
import type { SnapshotMaker } from "./snapshot-maker.ts";

type Offer = Extract<SnapshotMessage, { kind: "snapshot-offer" }>;
type ChunkAsk = Extract<SnapshotMessage, { kind: "chunk-ask" }>;
type Maker = Pick<SnapshotMaker, "want" | "begun" | "bytesMax" | "hasSpace">;

/** A snapshot whose chunks can be sent: a finished one, or a draft. */
interface Servable extends Omit<SnapshotDraft, "clusterVersion"> {
  /** Its hash and draft id, where available. */
  readonly names: readonly Uint8Array[];
  readonly offer: Offer;
  /** The size of the chunks written so far, and the final size. */
  readonly bytes: number;
  readonly totalBytes: number;
}

/** One member's transfer. The rate is measured from its first chunk request to this node. */
interface Transfer {
  readonly name?: Uint8Array;
  readonly first?: { readonly bytes: number; readonly atMs: number };
  readonly sentBytes: number;
  readonly totalBytes: number;
  readonly askedMs: number;
}

/** An active transfer sends requests more often than this. */
const SILENCE_MS = 7000;
/** Shorter intervals do not give a meaningful rate. */
const RATE_MS_MIN = 500;

type Context = Pick<GroupBase, "consensus" | "snapshotStorage" | "state">;

/** Offers this node's snapshot to members that need one, and serves chunks as soon as they are written. */
export class SnapshotServer {
  readonly #context: Context;
  readonly #maker: Maker;
  readonly #peerSender: Pick<PeerSender, "sendSnapshot">;
  readonly #pins: Pins;
  readonly #transfers = new Map<NodeId, Transfer>();

  constructor(context: Context, maker: Maker, peerSender: Pick<PeerSender, "sendSnapshot">, pins: Pins) {
    this.#context = context;
    this.#maker = maker;
    this.#peerSender = peerSender;
    this.#pins = pins;
  }

  /** Undefined unless this member is fetching a snapshot from here. */
  sentTo(member: NodeId, nowMs: number): SentCopy | undefined {
    const transfer = this.#transfers.get(member);
    if (transfer === undefined || nowMs - transfer.askedMs >= SILENCE_MS) return undefined;
    const { first, sentBytes, totalBytes } = transfer;
    const isKnown = first !== undefined && nowMs - first.atMs >= RATE_MS_MIN;
    const bytesPerSecond = isKnown
      ? Math.round((1000 * (sentBytes - first.bytes)) / (nowMs - first.atMs))
      : 0;
    return { sentBytes, totalBytes, bytesPerSecond };
  }

  onAsk(from: NodeId, ask: Extract<SnapshotMessage, { kind: "snapshot-ask" }>, nowMs: number): void {
    if (ask.hash !== undefined && equalBytes(ask.hash, NO_SNAPSHOT)) {
      this.#transfers.delete(from);
      if (!this.#pins.onReached(from, ask.least))
        this.#peerSender.sendSnapshot(from, { kind: "snapshot-offer", answer: "none" });
      return;
    }
    const { state, consensus } = this.#context;
    const { firstKept, chosen, needed } = consensus.view;
    const least = ask.least > firstKept ? ask.least : firstKept;
    const snapshot = this.#named(ask.hash).find(({ watermarkMin }) => watermarkMin >= least);
    if (snapshot !== undefined) {
      this.#pins.onServed(from, snapshot.watermarkMin, nowMs);
      const known = ask.hash === undefined ? undefined : this.#transfers.get(from);
      this.#transfers.set(from, { sentBytes: 0, totalBytes: snapshot.totalBytes, ...known, askedMs: nowMs });
      this.#peerSender.sendSnapshot(from, snapshot.offer);
      // A node that needs a snapshot itself cannot create a useful one.
    } else if (ask.hash !== undefined || chosen < ask.least || needed !== undefined) {
      this.#peerSender.sendSnapshot(from, { kind: "snapshot-offer", answer: "none" });
    } else if (!this.#maker.hasSpace && !this.#context.snapshotStorage.isWriting) {
      // Another member may have space. If none does, the request raises an alarm on this node.
      this.#maker.want(least);
      this.#peerSender.sendSnapshot(from, { kind: "snapshot-offer", answer: "none" });
    } else {
      // The new snapshot will cover at least the current state.
      this.#pins.onPromised(from, state.durable, nowMs);
      this.#maker.want(least);
      this.#transfers.set(from, { sentBytes: 0, totalBytes: this.#maker.bytesMax, askedMs: nowMs });
      this.#peerSender.sendSnapshot(from, { kind: "snapshot-offer", answer: "making" });
    }
  }

  onChunkAsk(from: NodeId, ask: ChunkAsk, nowMs: number): void {
    const { hash, index } = ask;
    const snapshot = this.#named(hash).find(({ chunks }) => index < chunks);
    if (snapshot !== undefined) {
      this.#pins.onServed(from, snapshot.watermarkMin, nowMs);
      this.#noteChunk(from, ask, snapshot, nowMs);
    }
    this.#peerSender.sendSnapshot(from, { kind: "chunk", hash, index, content: snapshot?.readChunk(index) });
  }

  #noteChunk(to: NodeId, { hash, index }: ChunkAsk, snapshot: Servable, nowMs: number): void {
    const before = this.#transfers.get(to);
    const isSame =
      before?.name !== undefined && equalBytes(before.name, hash) && nowMs - before.askedMs < SILENCE_MS;
    const reached = Math.round(((index + 1) / snapshot.chunks) * snapshot.bytes);
    const sentBytes = Math.max(reached, isSame ? before.sentBytes : 0);
    const begun = isSame ? before : { name: copyBytes(hash), first: { bytes: sentBytes, atMs: nowMs } };
    const totalBytes = Math.max(sentBytes, snapshot.totalBytes);
    this.#transfers.set(to, { ...begun, sentBytes, totalBytes, askedMs: nowMs });
  }

  /** The snapshots, optionally filtered by name. The draft comes first, because it will soon replace the other. */
  #named(name: Uint8Array | undefined): readonly Servable[] {
    const all = [this.#draft(), this.#latest()].filter((one) => one !== undefined);
    return all.filter(({ names }) => name === undefined || names.some((one) => equalBytes(one, name)));
  }

  #draft(): Servable | undefined {
    const { draft, writtenBytes: bytes = 0 } = this.#context.snapshotStorage;
    const id = this.#maker.begun?.id;
    if (draft === undefined || id === undefined) return undefined;
    const { chunks, clusterVersion } = draft;
    const offered = { id, chunks, bytesMax: this.#maker.bytesMax, clusterVersion };
    return {
      ...draft,
      bytes,
      totalBytes: offered.bytesMax,
      names: [id],
      offer: { kind: "snapshot-offer", answer: "making", draft: offered },
    };
  }

  #latest(): Servable | undefined {
    const { snapshotStorage, state } = this.#context;
    const { latest } = snapshotStorage;
    if (latest === undefined) return undefined;
    const { begun } = this.#maker;
    const draftId = begun?.manifest === latest ? begun.id : undefined;
    return {
      chunks: latest.chunks,
      bytes: latest.bytes,
      totalBytes: latest.bytes,
      watermarkMin: latest.watermark,
      readChunk: (index) => snapshotStorage.readChunk(index),
      names: draftId === undefined ? [latest.hash] : [latest.hash, draftId],
      offer: {
        kind: "snapshot-offer",
        answer: "offered",
        manifest: latest.encoded,
        draftId,
        stateBytes: state.bytes,
      },
    };
  }
}
