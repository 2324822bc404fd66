import type { KeyChange, WatchEvent } from "../../client/replies.ts";
import type { KeyRecord } from "../../kv/key-record.ts";
import { headOf, itemOf } from "../http/keys.ts";
import { octetsField } from "../http/octets.ts";
import { COUNT, object, octets, orNull, TEXT } from "../http/schemas.ts";

/** A change of a key, as history and watch report it. */
export const CHANGE = object({
  kind: { enum: ["put", "delete"] },
  ...octets("key"),
  ...octets("value"),
  revision: COUNT,
  previous_revision: COUNT,
  time: orNull({ ...TEXT, format: "date-time" }),
  author: orNull(object({ kind: { enum: ["principal", "anonymous", "expiry", "lease"] }, "id?": TEXT })),
  "create_revision?": COUNT,
  "version?": COUNT,
  "cursor?": TEXT,
  "lease?": orNull(COUNT),
});

export type Change = Exclude<WatchEvent, { readonly kind: "progress" }>;

export function changeFields(change: KeyChange): Readonly<Record<string, unknown>> {
  const { kind, key, revision, previousRevision, time, author = null } = change;
  const told = { kind, ...octetsField("key", key) };
  const place = { revision, previous_revision: previousRevision, time: time?.toISOString() ?? null, author };
  if (change.kind === "delete") return { ...told, ...place };
  const { record } = change;
  return { ...told, ...octetsField("value", record.value), ...headOf(record), ...place };
}

/** Adds the record that was there before, if it was asked for. */
export function watchedFields(change: Change, withPrevious: boolean): Readonly<Record<string, unknown>> {
  if (!withPrevious) return changeFields(change);
  return { ...changeFields(change), previous: previousOf(change.key, change.previous) };
}

function previousOf(key: Uint8Array, record: KeyRecord | undefined): unknown {
  return record === undefined ? null : itemOf(key, record);
}
