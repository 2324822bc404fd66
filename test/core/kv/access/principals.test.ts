import t from "tap";
import type { Principal } from "../../../../src/core/kv/access/principal.ts";
import { Principals } from "../../../../src/core/kv/access/principals.ts";

const ADA: Principal = {
  role: "admin",
  prefix: new Uint8Array(0),
  verifier: new Uint8Array(32),
  former: undefined,
};

t.test("only changed principals produce rows, once each and with their final state", async (t) => {
  const principals = new Principals([{ id: "ada", principal: ADA }]);
  t.same(principals.takeRows(), [], "recovered rows are not changes");
  principals.set("zoe", ADA);
  principals.set("zoe", undefined);
  principals.set("ada", { ...ADA, role: "read-only" });
  t.same(principals.takeRows(), [
    { table: "principals", id: "zoe", principal: undefined },
    { table: "principals", id: "ada", principal: { ...ADA, role: "read-only" } },
  ]);
  t.same(principals.takeRows(), []);
  t.equal(principals.meta.principalCount, 1);
});
