import type { Shape } from "../base/shape.ts";

/**
 * etcd lease IDs are signed 64-bit integers. kvd uses safe integers, which JavaScript and JSON represent exactly. An ID
 * that does not fit is kept as the lease's *wide* ID, and kvd derives its own ID from it.
 */
export interface LeaseIds {
  /** 0 means no lease. */
  readonly leaseId: number;
  /** The id that etcd clients see, in decimal. Absent if that is `leaseId`. */
  readonly wideLeaseId?: string;
}

/**
 * 2^53 divided by the golden ratio. Two IDs collide only if they differ by a multiple of it, which counters, timestamps
 * and bit patterns do not. A colliding lease would be rejected as a duplicate. Stored leases depend on this value.
 */
const MODULUS = 5_566_755_282_872_655n;
/**
 * kvd prints ids in decimal, and etcdctl reads hexadecimal. Read that way, an id above this one is over 250 times larger,
 * and names no lease. With 13 digits, it is still exact in Lua, awk and spreadsheets.
 */
export const ASSIGNED_LEASE_IDS_ABOVE = 1e12;
const SAFE_HIGH_HALF_LIMIT = 2 ** 21;

export function leaseIdsOf(etcdId: bigint): LeaseIds {
  if (etcdId >= 0n && etcdId <= Number.MAX_SAFE_INTEGER) return { leaseId: Number(etcdId) };
  return { leaseId: Number(BigInt.asUintN(64, etcdId) % MODULUS) + 1, wideLeaseId: `${etcdId}` };
}

export function etcdLeaseId(ids: {
  readonly leaseId: number;
  readonly wideLeaseId?: string | undefined;
}): bigint {
  return BigInt(ids.wideLeaseId ?? ids.leaseId);
}

/** The wide id of a lease or record as a property, if it has one. */
export function wideIdOf(
  holder: Pick<LeaseIds, "wideLeaseId"> | undefined,
): Pick<LeaseIds, "wideLeaseId"> | undefined {
  return holder?.wideLeaseId === undefined ? undefined : { wideLeaseId: holder.wideLeaseId };
}

/** Whether the text is a wide ID in the canonical form produced by `leaseIdsOf`. */
export function isWideLeaseId(text: string): boolean {
  return /^-?\d{1,19}$/.test(text) && leaseIdsOf(BigInt.asIntN(64, BigInt(text))).wideLeaseId === text;
}

/**
 * Parses a lease ID in decimal, or in etcdctl's hexadecimal format. All-digit input is decimal unless it is zero-padded
 * to 16 digits. Undefined for any other text.
 */
export function parseLeaseId(text: string): LeaseIds | undefined {
  const isNegative = text.startsWith("-");
  const digits = text.slice(isNegative ? 1 : 0);
  const isDecimal = /^\d{1,19}$/.test(digits) && !(text.length === 16 && digits.startsWith("0"));
  // A short word such as `-1`, `abc` or `1e3` is more likely a mistake than an id.
  if (isNegative && text.length < 16) return undefined;
  if (!isDecimal && !/^(0x[\da-f]{1,16}|[\da-f]{9,16})$/i.test(digits)) return undefined;
  const id = BigInt(isDecimal ? digits : digits.replace(/^(0x)?/i, "0x")) * (isNegative ? -1n : 1n);
  return id === BigInt.asIntN(64, id) ? leaseIdsOf(id) : undefined;
}

/** Formats a lease id as etcdctl does. */
export function showEtcdLeaseId(id: bigint): string {
  return id < 0n ? `-${(-id).toString(16).padStart(15, "0")}` : id.toString(16).padStart(16, "0");
}

/** Reconstructs a lease's IDs from the two 32-bit halves of the stored ID. */
export function joinLeaseId(high: number, low: number): LeaseIds {
  if (high < SAFE_HIGH_HALF_LIMIT) return { leaseId: high === 0 ? low : high * 2 ** 32 + low };
  return leaseIdsOf(BigInt.asIntN(64, (BigInt(high) << 32n) | BigInt(low)));
}

/** Records store the 8-byte etcd ID. */
export const LEASE_IDS: Shape<LeaseIds> = {
  write(writer, { leaseId, wideLeaseId }) {
    if (wideLeaseId === undefined) writer.safeInteger(leaseId);
    else writer.i64(BigInt(wideLeaseId));
  },
  read: (reader) => joinLeaseId(reader.u32(), reader.u32()),
};
