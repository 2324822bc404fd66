// Programs that keep running, unchanged, while their store moves from etcd to kvd and back.
import assert from "node:assert/strict";
import { ApiServer } from "./api-server.ts";
import {
  createDeployment,
  createEvent,
  createWidget,
  DEPLOYMENTS,
  EVENTS,
  newConfigMaps,
  WIDGETS,
} from "./kube-objects.ts";
import { DOORS } from "./kvd-cluster.ts";
import { hasRole, startMember } from "./patroni.ts";
import { eventually, type Site } from "./site.ts";
import { CLIENT_NAME, OWN_AUTHORITY, SwappedStore } from "./swapped-store.ts";

const MOVES = [
  ["kvd", (store: SwappedStore) => store.toKvd()],
  ["etcd", (store: SwappedStore) => store.toEtcd()],
] as const;

export async function checkSwappedKubernetes(site: Site): Promise<void> {
  const store = await SwappedStore.start(site, "certificate");
  await store.etcdctl(`user add ${CLIENT_NAME} --no-password`);
  await store.etcdctl(`user grant-role ${CLIENT_NAME} root`);
  const servers = `--etcd-servers=${DOORS.map((door) => `https://${door}`)}`;
  const api = await ApiServer.start(
    site,
    6443,
    `${servers} --etcd-cafile=${OWN_AUTHORITY} --etcd-certfile=client.crt --etcd-keyfile=client.key`,
  );
  const maps = await newConfigMaps(api, "swapped");
  let map = await api.ask("POST", maps, { metadata: { name: "store" } });
  await createDeployment(api, 3);
  await createWidget(api, { size: 3 });
  await createEvent(api);
  const collections = [maps, DEPLOYMENTS, WIDGETS, EVENTS, "/apis/rbac.authorization.k8s.io/v1/clusterroles"];
  // A list may come from the server's cache, but a single object comes from the store.
  const read = async (path: string) =>
    Promise.all((await api.list(path)).map(({ metadata }) => api.ask("GET", `${path}/${metadata.name}`)));
  const readAll = async () => (await Promise.all(collections.map(read))).flat();
  site.say("Kubernetes runs on etcd");
  for (const [name, move] of MOVES) {
    const before = await readAll();
    await move(store);
    assert.deepEqual(
      await eventually("the server has reconnected", () => readAll().catch(() => undefined)),
      before,
    );
    map = await api.ask("PUT", `${maps}/store`, { ...map, data: { name } });
    await eventually(
      "the server's cache sees the update",
      async () => (await api.list(`${maps}?resourceVersion=0`))[0]?.data?.["name"] === name,
    );
    await store.etcdctl(`snapshot save nightly-${name}.db`);
    site.say(
      `on ${name}, ${before.length} objects have the same versions; an update, its watch and the backup job work`,
    );
  }
}

export async function checkSwappedPatroni(site: Site): Promise<void> {
  const store = await SwappedStore.start(site, "password");
  const setup = [
    "user add root:toor",
    "user grant-role root root",
    "user add patroni:secret",
    "role add service",
    "role grant-permission service readwrite /service/ --prefix",
    "user grant-role patroni service",
    "auth enable",
  ];
  for (const line of setup) await store.etcdctl(line);
  await site.run("apps", `chmod a+rX . ${OWN_AUTHORITY}`);
  const login = { cacert: OWN_AUTHORITY, username: "patroni", password: "secret" };
  const primary = await startMember(site, "db1", "primary", login);
  await startMember(site, "db2", "replica", login);
  const patronictl = (verb: string) => site.run("apps", `patronictl -c db1.yaml ${verb} --wait`);
  const asPatroni = (line: string) => store.etcdctl("--user=patroni:secret", line);
  const lock = async () =>
    (await asPatroni("get /service/check/leader -w fields")).match(/^"(CreateRevision|Value|Lease)".*/gm);
  const before = await lock();
  assert.equal(before?.length, 3);
  site.say("db1 is the primary on etcd, and db2 its replica");
  for (const [name, move] of MOVES) {
    await patronictl("pause");
    await move(store);
    await patronictl("resume");
    const logged = primary.log().length;
    await eventually("db1 renews its lock", async () =>
      /INFO: no action.*the leader with the lock/.test(primary.log().slice(logged)),
    );
    assert.deepEqual(await lock(), before);
    assert.doesNotMatch(primary.log(), /demot/i);
    assert.ok(await hasRole(site, "db2", "replica"));
    await assert.rejects(asPatroni("get /other"), /permission denied/);
    await assert.rejects(store.etcdctl("--user=patroni:wrong get /service/"), /authentication failed/);
    site.say(`on ${name}, db1 holds the same lock with the same lease, password and rights`);
  }
}
