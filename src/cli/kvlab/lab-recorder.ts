import { VERSION } from "../../base/version.ts";
import { SystemCrypto } from "../../io/system-crypto.ts";
import { type RecorderOptions, recorderOf } from "../../lab/report/recorder.ts";
import type { SimulationObserver } from "../../lab/simulation.ts";

/** The name of this program in the header of a trace. */
export const WRITER = `kvlab ${VERSION}`;

export function labRecorder(options: Pick<RecorderOptions, "seed" | "group" | "onLine">): SimulationObserver {
  return recorderOf({ writer: WRITER, crypto: new SystemCrypto(), ...options });
}
