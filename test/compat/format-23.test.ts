import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { opensWhole } from "./encrypted-release.ts";

t.test("all that 0.8.0 stored opens whole", { timeout: 300_000 }, (t) =>
  opensWhole(t, {
    format: 23,
    changedKey: "pages/changed",
    lastWrites: [7, 8],
    savedWrites: [5, 6],
    beforeDelete: "2027-01-01T19:52:01Z",
    goneKeys: ["gone/d"],
    leaseId: "361492684044137",
    backupSpans: 2,
    nextBackup: { stdout: /saved/, stderr: /^$/ },
    async checkMore(t, { withKey }) {
      const admin = withKey("admin");
      t.match((await admin(KVADM, "config show")).stdout, /leaders +n2, ?n3/);
      t.match((await admin(KVADM, "config show")).stdout, /speed-moves +off/);
      t.match((await admin(KVADM, "backup status")).stdout, /sample/);
    },
  }),
);
