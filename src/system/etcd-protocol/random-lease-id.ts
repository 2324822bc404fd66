import { randomInt } from "node:crypto";

/**
 * kvd normally assigns IDs from 1, but CoreDNS uses an ID's low 32 bits as an upper bound for a TTL, so they must be
 * large. The id has 14 digits at most, since Lua's JSON rounds a longer number.
 */
export function randomLeaseId(): number {
  return randomInt(1, 2 ** 14) * 2 ** 32 + randomInt(2 ** 24, 2 ** 31);
}
