import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { opensWhole } from "./encrypted-release.ts";

t.test("all that 0.9.0 stored opens whole", { timeout: 300_000 }, (t) =>
  opensWhole(t, {
    format: 24,
    changedKey: "pages/changed",
    lastWrites: [9, 10],
    savedWrites: [7, 8],
    beforeDelete: "2027-01-02T17:44:38Z",
    goneKeys: ["gone/e"],
    leaseId: "361492684044137",
    backupSpans: 2,
    nextBackup: { stdout: /saved/, stderr: /^$/ },
    async checkMore(t, { withKey }) {
      t.match(await withKey("former")(KVADM, "key ls"), { stdout: /^$/, stderr: /revoked/ });
    },
  }),
);
