import { equalBytes } from "../../../base/bytes.ts";
import type { NodeId, Slot } from "../../../base/ids.ts";
import type { SnapshotMessage } from "../../../wire/members/snapshot-codec.ts";
import type { GroupContext } from "../../group-context.ts";
import type { PeerSender } from "../../members/peer-sender.ts";
import type { SnapshotMaker } from "./snapshot-maker.ts";

/** After its last request a member has this long to build its state and to fetch the log that follows. */
const PIN_MS = 60_000;
/** A member that has asked for nothing for this long is not fetching any more. */
const FETCHING_MS = 10_000;

/** A member's claim on the snapshot and the log. */
interface Pin {
  /** The log from here on. */
  readonly from: Slot;
  readonly askedMs: number;
  /** Whether it was offered a snapshot, whose chunks it may ask for. */
  readonly isOffered: boolean;
}

/** Offers the own snapshot to members that need one, and hands its chunks out. */
export class SnapshotServer {
  readonly #context: GroupContext;
  readonly #maker: Pick<SnapshotMaker, "want">;
  readonly #peerSender: Pick<PeerSender, "sendSnapshot">;
  readonly #pins = new Map<NodeId, Pin>();

  constructor(
    context: GroupContext,
    maker: Pick<SnapshotMaker, "want">,
    peerSender: Pick<PeerSender, "sendSnapshot">,
  ) {
    this.#context = context;
    this.#maker = maker;
    this.#peerSender = peerSender;
  }

  onAsk(from: NodeId, ask: Extract<SnapshotMessage, { kind: "snapshot-ask" }>, nowMs: number): void {
    const { snapshotStorage, state, consensus } = this.#context;
    const { latest } = snapshotStorage;
    const { firstKept, chosen, needed } = consensus.view;
    const least = ask.least > firstKept ? ask.least : firstKept;
    const isSame = ask.hash === undefined || (latest !== undefined && equalBytes(latest.hash, ask.hash));
    if (latest !== undefined && isSame && latest.watermark >= least) {
      this.#pins.set(from, { from: latest.watermark, askedMs: nowMs, isOffered: true });
      this.#peerSender.sendSnapshot(from, {
        kind: "snapshot-offer",
        answer: "offered",
        manifest: latest.encoded,
      });
      // A node that needs one itself has no state from which to make one that helps.
    } else if (ask.hash !== undefined || chosen < ask.least || needed !== undefined) {
      this.#peerSender.sendSnapshot(from, { kind: "snapshot-offer", answer: "none" });
    } else {
      // The snapshot that is made will reach at least as far as the state does now.
      this.#pins.set(from, { from: state.durable, askedMs: nowMs, isOffered: false });
      this.#maker.want(least);
      this.#peerSender.sendSnapshot(from, { kind: "snapshot-offer", answer: "making" });
    }
  }

  onChunkAsk(from: NodeId, ask: Extract<SnapshotMessage, { kind: "chunk-ask" }>, nowMs: number): void {
    const { snapshotStorage } = this.#context;
    const { hash, index } = ask;
    const { latest } = snapshotStorage;
    const isThere = latest !== undefined && equalBytes(latest.hash, hash) && index < latest.chunks;
    if (isThere) this.#pins.set(from, { from: latest.watermark, askedMs: nowMs, isOffered: true });
    const content = isThere ? snapshotStorage.readChunk(index) : undefined;
    this.#peerSender.sendSnapshot(from, { kind: "chunk", hash, index, content });
  }

  /** Whether a member is fetching the snapshot, which must not be replaced meanwhile. */
  isFetched(nowMs: number): boolean {
    for (const { askedMs, isOffered } of this.#pins.values()) {
      if (isOffered && nowMs - askedMs < FETCHING_MS) return true;
    }
    return false;
  }

  /** From where the log is kept for members that fetch a snapshot; undefined: none does. */
  neededFrom(nowMs: number): Slot | undefined {
    let lowest: Slot | undefined;
    for (const [node, { from, askedMs }] of this.#pins) {
      if (nowMs - askedMs >= PIN_MS) this.#pins.delete(node);
      else if (lowest === undefined || from < lowest) lowest = from;
    }
    return lowest;
  }
}
