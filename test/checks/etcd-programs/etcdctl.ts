import assert from "node:assert/strict";
import { AUTHORITY, CERTIFICATE, ETCD_LISTENERS, KvdCluster, TOKEN } from "./kvd-cluster.ts";
import { eventually, type Site } from "./site.ts";

const ANONYMOUS = `etcdctl --endpoints=${ETCD_LISTENERS.join(",")} --cacert=${AUTHORITY} --dial-timeout=60s --command-timeout=60s`;
const ETCDCTL = `${ANONYMOUS} --cert=${CERTIFICATE} --key=${CERTIFICATE}`;

/** Each command, with what it prints. */
const SCRIPT: readonly (readonly [string, RegExp])[] = [
  ["put a/1 one", /^OK\n$/],
  ["put a/2 two", /^OK\n$/],
  ["put a/1 uno --prev-kv", /^OK\na\/1\none\n$/],
  ["get a/ --prefix --order=DESCEND", /^a\/2\ntwo\na\/1\nuno\n$/],
  ["get a/1 --rev=2 --print-value-only", /^one\n$/],
  ["del a/2", /^1\n$/],
  ["lock job echo held", /^held\n$/],
  ["compaction 3", /^compacted revision 3\n$/],
  ["member list", /^(?:\w+, started, n\d, .*https:\/\/10\.0\.0\.\d:2379.*\n){3}$/],
  ["endpoint status", /^(?:10\.0\.0\.\d:2379, .*\n){3}$/],
  ["alarm list", /^$/],
];

/** etcdctl on an encrypted cluster, from another machine. */
export async function checkEtcdctl(site: Site): Promise<void> {
  await KvdCluster.start(site);
  const etcdctl = (command: string) => site.run("apps", ETCDCTL, command);
  const watch = site.start("apps", "watch", ETCDCTL, "watch leased --rev=3");
  for (const [command, printed] of SCRIPT) assert.match(await etcdctl(command), printed);
  await assert.rejects(etcdctl("get a/1 --rev=2"), /required revision has been compacted/);
  await assert.rejects(etcdctl("user list"), /permission denied/);
  site.say("keys, the past, a lock, members and status");
  const [, lease] = (await etcdctl("lease grant 600")).split(" ");
  await etcdctl(`put leased 1 --lease=${lease}`);
  assert.match(await etcdctl(`lease timetolive ${lease} --keys`), /TTL\(600s\).*\[leased\]/);
  assert.match(await etcdctl(`lease keep-alive --once ${lease}`), /keepalived with TTL\(600\)/);
  await etcdctl(`lease revoke ${lease}`);
  await eventually("the watch prints", async () =>
    watch.log().endsWith("PUT\nleased\n1\nDELETE\nleased\n\n"),
  );
  site.say("a lease, and a watch of its key");
  const user = site.read(TOKEN).trim().replace(".", ":");
  assert.equal(await site.run("apps", ANONYMOUS, `--user=${user} get a/1`), "a/1\nuno\n");
  await assert.rejects(site.run("apps", ANONYMOUS, "--user=app:wrong get a/1"), /authentication failed/);
  await assert.rejects(site.run("apps", ANONYMOUS, "get a/1"), /user name is empty/);
  site.say("a password works instead of the certificate; a wrong one and none are refused");
}
