import { ascending, type StateRows } from "../oracles/state-rows.ts";

/** Serializes an on-disk state canonically, so that equal states produce equal strings. */
export function stateText(state: StateRows): string {
  const keys = state.keys.map(([key, record]) => [
    key.toHex(),
    record.value.toHex(),
    { ...record, value: 0 },
  ]);
  const tables = [state.leases, state.expiries, state.principals, state.executed, state.audit];
  const all = [state.watermark, state.meta, keys, ...tables.map(ascending<string | number, unknown>)];
  return JSON.stringify(all, (_, value: unknown) => canonical(value));
}

/** Normalize bytes and field order, because rows restored from a snapshot are new objects. */
function canonical(value: unknown): unknown {
  if (value instanceof Uint8Array) return value.toHex();
  if (typeof value === "bigint") return value.toString(16);
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([left], [right]) => (left < right ? -1 : 1)));
}
