import type { Failure } from "../../base/errors.ts";
import { AUDIT_ENTRIES_MAX, AUDIT_ENTRIES_MIN } from "../../base/limits.ts";
import { decodeShape } from "../../base/shape.ts";
import { field } from "../arguments/fields.ts";
import { badRequest } from "../arguments/invalid-reasons.ts";
import { AUDIT_NOTES } from "../audit/entry.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

// These operations change only the audit trail, so they do not increment the revision.

/** Records an event that happened outside the root group's log. Only a node may send it. */
export const auditNote = operation({
  kind: "audit-note",
  type: 21,
  admission: "exempt",
  fields: { notes: field("bytes", 1, "notes") },
  result: {},
  access: () => "admin",
  valueCost: READS_NO_VALUE,
  apply(operation, { audit, wallMs, revision }) {
    const notes = decodeShape(AUDIT_NOTES, operation.notes);
    if (typeof notes === "string")
      return { kind: "failure", failure: badRequest(`the notes are malformed: ${notes}`) };
    for (const note of notes) {
      const dated = { ...note, wallMs: note.wallMs || wallMs };
      if (!audit.isRepeat(dated)) audit.add(dated);
    }
    return { kind: "result", result: { kind: "audit-note", revision } };
  },
});

/** Sets the audit trail's retention limit. */
export const limitAudit = operation({
  kind: "limit-audit",
  type: 22,
  admission: "exempt",
  fields: { entries: field("count", 1, "entries", invalidLimitReason) },
  result: {},
  access: () => "admin",
  acts: ({ entries }) => [{ what: "setting", detail: `set audit to ${entries} entries` }],
  valueCost: READS_NO_VALUE,
  apply({ entries }, { audit, revision }) {
    audit.setLimit(entries);
    return { kind: "result", result: { kind: "limit-audit", revision } };
  },
});

function invalidLimitReason(entries: number): Failure | undefined {
  if (entries >= AUDIT_ENTRIES_MIN && entries <= AUDIT_ENTRIES_MAX) return undefined;
  return badRequest(
    `the audit trail keeps ${AUDIT_ENTRIES_MIN} to ${AUDIT_ENTRIES_MAX} entries, not ${entries}`,
  );
}
