import type { NodeId, Slot } from "../../../core/base/ids.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Space } from "../space/space.ts";

/** The grace period after a member's last request, in which it can restart or fetch the subsequent log. */
const PIN_MS = 60_000;
/** A member that is idle for this long is no longer considered to be fetching. */
const FETCHING_MS = 10_000;
/** A member catching up from the log requests its next page well within this time. */
export const LOG_PIN_MS = 2_000;

interface Context extends Pick<GroupBase, "consensus" | "group" | "roster" | "state"> {
  readonly space: Space;
}

/** A member's claim on the snapshot and the log. */
interface Pin {
  /** The first log slot to retain. */
  readonly from: Slot;
  /** When the pin expires unless the member renews it. */
  readonly untilMs: number;
  /** The deadline for requesting chunks of the offered snapshot, or 0 if none was offered. */
  readonly fetchingUntilMs: number;
}

/** Tracks the snapshot and log entries retained for members that are catching up. */
export class Pins {
  readonly #context: Context;
  readonly #pins = new Map<NodeId, Pin>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Records that the member is waiting for a snapshot that reaches at least `watermark`. */
  onPromised(member: NodeId, watermark: Slot, nowMs: number): void {
    this.#pins.set(member, { from: watermark, untilMs: nowMs + PIN_MS, fetchingUntilMs: 0 });
  }

  /** Records that the member was offered the snapshot at `watermark`, or requested one of its chunks. */
  onServed(member: NodeId, watermark: Slot, nowMs: number): void {
    this.#pins.set(member, {
      from: watermark,
      untilMs: nowMs + PIN_MS,
      fetchingUntilMs: nowMs + FETCHING_MS,
    });
  }

  /**
   * Retains the log for a member that is reading it. Under heavy writes the tail covers only seconds, so the member would
   * otherwise need repeated snapshots. If it keeps falling behind, the pin is dropped once a snapshot is cheaper.
   */
  onLogFetch(from: NodeId, wanted: Slot, nowMs: number): void {
    const { consensus, space, group } = this.#context;
    // Two members missing the same damaged slot would retry forever, each pinning the other's log.
    if (wanted < consensus.view.firstKept || consensus.view.damaged > 0) return;
    const { untilMs = 0, fetchingUntilMs = 0 } = this.#pins.get(from) ?? {};
    const readingUntilMs = space.callsFor("bound-log", group) ? 0 : nowMs + LOG_PIN_MS;
    this.#pins.set(from, { from: wanted, untilMs: Math.max(untilMs, readingUntilMs), fetchingUntilMs });
  }

  /** The member no longer needs a snapshot, and has all slots below `reached`. Returns whether the log is still kept for it. */
  onReached(member: NodeId, reached: Slot): boolean {
    const pin = this.#pins.get(member);
    if (pin === undefined || reached >= this.#context.state.durable) this.#pins.delete(member);
    else this.#pins.set(member, { from: reached, untilMs: pin.untilMs, fetchingUntilMs: 0 });
    return this.#pins.has(member);
  }

  /** Whether a member is fetching the snapshot, which must not be replaced meanwhile. */
  isFetched(nowMs: number): boolean {
    for (const { fetchingUntilMs } of this.#pins.values()) if (nowMs < fetchingUntilMs) return true;
    return false;
  }

  /** The first slot retained for members that are fetching a snapshot or the log, if any. */
  neededFrom(nowMs: number): Slot | undefined {
    let lowest: Slot | undefined;
    for (const [node, { from, untilMs }] of this.#pins) {
      if (nowMs >= untilMs || !this.#context.roster.members.some(({ id }) => id === node))
        this.#pins.delete(node);
      else if (lowest === undefined || from < lowest) lowest = from;
    }
    return lowest;
  }
}
