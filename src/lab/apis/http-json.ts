// Reads the JSON of the HTTP API back into the library's types, which the oracles know.

import type { WatchEvent } from "../../client/replies.ts";
import type { Author } from "../../core/kv/history/authors.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { textBytes } from "../../core/kv/key-text.ts";

export interface JsonItem {
  readonly key: string;
  readonly value?: string;
  readonly value_b64?: string;
  readonly revision: number;
  readonly create_revision: number;
  readonly version: number;
  readonly lease: number | null;
}

export interface JsonChange extends JsonItem {
  readonly kind: "put" | "delete";
  readonly previous_revision: number;
  readonly previous: JsonItem | null;
  readonly time: string | null;
  readonly author: Author | null;
}

export function recordOf(item: JsonItem): KeyRecord {
  const { value = "", value_b64: base64 } = item;
  return {
    value: new Uint8Array(base64 === undefined ? Buffer.from(value) : Buffer.from(base64, "base64")),
    modRevision: item.revision,
    createRevision: item.create_revision,
    version: item.version,
    leaseId: item.lease ?? 0,
  };
}

export function eventOf(change: JsonChange, endsRevision: boolean): WatchEvent {
  const common = {
    key: textBytes(change.key),
    revision: change.revision,
    previousRevision: change.previous_revision,
    previous: change.previous === null ? undefined : recordOf(change.previous),
    time: change.time === null ? undefined : new Date(change.time),
    author: change.author ?? undefined,
    endsRevision,
  };
  return change.kind === "put"
    ? { ...common, kind: "put", record: recordOf(change) }
    : { ...common, kind: "delete" };
}
