import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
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
import { KubeadmHost, PKI, STOP_ETCD } from "./kubeadm-host.ts";
import { ETCD_LISTENERS } from "./kvd-cluster.ts";
import { onAll, type PackagedHost } from "./packaged-host.ts";
import { ADDRESSES, eventually, type Line, type Site } from "./site.ts";

const COMMANDS_MAX = 10;
const MIGRATE = "kvadm migrate run prod --wait 2>&1 | tee migration.log";
const APART_MS = 2_000;
const AS_ADMIN = "env KVD_KEY_FILE=prod/admin.key KVD_TIMEOUT=60s";

/** An API server keeps running, unchanged, while kubeadm's etcd migrates to kvd and back, with the commands of the migration guide. */
export async function checkSwappedKubernetes(site: Site): Promise<void> {
  const all = await KubeadmHost.cluster(site);
  const [n1, n2, n3] = all;
  const pki = n1.host.path(PKI);
  const client = `--etcd-cafile=${pki}/etcd/ca.crt --etcd-certfile=${pki}/apiserver-etcd-client.crt --etcd-keyfile=${pki}/apiserver-etcd-client.key`;
  const api = await ApiServer.start(
    site,
    6443,
    `--etcd-servers=${ETCD_LISTENERS.map((listener) => `https://${listener}`)} ${client}`,
  );
  const across = await objectsOf(site, api);
  site.say("Kubernetes runs on etcd, with kubeadm's certificates and manifests");

  await across("on kvd", () => migrateToKvd(site, all));
  await n2.etcdctl("snapshot save nightly.db");
  await untilBackedUp(n2.host);
  site.say("the backup job works with the host's certificate, and kvd's own backup runs");

  await n1.host.run(`${AS_ADMIN} kvadm cert renew --ca ${PKI}/etcd`);
  const expiring = n1.host.read(`${PKI}/apiserver-etcd-client.crt`);
  // Without a version, kubeadm would ask the internet for one.
  const version = await n1.host.run("kubeadm version -o short");
  const local = `apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\nkubernetesVersion: ${version}`;
  n1.host.write("home/local.yaml", local);
  await n1.host.run("kubeadm certs renew apiserver-etcd-client --config local.yaml");
  assert.notEqual(n1.host.read(`${PKI}/apiserver-etcd-client.crt`), expiring);
  const n4 = await KubeadmHost.install(site, "n4", { first: n1 });
  await across("with renewed certificates and a new node", () => replace(n1, n3, n4));
  await n4.etcdctl("snapshot save nightly.db");
  await untilBackedUp(n4.host);
  await untilAlike(n1.host);
  site.say("n4 has the etcd listener, the trust and a backup, and doctor finds no difference");

  await n1.host.copyTo(n4.host, "prod");
  await across("on etcd", async () => {
    await onAll([n1, n2, n4], ({ host }) => host.run("kvadm migrate rollback prod"));
    await onAll([n1, n2, n4], (one) => one.startEtcd());
  });
  assert.match(await n4.etcdctl("member list"), /n4/);
}

async function migrateToKvd(site: Site, all: readonly [KubeadmHost, ...KubeadmHost[]]): Promise<void> {
  const [first, ...others] = all;
  let commands = 0;
  const typed = (host: PackagedHost, ...line: Line): Promise<string> => {
    commands++;
    return host.run(...line);
  };
  console.log(await typed(first.host, "kvadm migrate plan --out prod"));
  for (const { host } of others) await typed(first.host, `cp -a prod ${host.path("home")}`);
  let [signalledMs, stoppedMs] = [0, 0];
  for (const { host } of all) host.write("home/migration.log", "");
  const stopWhenReady = async (): Promise<void> => {
    await eventually("every machine is ready", async () =>
      all.every(({ host }) => host.read("home/migration.log").includes("all machines are ready")),
    );
    await onAll(all, async (one) => {
      await sleep(all.indexOf(one) * APART_MS);
      await typed(one.host, STOP_ETCD);
      signalledMs = performance.now();
      await one.endEtcd();
      stoppedMs = performance.now();
    });
  };
  await Promise.all([
    onAll(all, ({ host }) => typed(host, "bash -o pipefail -c", [MIGRATE])),
    stopWhenReady(),
  ]);
  const [stopping, migrating] = [stoppedMs - signalledMs, performance.now() - stoppedMs].map((ms) =>
    (ms / 1000).toFixed(1),
  );
  console.log(first.host.read("home/migration.log"));
  commands++;
  await untilAlike(first.host);
  assert.ok(commands <= COMMANDS_MAX);
  site.say(
    `${commands} commands in all; the last etcd took ${stopping} s to stop, and the migration ${migrating} s more`,
  );
}

async function replace(admin: KubeadmHost, old: KubeadmHost, { host }: KubeadmHost): Promise<void> {
  await old.host.run("systemctl disable --now kvd-backup kvd");
  const replacing = `${AS_ADMIN} kvadm member replace n3 n4 ${ADDRESSES.n4} --ca ${PKI}/etcd`;
  assert.match((await admin.host.attempt(replacing)).stderr, /n4 gets the etcd listener/);
  cpSync(admin.host.path("home/n4.node"), host.path("etc/kvd/n4.node"));
  await host.run("systemctl enable --now kvd");
  await admin.host.run(`${replacing} --wait`);
}

/** A busy machine may earn warnings, and an election, so doctor's status does not count. */
async function untilAlike(host: PackagedHost): Promise<void> {
  const findings = await eventually("doctor finds nothing critical", async () => {
    const { status, stdout } = await host.attempt("kvadm doctor --key-file prod/admin.key");
    return (status === 0 || status === 7) && !/^critical/m.test(stdout) && { stdout };
  });
  assert.doesNotMatch(findings.stdout, /the setting|differs/);
}

async function untilBackedUp(host: PackagedHost): Promise<void> {
  await eventually(`${host.name} has a backup`, async () => {
    // systemd starts it again if it came before its key.
    if ((await host.attempt("systemctl is-enabled kvd-backup")).status === 0)
      await host.run("systemctl enable kvd-backup");
    return (await host.attempt("kvadm backup ls /var/backups/kvd")).status === 0;
  });
}

/** Creates objects. The result runs a step under steady updates, and shows that nothing was lost or changed by it. */
async function objectsOf(
  site: Site,
  api: ApiServer,
): Promise<(state: string, step: () => Promise<void>) => Promise<void>> {
  const [maps, written] = [await newConfigMaps(api, "swapped"), await newConfigMaps(api, "written")];
  let map = await api.ask("POST", maps, { metadata: { name: "store" } });
  await createDeployment(api, 3);
  await createWidget(api, { size: 3 });
  await createEvent(api);
  const collections = [maps, DEPLOYMENTS, WIDGETS, EVENTS, "/apis/rbac.authorization.k8s.io/v1/clusterroles"];
  // A list may come from the server's cache, but a single object comes from the store.
  const read = async (path: string) =>
    onAll(await api.list(path), ({ metadata }) => api.ask("GET", `${path}/${metadata.name}`));
  const readAll = async () => (await onAll(collections, read)).flat();
  return async (state, step) => {
    const before = await readAll();
    const { acknowledged, pauseMs } = await writingDuring(api, written, step);
    assert.deepEqual(
      await eventually("the server has reconnected", () => readAll().catch(() => undefined)),
      before,
    );
    for (const name of acknowledged) await api.ask("GET", `${written}/${name}`);
    map = await api.ask("PUT", `${maps}/store`, { ...map, data: { state } });
    await eventually(
      "the server's cache sees the update",
      async () => (await api.list(`${maps}?resourceVersion=0`))[0]?.data?.["state"] === state,
    );
    site.say(
      `${state}, ${before.length} objects have the same versions, and all ${acknowledged.length} new ones are there; ` +
        `writes paused for ${(pauseMs / 1000).toFixed(1)} s`,
    );
  };
}

/** Creates an object five times a second, until one succeeds after the step. */
async function writingDuring(api: ApiServer, collection: string, step: () => Promise<void>) {
  const acknowledged: string[] = [];
  let [lastMs, pauseMs] = [performance.now(), 0];
  const write = async (): Promise<void> => {
    const { status, body } = await api.attempt("POST", `${collection}?timeout=2s`, {
      metadata: { generateName: "map-" },
    });
    if (status !== 201) return;
    acknowledged.push(JSON.parse(body).metadata.name);
    pauseMs = Math.max(pauseMs, performance.now() - lastMs);
    lastMs = performance.now();
  };
  const timer = setInterval(write, 200);
  try {
    await step();
    const endMs = performance.now();
    await eventually("a write succeeds", async () => lastMs > endMs);
  } finally {
    clearInterval(timer);
  }
  await sleep(200);
  return { acknowledged, pauseMs };
}
