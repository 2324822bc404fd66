import { VERSION } from "../../core/base/version.ts";
import { type RecorderOptions, recorderOf } from "../../lab/report/recorder.ts";
import type { SimulationObserver } from "../../lab/simulation.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";

/** The program name recorded in trace headers. */
export const WRITER = `kvlab ${VERSION}`;

export function labRecorder(options: Pick<RecorderOptions, "seed" | "group" | "onLine">): SimulationObserver {
  return recorderOf({ writer: WRITER, crypto: new SystemCrypto(), ...options });
}
