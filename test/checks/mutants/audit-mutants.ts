import { AuditTrail } from "../../../src/core/kv/audit/trail.ts";
import { override } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

const TRAIL = { invariants: [], detectors: [testFile("core/kv/audit/trail")] };

/** The promises of the audit trail. */
export const AUDIT_MUTANTS: readonly Mutant[] = [
  {
    name: "audit-keeps-dropped-rows",
    breaks: "an entry that the limit has pushed out stays on disk, and returns after a restart",
    ...TRAIL,
    apply() {
      override(
        AuditTrail.prototype,
        "takeRows",
        (takeRows) => (version) => takeRows(version).filter(({ body }) => body !== undefined),
      );
    },
  },
  {
    name: "audit-forgets-source",
    breaks: "an entry does not name the address from which its request came",
    invariants: [],
    detectors: [testFile("node/runtime/replica/audit-notes")],
    apply() {
      override(AuditTrail.prototype, "add", (add) => (note) => add({ ...note, source: "" }));
    },
  },
];
