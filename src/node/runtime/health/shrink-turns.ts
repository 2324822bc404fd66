import type { NodeId } from "../../../core/base/ids.ts";
import type { ShrinkPhase } from "../../../core/wire/disk-figures.ts";
import { encodeShrink } from "../../../core/wire/members/shrink-codec.ts";
import type { NodeContext } from "../node-context.ts";

const REPEAT_MS = 100;
/** A member listens this long before it begins, so that it hears of the others even if some messages are lost. */
const LISTEN_MS = 450;
/** A member that has been silent for this long has lost its turn. */
const SILENCE_MS = 5000;

type Context = Pick<NodeContext, "self" | "clock" | "roster" | "peers" | "transport">;

/**
 * Lets one member at a time shrink its files, so that the disks of a majority have only their usual work. A member repeats
 * to all others that it waits or copies. It begins when no other copies, and none with a lower id waits. Members that cannot
 * hear each other may overlap. That costs only speed, since a member goes on serving while it copies.
 */
export class ShrinkTurns {
  readonly #context: Context;
  readonly #others = new Map<NodeId, { readonly phase: ShrinkPhase; readonly heardMs: number }>();
  #claim: { phase: "waiting" | "copying"; readonly sinceMs: number; toldMs: number } | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  onHeard(from: NodeId, phase: ShrinkPhase): void {
    if (phase === "idle") this.#others.delete(from);
    else this.#others.set(from, { phase, heardMs: this.#context.clock.nowMs() });
  }

  /** Asks for the turn. True once this node has it; it keeps it until `release`. */
  claim(): boolean {
    const { self, clock, roster } = this.#context;
    const nowMs = clock.nowMs();
    this.#claim ??= { phase: "waiting", sinceMs: nowMs, toldMs: Number.NEGATIVE_INFINITY };
    const hasListened = roster.members.length === 1 || nowMs - this.#claim.sinceMs >= LISTEN_MS;
    const isBehind = [...this.#others].some(
      ([id, { phase, heardMs }]) => nowMs - heardMs < SILENCE_MS && (phase === "copying" || id < self),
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

  #tell(phase: ShrinkPhase): void {
    const { roster, peers, transport } = this.#context;
    for (const { id } of roster.members) {
      const link = peers.linkTo(id);
      if (link !== undefined) transport.sendDatagram(link, encodeShrink({ phase }));
    }
  }
}
