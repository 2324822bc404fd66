import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { roleNameProblem } from "../../../../src/core/kv/access/access-change.ts";
import { DevCluster } from "../../../../src/tools/dev/cluster.ts";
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

const STRICT = ["--etcd-partial-auth", "off"];

t.test(
  "auth enable fails in an unencrypted cluster, unless it is for development or has it enabled",
  async (t) => {
    const { etcd, cluster, url } = await ownEtcdApi(t, { startArguments: STRICT });
    await t.rejects(etcd.call("Auth.AuthEnable", {}), {
      code: "FailedPrecondition",
      message: /would not protect the data.*kvadm cluster secure/,
    });
    const post = (path: string, body = {}, headers = {}) =>
      fetch(`${url}/v3/${path}`, { method: "POST", body: JSON.stringify(body), headers });
    const restartWith = async (startArguments: readonly string[]) => {
      await DevCluster.open({ dir: cluster.dir }).down();
      await DevCluster.up({ dir: cluster.dir, hasEtcdApi: true, startArguments });
    };
    const root = { name: "root", password: "secret" };
    await etcd.call("Auth.UserAdd", root);
    await etcd.call("Auth.UserGrantRole", { user: "root", role: "root" });
    await restartWith([]);
    t.equal((await post("auth/enable")).status, 200);
    await restartWith(STRICT);
    const { token } = (await (await post("auth/authenticate", root)).json()) as { token: string };
    t.equal((await post("auth/enable", {}, { authorization: token })).status, 200);

    const untilAdvised = async (isAdvised: boolean) => {
      while (/etcd\.open_member_list: on/.test((await cluster.kvadm("status")).stdout) !== isAdvised)
        await sleep(100);
    };
    t.notOk((await post("cluster/member/list")).ok);
    await t.resolves(untilAdvised(true), "the status explains a rejected member list");
    t.ok((await post("cluster/member/list", {}, { authorization: token })).ok);
    await t.resolves(untilAdvised(false), "but not to a client that then logs in");
  },
);

t.test("auth enable fails on an encrypted node that serves HTTP without authentication", async (t) => {
  const { etcd } = await ownEtcdApi(t, {
    isEncrypted: true,
    startArguments: [...STRICT, "--http-auth", "off"],
  });
  await t.rejects(etcd.call("Auth.AuthEnable", {}), { message: /because this node has http.auth: off/ });
});
