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
/** A member that catches up from the log asks for its next page well within this time. */
export const LOG_PIN_MS = 2_000;

/** A member's claim on the snapshot and the log. */
interface Pin {
  /** The log from here on. */
  readonly from: Slot;
  /** When the claim ends, unless the member asks again. */
  readonly untilMs: number;
  /** Until when it may ask for chunks of the snapshot that it was offered; 0 without an offer. */
  readonly fetchingUntilMs: number;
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
      this.#pinOffer(from, latest.watermark, nowMs);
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
      this.#pins.set(from, { from: state.durable, untilMs: nowMs + PIN_MS, fetchingUntilMs: 0 });
      this.#maker.want(least);
      this.#peerSender.sendSnapshot(from, { kind: "snapshot-offer", answer: "making" });
    }
  }

  onChunkAsk(from: NodeId, ask: Extract<SnapshotMessage, { kind: "chunk-ask" }>, nowMs: number): void {
    const { snapshotStorage } = this.#context;
    const { hash, index } = ask;
    const { latest } = snapshotStorage;
    const isThere = latest !== undefined && equalBytes(latest.hash, hash) && index < latest.chunks;
    if (isThere) this.#pinOffer(from, latest.watermark, nowMs);
    const content = isThere ? snapshotStorage.readChunk(index) : undefined;
    this.#peerSender.sendSnapshot(from, { kind: "chunk", hash, index, content });
  }

  /**
   * Keeps the log under a member that is reading it. Under heavy writes the tail lasts only seconds, so that member would
   * need one snapshot after the other. One that falls ever further behind is given up when a snapshot has become cheaper.
   */
  onLogFetch(from: NodeId, wanted: Slot, nowMs: number): void {
    const { consensus, space } = this.#context;
    // Two members that lack the same damaged slot would keep asking, and each would keep its log for the other.
    if (wanted < consensus.view.firstKept || consensus.view.damaged > 0) return;
    const { untilMs = 0, fetchingUntilMs = 0 } = this.#pins.get(from) ?? {};
    const readingUntilMs = space.isLogCheap ? nowMs + LOG_PIN_MS : 0;
    this.#pins.set(from, { from: wanted, untilMs: Math.max(untilMs, readingUntilMs), fetchingUntilMs });
  }

  /** Whether a member is fetching the snapshot, which must not be replaced meanwhile. */
  isFetched(nowMs: number): boolean {
    for (const { fetchingUntilMs } of this.#pins.values()) if (nowMs < fetchingUntilMs) return true;
    return false;
  }

  /** From where the log is kept for members that fetch a snapshot or the log; undefined: none does. */
  neededFrom(nowMs: number): Slot | undefined {
    let lowest: Slot | undefined;
    for (const [node, { from, untilMs }] of this.#pins) {
      if (nowMs >= untilMs) this.#pins.delete(node);
      else if (lowest === undefined || from < lowest) lowest = from;
    }
    return lowest;
  }

  #pinOffer(member: NodeId, from: Slot, nowMs: number): void {
    this.#pins.set(member, { from, untilMs: nowMs + PIN_MS, fetchingUntilMs: nowMs + FETCHING_MS });
  }
}
