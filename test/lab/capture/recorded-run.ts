import { simulate } from "../../../src/lab/simulation.ts";
import type { Capture } from "../../../src/node/recorder/capture.ts";
import { Recorder } from "../../../src/node/recorder/recorder.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

/** Runs a seed with a recorder in every process. Requests are timed by the world's clock, so without error. */
export async function recordedRun(seed: number, faultsForMs: number): Promise<Capture> {
  const crypto = new SystemCrypto();
  const recorders: Recorder[] = [];
  await simulate({
    seed,
    faultsForMs,
    crypto,
    settle: settledPromises,
    observer: {
      onStep: () => undefined,
      onEvent: () => undefined,
      openRecorder: (identity, nowMs) => {
        const deps = { identity, writer: "test", crypto, clock: { nowMs, wallMs: nowMs } };
        recorders.push(new Recorder({ bytes: 2 ** 26, keys: "plain", checkpointSteps: 100 }, deps));
        return recorders.at(-1)!;
      },
    },
  });
  const captures = recorders.map((recorder) => recorder.capture());
  return { ...captures[0]!, parts: captures.map(({ parts }) => ({ ...parts[0]!, errorMs: 0 })) };
}
