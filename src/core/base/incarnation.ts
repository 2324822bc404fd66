import { concatBytes, equalBytes } from "./bytes.ts";
import type { Random } from "./seams.ts";

// An incarnation identifies one data directory. It has 7 random bytes, the creation time in 6, and a tag for its origin
// in 3. In a directory from before 0.9.0, all 16 are random.

/** Whether a directory was created empty or from a snapshot. */
type Origin = "init" | "restore";

const TIME_AT = 7;
const TAG_AT = 13;
const TAGS = { init: Uint8Array.of(0x69, 0x6e, 0x69), restore: Uint8Array.of(0x72, 0x65, 0x73) };

export function newIncarnation(origin: Origin, wallMs: number, random: Pick<Random, "bytes">): Uint8Array {
  const time = Uint8Array.from([5, 4, 3, 2, 1, 0], (place) => (wallMs / 256 ** place) % 256);
  return concatBytes([random.bytes(TIME_AT), time, TAGS[origin]]);
}

export function hasOrigin(incarnation: Uint8Array | undefined, origin: Origin): boolean {
  return incarnation !== undefined && equalBytes(incarnation.subarray(TAG_AT), TAGS[origin]);
}

/** The creation time in Unix milliseconds, or 0 if unknown. */
export function createdMsOf(incarnation: Uint8Array): number {
  if (!hasOrigin(incarnation, "init") && !hasOrigin(incarnation, "restore")) return 0;
  return incarnation.subarray(TIME_AT, TAG_AT).reduce((ms, byte) => ms * 256 + byte, 0);
}
