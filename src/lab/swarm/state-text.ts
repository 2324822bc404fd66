import { toHex } from "../../base/bytes.ts";
import type { Member } from "../world/member.ts";

/** A state on disk as text. Equal states give equal texts. */
export function stateText(state: ReturnType<Member["disk"]["state"]>): string {
  const keys = state.keys.map(([key, record]) => [toHex(key), toHex(record.value), { ...record, value: 0 }]);
  const executed = [...state.executed].sort(([left], [right]) => left - right);
  const leases = [...state.leases].sort(([left], [right]) => left - right);
  const expiries = [...state.expiries].sort(([left], [right]) => (left < right ? -1 : 1));
  const principals = [...state.principals].sort(([left], [right]) => (left < right ? -1 : 1));
  const all = [state.watermark, state.meta, keys, leases, expiries, principals, executed];
  return JSON.stringify(all, (_, value: unknown) => canonical(value));
}

/** Bytes as text, and fields in one order, because rows that went through a snapshot were built anew. */
function canonical(value: unknown): unknown {
  if (value instanceof Uint8Array) return toHex(value);
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([left], [right]) => (left < right ? -1 : 1)));
}
