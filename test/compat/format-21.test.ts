import t from "tap";
import { opensWhole } from "./encrypted-release.ts";

t.test("all that 0.5.0 stored opens whole", { timeout: 300_000 }, (t) =>
  opensWhole(t, {
    format: 21,
    lastWrites: [3, 4],
    savedWrites: [1, 2],
    beforeDelete: "2026-12-30T13:45:04Z",
    goneKeys: ["gone/b"],
    leaseId: "361492684044137",
    nextBackup: { stdout: /saved/, stderr: /^$/ },
    async checkMore(t, { client }) {
      const { items } = await client.range({ prefix: "shared/" });
      t.same(
        items.map(({ record }) => record.value.length > 1900),
        [true, true],
      );
    },
  }),
);
