import t from "tap";
import { KVCLI } from "../../src/cli/kvcli.ts";
import { CLUSTER_0_13 } from "../../src/core/base/cluster-version.ts";
import { opensWhole } from "./encrypted-release.ts";

t.test("all that 0.13.0 stored opens whole", { timeout: 300_000 }, (t) =>
  opensWhole(t, {
    format: 26,
    clusterVersion: CLUSTER_0_13,
    changedKey: "pages/changed",
    lastWrites: [13, 14],
    savedWrites: [11, 12],
    beforeDelete: "2027-01-08T19:46:44Z",
    goneKeys: ["gone/g"],
    earlierValues: { "new/number": "10" },
    leaseId: "1000000000001",
    backupSpans: 2,
    nextBackup: { stdout: /saved/, stderr: /^$/ },
    async checkMore(t, { client, withKey }) {
      t.match(await client.lockHolder("new/lock"), { holder: { token: 75 }, waiters: 1 });
      const { stdout } = await withKey("admin")(KVCLI, "export --prefix new/overwritten --rev 71");
      t.match(stdout, /"ttl_ms":\d+/, "the history has the TTL that was overwritten");
    },
  }),
);
