import t from "tap";
import { opensWhole } from "./encrypted-release.ts";

t.test("all that 0.6.0 stored opens whole", { timeout: 300_000 }, (t) =>
  opensWhole(t, {
    format: 22,
    changedKey: "pages/changed",
    lastWrites: [5, 6],
    savedWrites: [3, 4],
    beforeDelete: "2026-12-31T17:32:17Z",
    goneKeys: ["gone/c"],
    leaseId: "361492684044137",
    backupSpans: 2,
    nextBackup: { stdout: /saved/, stderr: /^$/ },
    async checkMore(t, { client }) {
      for (const key of ["pages/1", "pages/2", "pages/3"])
        t.equal((await client.get(key)).record?.value.length, 4096, key);
    },
  }),
);
