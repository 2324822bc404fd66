import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { CLUSTER_0_12 } from "../../src/core/base/cluster-version.ts";
import { opensWhole } from "./encrypted-release.ts";

t.test("all that 0.12.0 stored opens whole", { timeout: 300_000 }, (t) =>
  opensWhole(t, {
    format: 25,
    clusterVersion: CLUSTER_0_12,
    changedKey: "pages/changed",
    lastWrites: [11, 12],
    savedWrites: [9, 10],
    beforeDelete: "2027-01-05T11:54:49Z",
    goneKeys: ["gone/f"],
    leaseId: "361492684044137",
    backupSpans: 2,
    nextBackup: { stdout: /saved/, stderr: /^$/ },
    async checkMore(t, { withKey }) {
      t.match(await withKey("former")(KVADM, "key ls"), { stdout: /^$/, stderr: /revoked/ });
    },
  }),
);
