import type { KeyRecord } from "../../kv/key-record.ts";
import { bytesField, countField, malformed, positiveField } from "../fields.ts";
import type { kvd } from "../schema.generated.js";

/** Reads an optional record inside a reply. */
export function recordField(body: kvd.Record.$Properties | null | undefined): KeyRecord | undefined {
  return body === null || body === undefined ? undefined : presentRecord(body);
}

export function presentRecord(body: kvd.Record.$Properties): KeyRecord {
  const createRevision = positiveField(body.createRevision ?? 0, "create revision");
  const modRevision = positiveField(body.modRevision ?? 0, "mod revision");
  if (modRevision < createRevision)
    malformed(`a record was changed at ${modRevision}, before it was created at ${createRevision}`);
  return {
    value: bytesField(body.value),
    createRevision,
    modRevision,
    version: positiveField(body.version ?? 0, "version"),
    leaseId: countField(body.leaseId ?? 0, "lease id"),
  };
}
