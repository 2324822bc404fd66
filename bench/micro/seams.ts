import { randomBytes } from "node:crypto";
import type { Random } from "../../src/core/base/seams.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";

/** The real functions, as a node uses them. */
export const CRYPTO = new SystemCrypto();

/** A fixed sequence (the minimal standard generator): two runs of a benchmark do the same work. */
export function fixedRandom(seed: number): Random {
  let state = seed;
  const next = (): number => {
    state = (state * 48_271) % 2_147_483_647;
    return state;
  };
  return {
    below: (limit) => next() % limit,
    bytes: (count) => new Uint8Array(randomBytes(count)),
  };
}
