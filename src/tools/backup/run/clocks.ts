import type { Clock } from "../../../core/base/seams.ts";

/** Clocks that are further apart than this cannot both be right. */
export const CLOCK_ERROR_MS = 60_000;

/** The leader's time, because its clock stamps the changes; but the members' median if that says it is wrong. */
export function believedMs(leaderMs: number, membersMs: readonly number[]): number {
  const medianMs = membersMs.toSorted((left, right) => left - right)[(membersMs.length - 1) >> 1] ?? leaderMs;
  return Math.floor(Math.abs(leaderMs - medianMs) > CLOCK_ERROR_MS ? medianMs : leaderMs);
}

/**
 * Corrects the times of the changes that a round copies, beginning now, at `begunMs`. After a leader whose clock was
 * ahead they lie in the future, and a restore of any earlier moment would leave them out.
 */
export function timeCorrection(begunMs: number, clock: Clock): (timeMs: number) => number {
  const startMs = clock.nowMs();
  const latestMs = begunMs + CLOCK_ERROR_MS;
  return (timeMs) => (timeMs > latestMs && timeMs > latestMs + clock.nowMs() - startMs ? begunMs : timeMs);
}
