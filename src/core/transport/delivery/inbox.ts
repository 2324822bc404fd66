import type { FragmentPosition } from "../packets/frame.ts";
import { FRAGMENTED_IDS_AHEAD_MAX, Reassembler } from "./fragment.ts";
import type { Budget } from "./memory-budget.ts";
import { WHOLE_IDS_AHEAD_MAX } from "./outbox.ts";
import { SlidingWindow } from "./sliding-window.ts";

/**
 * Deduplicates a link's messages in constant memory, and reassembles fragments. A sender keeps its unfinished ids
 * within these windows.
 */
export class Inbox {
  readonly #whole = new SlidingWindow(WHOLE_IDS_AHEAD_MAX);
  readonly #fragmented = new SlidingWindow(FRAGMENTED_IDS_AHEAD_MAX);
  readonly #reassembler: Reassembler;
  readonly #onRefused: (reason: string) => void;

  constructor(messageBytesMax: number, memory: Budget, onRefused: (reason: string) => void) {
    this.#reassembler = new Reassembler(messageBytesMax, memory);
    this.#onRefused = onRefused;
  }

  /** Whether to deliver an unfragmented message. Returns true once per ID. */
  isNewWhole(id: number): boolean {
    if (this.#whole.isSeen(id)) return false;
    this.#whole.add(id);
    return true;
  }

  /** Returns the message when this fragment completes it. */
  onFragment(place: FragmentPosition, body: Uint8Array): Uint8Array | undefined {
    if (this.#fragmented.isSeen(place.id)) return undefined;
    const result = this.#reassembler.add(place, body);
    if (result.kind === "refused") {
      this.#onRefused(result.reason);
      // The fragment is acknowledged and will not be resent, so the others would be kept forever.
      this.onAbandon(place.id);
    }
    if (result.kind !== "complete") return undefined;
    this.#fragmented.add(place.id);
    return result.message;
  }

  onAbandon(id: number): void {
    this.#reassembler.drop(id);
    if (!this.#fragmented.isSeen(id)) this.#fragmented.add(id);
  }

  /** Returns this link's memory to the shared budget. */
  end(): void {
    this.#reassembler.dropAll();
  }
}
