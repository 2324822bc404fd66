import { randomBytes, randomInt } from "node:crypto";
import type { Random } from "../../core/base/seams.ts";

/** Unpredictable random numbers from the system. */
export class SystemRandom implements Random {
  below(limit: number): number {
    return randomInt(limit);
  }

  bytes(count: number): Uint8Array {
    return new Uint8Array(randomBytes(count));
  }
}
