import t from "tap";
import { opensWhole } from "./encrypted-release.ts";

t.test("all that 0.4.0 stored opens whole", { timeout: 300_000 }, (t) =>
  opensWhole(t, {
    format: 20,
    beforeDelete: "2026-12-29T22:19:58Z",
    lastWrites: [1, 2],
    goneKeys: ["gone/a", "gone/b"],
    leaseId: "361492684044137",
    nextBackup: { stdout: /may lack TTLs under a sharded prefix/, stderr: /^$/ },
    async checkMore(t, { client }) {
      const { items } = await client.range({ prefix: "long/" });
      t.same(
        items.map(({ key }) => key.length),
        [1805],
      );
      t.equal((await client.get("/registry/leased")).record?.wideLeaseId, "7587848943239472901");
      const web = (await client.principals()).principals.find(({ id }) => id === "web");
      t.match(web, { roles: ["reader"], passwordTag: /./ }, "etcd's user has its role and a password");
    },
  }),
);
