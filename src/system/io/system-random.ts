import { randomBytes, randomInt } from "node:crypto";
import type { Random } from "../../core/base/seams.ts";

/** Cryptographically secure random numbers. */
export class SystemRandom implements Random {
  below(limit: number): number {
    return randomInt(limit);
  }

  bytes(count: number): Uint8Array {
    return new Uint8Array(randomBytes(count));
  }
}
