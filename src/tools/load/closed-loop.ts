import { setImmediate as nextPass } from "node:timers/promises";
import { pause } from "../../system/io/system-timers.ts";
import { Latencies, type Loop, type LoopResult } from "./loop.ts";

/**
 * Sends a new request for each answer, and counts the answers that arrive within the window. Latencies and errors also
 * cover the requests that outlast it, or a stall at its end would go unseen. A slow answer holds back the next request,
 * so the percentiles understate what independent callers would wait.
 * `signal` ends the window early.
 */
export async function runClosedLoop(loop: Loop, signal?: AbortSignal): Promise<LoopResult> {
  const { clock, request, latencies = new Latencies() } = loop;
  let phase: "warm-up" | "window" | "over" = "warm-up";
  let [ops, errors] = [0, 0];
  let firstError: unknown;
  const ask = async (lane: number): Promise<void> => {
    let sentMs = clock.nowMs();
    while (phase !== "over" && !signal?.aborted) {
      try {
        await request(lane);
        const nowMs = clock.nowMs();
        if (phase !== "warm-up") latencies.record(nowMs - sentMs);
        if (phase === "window") ops += 1;
        sentMs = nowMs;
      } catch (error) {
        firstError ??= error;
        if (phase !== "warm-up") errors += 1;
        // Requests that fail immediately must not starve the timers.
        await nextPass();
        sentMs = clock.nowMs();
      }
    }
  };
  const askers = Array.from({ length: loop.outstanding }, (_, lane) => ask(lane));
  if (loop.warmUpMs > 0) await pause(loop.warmUpMs);
  loop.onStart?.();
  const startMs = clock.nowMs();
  phase = "window";
  await pause(loop.windowMs, signal).catch(() => undefined);
  phase = "over";
  const secs = (clock.nowMs() - startMs) / 1000;
  loop.onEnd?.();
  await Promise.all(askers);
  return { secs, ops, errors, ...latencies.percentiles(), firstError };
}
