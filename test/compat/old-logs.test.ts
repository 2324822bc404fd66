// A member may still have to apply a log from before a rule, and another member may have applied and answered it already.

import { createHash } from "node:crypto";
import t from "tap";
import { batchesOf, OLD_LOGS, type OldLog } from "../framework/fixtures/old-logs.ts";
import { storedDigests } from "./stored-forms.ts";

for (const [rule, log] of Object.entries<OldLog>(OLD_LOGS))
  t.test(`a log from before the rule ${rule} yields the rows that 0.13.0 stores`, async (t) => {
    const digests = storedDigests(batchesOf(log), log).join("\n");
    t.equal(createHash("sha256").update(digests).digest("hex").slice(0, 12), log.digest, digests);
  });
