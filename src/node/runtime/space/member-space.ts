import type { GroupId, NodeId, Slot } from "../../../core/base/ids.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { SpaceReport } from "../../../core/wire/members/received.ts";
import type { Space } from "./space.ts";

/** A quiescent root group has a heartbeat each second. */
const REPORT_AGE_MS_MAX = 2_500;
/** The time that members get to answer a new leader, or one that has woken up. */
const GATHERING_MS = 1_000;

/** For a member whose release reports nothing, or that has not looked at its disk yet. */
const UNLIMITED: SpaceReport = {
  freeBytes: Number.POSITIVE_INFINITY,
  unusedBytes: Number.POSITIVE_INFINITY,
  reserveBytes: 0,
  flushed: Number.POSITIVE_INFINITY,
};

interface Context {
  readonly self: NodeId;
  readonly clock: Pick<Clock, "nowMs">;
  readonly space: Pick<Space, "reportFor" | "admitted">;
}

/** The leader's `Space.admitted.appliedBytes` when it had applied the slots below `applied`. */
interface Mark {
  readonly applied: Slot;
  readonly bytes: number;
}

interface Heard {
  readonly report: SpaceReport;
  readonly atMs: number;
  readonly includedBytes: number;
  /** What a report includes once the member has caught up with it. */
  readonly next: Mark;
}

/** The disk space of a group's members, as they report it to the leader with each heartbeat acknowledgment. */
export class MemberSpace {
  readonly #context: Context;
  readonly #group: GroupId;
  readonly #heard = new Map<NodeId, Heard>();
  #gatheredMs = Number.NEGATIVE_INFINITY;
  #lastMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context, group: GroupId) {
    this.#context = context;
    this.#group = group;
  }

  /** Whether a member that has not reported may still do so. */
  get isGathering(): boolean {
    return this.#context.clock.nowMs() < this.#gatheredMs;
  }

  onReport(from: NodeId, slots: { learned: Slot; applied: Slot }, report = UNLIMITED): void {
    const { space, clock } = this.#context;
    const atMs = clock.nowMs();
    if (atMs - this.#lastMs > REPORT_AGE_MS_MAX) this.#gatheredMs = atMs + GATHERING_MS;
    this.#lastMs = atMs;
    const now = { applied: slots.applied, bytes: space.admitted.appliedBytes };
    const before = this.of(from) && this.#heard.get(from);
    const reached = [now, before?.next].find((mark) => mark !== undefined && slots.learned >= mark.applied);
    const includedBytes = reached?.bytes ?? before?.includedBytes ?? now.bytes;
    const next = reached === undefined ? (before?.next ?? now) : now;
    this.#heard.set(from, { report, atMs, includedBytes, next });
  }

  /** The part of `Space.admitted.totalBytes` that the member's report includes. */
  includedBytes(node: NodeId): number {
    return this.#heard.get(node)?.includedBytes ?? this.#context.space.admitted.appliedBytes;
  }

  /** Undefined if the member has not answered lately. */
  of(node: NodeId): SpaceReport | undefined {
    const { self, space, clock } = this.#context;
    if (node === self) return space.reportFor(this.#group) ?? UNLIMITED;
    const heard = this.#heard.get(node);
    return heard !== undefined && clock.nowMs() - heard.atMs <= REPORT_AGE_MS_MAX ? heard.report : undefined;
  }
}
