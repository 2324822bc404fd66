import t from "tap";
import { KVCLI } from "../../src/cli/kvcli.ts";
import { opensWhole } from "./encrypted-release.ts";

t.test("all that 0.3.0 stored opens whole", { timeout: 300_000 }, (t) =>
  opensWhole(t, {
    format: 19,
    beforeDelete: "2026-12-29T04:26:33Z",
    lastWrites: [1, 2],
    goneKeys: ["gone/a", "gone/b"],
    leaseId: "3860720848347120",
    nextBackup: { stdout: /before the upgrade/, stderr: /^[^\n]*nothing is removed now[^\n]*\n$/ },
    async checkMore(t, { withKey }) {
      t.match(await withKey("web")(KVCLI, "get app/item-3"), { status: 0, stdout: "third" });
      t.match(await withKey("web")(KVCLI, "put app/item-3 fourth"), { status: 5 });
    },
  }),
);
