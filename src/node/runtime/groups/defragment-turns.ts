import type { NodeId } from "../../../core/base/ids.ts";
import type { DefragmentPhase } from "../../../core/wire/disk-metrics.ts";
import { encodeDefragment } from "../../../core/wire/members/defragment-codec.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { NodeBase } from "../replica/context.ts";

const REPEAT_MS = 100;
/** The timeout for replies to a claim. Members that are down do not reply. */
const LISTEN_MS = 450;
/** A member that is silent for this long loses its turn. */
const SILENCE_MS = 5000;

interface Context extends Pick<NodeBase, "clock" | "roster" | "self" | "transport"> {
  readonly peers: Pick<PeerLinks, "linkTo">;
}

/**
 * Lets one member defragment at a time, so that a majority of disks carry only their normal load. A member periodically tells the
 * others that it is waiting or copying. It starts when all have replied, no other member is copying, and none with a lower id is
 * waiting. Partitioned members may overlap, which only affects performance, since a member keeps serving while it copies.
 */
export class DefragmentTurns {
  readonly #context: Context;
  readonly #others = new Map<NodeId, { readonly phase: DefragmentPhase; readonly heardMs: number }>();
  #claim: { phase: "waiting" | "copying"; readonly sinceMs: number; toldMs: number } | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  onHeard(from: NodeId, phase: DefragmentPhase): void {
    this.#others.set(from, { phase, heardMs: this.#context.clock.nowMs() });
    if (phase === "waiting" && this.#claim === undefined) this.#send(from, "idle");
  }

  /** Requests a turn. Returns true once it is granted; the node holds it until `release`. */
  claim(): boolean {
    const { self, clock, roster } = this.#context;
    const nowMs = clock.nowMs();
    this.#claim ??= { phase: "waiting", sinceMs: nowMs, toldMs: Number.NEGATIVE_INFINITY };
    const { sinceMs } = this.#claim;
    const hasAnswered = (id: NodeId): boolean =>
      id === self || (this.#others.get(id)?.heardMs ?? sinceMs) > sinceMs;
    const hasListened = roster.members.every(({ id }) => hasAnswered(id)) || nowMs - sinceMs >= LISTEN_MS;
    const isBehind = [...this.#others].some(
      ([id, { phase, heardMs }]) =>
        nowMs - heardMs < SILENCE_MS && (phase === "copying" || (phase === "waiting" && id < self)),
    );
    if (hasListened && !isBehind) this.#claim.phase = "copying";
    return this.#claim.phase === "copying";
  }

  release(): void {
    if (this.#claim !== undefined) this.#tell("idle");
    this.#claim = undefined;
  }

  tick(nowMs: number): void {
    const claim = this.#claim;
    if (claim === undefined || nowMs - claim.toldMs < REPEAT_MS) return;
    claim.toldMs = nowMs;
    this.#tell(claim.phase);
  }

  #tell(phase: DefragmentPhase): void {
    for (const { id } of this.#context.roster.members) this.#send(id, phase);
  }

  #send(to: NodeId, phase: DefragmentPhase): void {
    const link = this.#context.peers.linkTo(to);
    if (link !== undefined) this.#context.transport.sendDatagram(link, encodeDefragment({ phase }));
  }
}
