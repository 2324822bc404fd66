import { equalBytes } from "../../../base/bytes.ts";
import type { NodeId } from "../../../base/ids.ts";
import type { SnapshotMessage } from "../../../wire/members/snapshot-codec.ts";
import type { GroupContext } from "../../group-context.ts";
import type { PeerSender } from "../../members/peer-sender.ts";
import type { Pins } from "./pins.ts";
import type { SnapshotMaker } from "./snapshot-maker.ts";

/** Offers the own snapshot to members that need one, and hands its chunks out. */
export class SnapshotServer {
  readonly #context: GroupContext;
  readonly #maker: Pick<SnapshotMaker, "want">;
  readonly #peerSender: Pick<PeerSender, "sendSnapshot">;
  readonly #pins: Pins;

  constructor(
    context: GroupContext,
    maker: Pick<SnapshotMaker, "want">,
    peerSender: Pick<PeerSender, "sendSnapshot">,
    pins: Pins,
  ) {
    this.#context = context;
    this.#maker = maker;
    this.#peerSender = peerSender;
    this.#pins = pins;
  }

  onAsk(from: NodeId, ask: Extract<SnapshotMessage, { kind: "snapshot-ask" }>, nowMs: number): void {
    const { snapshotStorage, state, consensus } = this.#context;
    const { latest } = snapshotStorage;
    const { firstKept, chosen, needed } = consensus.view;
    const least = ask.least > firstKept ? ask.least : firstKept;
    const isSame = ask.hash === undefined || (latest !== undefined && equalBytes(latest.hash, ask.hash));
    if (latest !== undefined && isSame && latest.watermark >= least) {
      this.#pins.onServed(from, latest.watermark, nowMs);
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
      this.#pins.onPromised(from, state.durable, nowMs);
      this.#maker.want(least);
      this.#peerSender.sendSnapshot(from, { kind: "snapshot-offer", answer: "making" });
    }
  }

  onChunkAsk(from: NodeId, ask: Extract<SnapshotMessage, { kind: "chunk-ask" }>, nowMs: number): void {
    const { snapshotStorage } = this.#context;
    const { hash, index } = ask;
    const { latest } = snapshotStorage;
    const isThere = latest !== undefined && equalBytes(latest.hash, hash) && index < latest.chunks;
    if (isThere) this.#pins.onServed(from, latest.watermark, nowMs);
    const content = isThere ? snapshotStorage.readChunk(index) : undefined;
    this.#peerSender.sendSnapshot(from, { kind: "chunk", hash, index, content });
  }
}
