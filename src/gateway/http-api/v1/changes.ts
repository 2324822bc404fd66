import type { KeyChange, WatchEvent } from "../../../client/replies.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { headOf, previousItem } from "../http/keys.ts";
import { COUNT, FLAG, ITEM, object, octets, orNull, TEXT } from "../http/schemas.ts";

/** When a change was made, and by whom. */
export const STAMP = {
  time: orNull({ ...TEXT, format: "date-time" }),
  author: orNull(object({ kind: { enum: ["principal", "anonymous", "expiry", "lease"] }, "id?": TEXT })),
};

const CHANGE_FIELDS = {
  kind: { enum: ["put", "delete"] },
  ...octets("key"),
  ...octets("value"),
  revision: COUNT,
  previous_revision: COUNT,
  ...STAMP,
  "effective_revision?": COUNT,
  "create_revision?": COUNT,
  "version?": COUNT,
  "cursor?": TEXT,
  "lease?": orNull(COUNT),
  "etcd_lease?": TEXT,
  "previous?": orNull(ITEM),
};

/** A key change in a history. */
export const CHANGE = object(CHANGE_FIELDS);
export const WATCHED_CHANGE = object({ ...CHANGE_FIELDS, ends_revision: FLAG });

export type ChangeEvent = Exclude<WatchEvent, { readonly kind: "progress" }>;

export function changeFields(change: KeyChange): Readonly<Record<string, unknown>> {
  const { kind, key, revision, previousRevision } = change;
  const told = { kind, ...jsonBytes("key", key) };
  const position = { revision, previous_revision: previousRevision, ...stampFields(change) };
  if (change.kind === "delete")
    return {
      ...told,
      ...position,
      ...(change.effective && { effective_revision: change.effective.revision }),
    };
  const { record } = change;
  return { ...told, ...jsonBytes("value", record.value), ...headOf(record), ...position };
}

export function stampFields({
  time,
  author,
}: Pick<KeyChange, "time" | "author">): Readonly<Record<string, unknown>> {
  return { time: time?.toISOString() ?? null, author: author ?? null };
}

/** Adds whether the change is the last of its revision, and the previous record if requested. */
export function watchedFields(change: ChangeEvent, withPrevious: boolean): Readonly<Record<string, unknown>> {
  const fields = { ...changeFields(change), ends_revision: change.endsRevision };
  return withPrevious ? { ...fields, previous: previousItem(change.key, change.previous) } : fields;
}
