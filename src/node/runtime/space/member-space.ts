import type { GroupId, NodeId } from "../../../core/base/ids.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { SpaceReport } from "../../../core/wire/members/received.ts";
import type { Space } from "./space.ts";

/** A quiescent root group has a heartbeat each second. */
const REPORT_AGE_MS_MAX = 2_500;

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
  readonly space: Pick<Space, "reportFor">;
}

/** The disk space of a group's members, as they report it to the leader with each heartbeat acknowledgment. */
export class MemberSpace {
  readonly #context: Context;
  readonly #group: GroupId;
  readonly #heard = new Map<NodeId, { readonly report: SpaceReport; readonly atMs: number }>();

  constructor(context: Context, group: GroupId) {
    this.#context = context;
    this.#group = group;
  }

  onReport(from: NodeId, report = UNLIMITED): void {
    this.#heard.set(from, { report, atMs: this.#context.clock.nowMs() });
  }

  /** Undefined if the member has not answered lately. */
  of(node: NodeId): SpaceReport | undefined {
    const { self, space, clock } = this.#context;
    if (node === self) return space.reportFor(this.#group) ?? UNLIMITED;
    const heard = this.#heard.get(node);
    return heard !== undefined && clock.nowMs() - heard.atMs <= REPORT_AGE_MS_MAX ? heard.report : undefined;
  }
}
