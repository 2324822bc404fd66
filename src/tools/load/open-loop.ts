import { Latencies, type Loop, type LoopResult } from "./loop.ts";

/** A request that is still unsent this long after the window counts as an error. */
const DRAIN_MS = 2000;

export interface OpenLoop extends Loop {
  /** Requests per second. */
  readonly rate: number;
  /** Resolves within about a millisecond. Takes the time until the next request is due. */
  readonly tick: (dueInMs: number) => Promise<void>;
}

/**
 * Sends requests on a fixed schedule. Every request that is due within the window gets a latency, counted
 * from its due time even if it was sent late, failed or was never sent: there is no coordinated omission.
 * `ops` counts the answers that arrive within the window. `signal` ends the window early, and nothing more is sent.
 */
export async function runOpenLoop(loop: OpenLoop, signal?: AbortSignal): Promise<LoopResult> {
  const { clock, request, latencies = new Latencies() } = loop;
  const originMs = clock.nowMs();
  const startMs = originMs + loop.warmUpMs;
  let endMs = startMs + loop.windowMs;
  let [sent, inFlight, ops, errors] = [0, 0, 0, 0];
  let firstError: unknown;
  const nextDueMs = (): number => originMs + (sent * 1000) / loop.rate;
  const fail = (dueMs: number): void => {
    if (dueMs < startMs) return;
    errors += 1;
    latencies.record(clock.nowMs() - dueMs);
  };
  const send = async (dueMs: number): Promise<void> => {
    sent += 1;
    inFlight += 1;
    try {
      await request();
      const nowMs = clock.nowMs();
      if (dueMs >= startMs) latencies.record(nowMs - dueMs);
      if (nowMs >= startMs && nowMs < endMs) ops += 1;
    } catch (error) {
      firstError ??= error;
      fail(dueMs);
    }
    inFlight -= 1;
  };
  const sendDue = (): Promise<void> => {
    const untilMs = Math.min(clock.nowMs(), endMs);
    while (inFlight < loop.outstanding && nextDueMs() < untilMs && !signal?.aborted) void send(nextDueMs());
    if (signal?.aborted) endMs = untilMs;
    return loop.tick(nextDueMs() - clock.nowMs());
  };
  while (clock.nowMs() < startMs) await sendDue();
  loop.onStart?.();
  while (clock.nowMs() < endMs) await sendDue();
  loop.onEnd?.();
  const isOwing = (): boolean => nextDueMs() < endMs && !signal?.aborted;
  while (isOwing() && clock.nowMs() < endMs + DRAIN_MS) await sendDue();
  while (inFlight > 0) await loop.tick(Number.POSITIVE_INFINITY);
  for (; isOwing(); sent++) fail(nextDueMs());
  const secs = (signal?.aborted ? Math.max(0, endMs - startMs) : loop.windowMs) / 1000;
  return { secs, ops, errors, ...latencies.percentiles(), firstError };
}
