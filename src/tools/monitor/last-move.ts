import { isExplainedByCost } from "../../core/paxos/leader/best-leader.ts";
import type { MoveStatus } from "../../core/wire/status-messages.ts";
import { showDuration } from "../../system/text/duration.ts";

const CAUSES = {
  disk: "a slow disk",
  processor: "a CPU shortage",
  loss: "packet loss",
  distance: "distance",
  bandwidth: "a low-bandwidth link",
};

/** The `kvadm status` line that explains the last leader change. */
export function moveText(move: MoveStatus): string {
  const { from, to, reason, cause, fromMs, toMs, ageMs } = move;
  const speed = `a write took ${fromMs.toFixed(1)} ms (${CAUSES[cause]}), and would take ${toMs.toFixed(1)} ms under ${to}`;
  const why = {
    unfit: `the disk of ${from} was full or stalled`,
    preferred: `${to} is a preferred leader${isExplainedByCost(move) ? `; ${speed}` : ""}`,
    speed: move.isRevert
      ? `the previous transfer had raised request latency from ${toMs.toFixed(1)} ms to ${fromMs.toFixed(1)} ms`
      : speed,
    named: `an operator chose ${to}`,
    failover: "an operator requested a leader change",
  }[reason];
  const stepMs = [86_400_000, 3_600_000, 60_000].find((ms) => ageMs >= 2 * ms) ?? 1_000;
  return `leadership was transferred from ${from} to ${to} ${showDuration(Math.max(1, Math.round(ageMs / stepMs)) * stepMs)} ago, because ${why}`;
}

/** The same transfer for `-o json`. Latencies are included only if they explain it. */
export function jsonMove(move: MoveStatus) {
  const { from, to, reason, cause, fromMs, toMs, ageMs } = move;
  return {
    from,
    to,
    reason,
    age_ms: Math.round(ageMs),
    ...(isExplainedByCost(move) && { cause, write_ms: fromMs, expected_ms: toMs }),
    ...(move.isRevert && { reverted: true }),
  };
}
