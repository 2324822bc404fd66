import t from "tap";
import { roleNameProblem } from "../../../../src/core/kv/access/access-change.ts";
import { ownEtcdApi, sharedEtcdApi } from "../../../framework/etcd/shared-etcd-api.ts";

t.test("the role root leaves its users when it is deleted, but not when the delete fails", async (t) => {
  const { etcd } = await sharedEtcdApi(t);
  const roles = async () => (await etcd.call("Auth.UserGet", { name: "bob" })).roles;
  await etcd.call("Auth.UserAdd", { name: "bob", options: { noPassword: true } });
  await etcd.call("Auth.UserGrantRole", { user: "bob", role: "root" });
  await t.rejects(etcd.call("Auth.RoleDelete", { role: "root" }), /role name not found/);
  t.strictSame(await roles(), ["root"]);
  await etcd.call("Auth.RoleAdd", { name: "root" });
  const { perm } = await etcd.call("Auth.RoleGet", { role: "root" });
  const shown = perm.map(({ permType, key, rangeEnd }) => [permType, [...key], [...rangeEnd]]);
  t.strictSame(shown, [["READWRITE", [], [0]]], "it shows all keys, as in etcd 3.7");
  await etcd.call("Auth.RoleDelete", { role: "root" });
  t.strictSame(await roles(), []);
  await etcd.call("Auth.UserDelete", { name: "bob" });
});

t.test("a name that kvd cannot store is refused with the reason", async (t) => {
  const { etcd } = await sharedEtcdApi(t);
  for (const length of [300, 100_000])
    await t.rejects(etcd.call("Auth.RoleAdd", { name: "r".repeat(length) }), {
      code: "InvalidArgument",
      message: `kvd: ${roleNameProblem("r".repeat(length))}`,
    });
});

t.test("auth enable fails in an unencrypted cluster, whose other ports would stay open", async (t) => {
  const { etcd } = await sharedEtcdApi(t);
  await t.rejects(etcd.call("Auth.AuthEnable", {}), {
    code: "FailedPrecondition",
    message: /would not protect the data.*kvadm cluster secure/,
  });
});

t.test("auth enable fails on an encrypted node that serves HTTP without authentication", async (t) => {
  const { etcd } = await ownEtcdApi(t, { isEncrypted: true, startArguments: ["--http-auth", "off"] });
  await t.rejects(etcd.call("Auth.AuthEnable", {}), { message: /because this node has http.auth: off/ });
});
