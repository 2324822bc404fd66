import type { Compaction } from "../history/compaction.ts";
import { discardable, needsOf, oldestHold, warnOfOverride } from "../history/retention.ts";
import type { PeerDisks } from "../members/peer-disks.ts";
import type { GroupBase } from "../replica/context.ts";
import { encodedCommand } from "./encoded-command.ts";
import type { Admitted } from "./proposals.ts";

/** The interval between a leader's compaction checks. */
const LOOK_MS = 5000;

interface Context
  extends Pick<GroupBase, "clock" | "group" | "homeState" | "log" | "options" | "roster" | "state" | "time"> {
  readonly compaction: Compaction;
  readonly disks: Pick<PeerDisks, "etcdUrlOf">;
}

/** Enforces the policy in `retention.ts` on the leader, for both periodic and requested compactions. */
export class Compactor {
  readonly #context: Context;
  #lookedAtMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context) {
    this.#context = context;
  }

  /** The revision up to which the leader should compact now, if any. */
  due(): number | undefined {
    const { clock, state, time, compaction } = this.#context;
    if (clock.nowMs() - this.#lookedAtMs < LOOK_MS) return undefined;
    this.#lookedAtMs = clock.nowMs();
    // Record history migrated from etcd here, in case no further slot is applied.
    compaction.note({ timeMs: time.timeMs, revision: state.machine.revision });
    const revision = discardable({ kind: "timer" }, needsOf(this.#context));
    if (revision <= state.machine.compacted) return undefined;
    warnOfOverride(this.#context, revision, "the history has reached history.revisions");
    return revision;
  }

  /** The cluster time at which a quiet shard group must wake up to compact. */
  get dueMs(): number {
    const { state, compaction } = this.#context;
    const { compacted, ownedShards, sideLog } = state.machine;
    if (compacted >= ownedShards.pinned) return Number.POSITIVE_INFINITY;
    const wantedMs = sideLog.holds.deferred > compacted ? 0 : compaction.agedAtMs(compacted);
    const hold = oldestHold(this.#context);
    return hold?.revision === compacted ? Math.max(wantedMs, hold.endMs) : wantedMs;
  }

  /** Returns the command to propose. A client's compaction is capped to retain what live backups need. */
  limited(admitted: Admitted): Admitted {
    const { identity, operation, payload } = admitted.command;
    if (operation.kind === "reset-time")
      warnOfOverride(this.#context, Number.POSITIVE_INFINITY, "an admin has reset the time of changes");
    if (operation.kind !== "compact" || admitted.origin === undefined) return admitted;
    const { revision: asked, wanted = asked, force = false } = operation;
    // The operation itself preserves the changes that a shard move needs.
    const needs = { ...needsOf(this.#context), move: Number.POSITIVE_INFINITY };
    const revision = discardable({ kind: "request", revision: asked, isForced: force }, needs);
    warnOfOverride(this.#context, revision, "an admin has forced the compaction");
    if (revision === asked) return admitted;
    const lowered = encodedCommand(identity, { kind: "compact", revision, wanted });
    return { ...admitted, ...lowered, sentPayload: payload };
  }
}
