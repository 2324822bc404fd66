import type { NodeId } from "../../core/base/ids.ts";
import type { Step } from "../../node/runtime/base/step.ts";
import type { LogImage } from "../oracles/log-image.ts";

/** Messages that a member sends only after its promise for their ballot is durable. */
const PROMISING: ReadonlySet<string> = new Set(["promise", "accepted", "prepare", "accept", "heartbeat"]);

interface Heard {
  promised: number;
  end: number;
}

/** The promises and votes that one process has received from other members since it started. */
export class HeardDisks {
  readonly #heard = new Map<NodeId, Heard>();

  hear({ input }: Step): void {
    if (input.kind !== "received") return;
    const { from, message } = input;
    if (!PROMISING.has(message.kind) || !("ballot" in message)) return;
    const heard = this.#heard.get(from) ?? { promised: 0, end: 0 };
    heard.promised = Math.max(heard.promised, message.ballot);
    if (message.kind === "accepted") heard.end = Math.max(heard.end, ...message.slots.map((at) => at + 1));
    this.#heard.set(from, heard);
  }

  /** Whether the member has sent a promise or vote that this log does not hold. */
  contradicts(member: NodeId, { summary }: LogImage): boolean {
    const heard = this.#heard.get(member);
    return heard !== undefined && (heard.promised > summary.promised || heard.end > summary.end);
  }
}
