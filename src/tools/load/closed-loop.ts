import { setImmediate as nextPass } from "node:timers/promises";
import { pause } from "../../system/io/system-timers.ts";
import { Latencies, type Loop, type LoopResult } from "./loop.ts";

/**
 * Sends a new request after each response, and counts responses within the window. Latencies and errors include
 * requests that finish later, so that a final stall is not missed. Slow responses delay later requests, so the
 * percentiles are subject to coordinated omission. `signal` ends the window early.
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
