import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { ApiServer, type KubeObject } from "./api-server.ts";
import { ContendedCounter, type Servers } from "./contended-counter.ts";
import {
  createDeployment,
  createEvent,
  createWidget,
  DEPLOYMENTS,
  EVENTS,
  newConfigMaps,
  WIDGETS,
  widgetsServed,
} from "./kube-objects.ts";
import { API_SERVER_FLAGS, KvdCluster, NODES } from "./kvd-cluster.ts";
import { eventually, type Site } from "./site.ts";

const OLD_OBJECTS = 20;
const PAGE_OBJECTS = 5;
const KILLED_LEADERS = 10;
const UPDATES_BETWEEN_FAULTS = 10;
/** Long enough for the node that is cut off to end its streams. */
const PARTITION_MS = 15_000;
/** The limit of a ConfigMap's data. */
const CONFIG_MAP_BYTES_MAX = 1024 * 1024;

/** Two API servers on an encrypted cluster, first in peace and then under faults. */
export async function checkKubernetes(site: Site): Promise<void> {
  const kvd = await KvdCluster.start(site);
  const flags = `${API_SERVER_FLAGS} --etcd-compaction-interval=30s --event-ttl=15s`;
  const cached = await ApiServer.start(site, 6443, flags);
  const servers = { cached, direct: await ApiServer.start(site, 6444, `${flags} --watch-cache=false`) };
  site.say("two API servers are ready");
  const old = await newConfigMaps(cached, "old");
  for (let index = 0; index < OLD_OBJECTS; index++)
    await cached.ask("POST", old, { metadata: { name: `old-${index}` }, data: { age: "old" } });
  const oldRevision = Number((await servers.direct.ask("GET", old)).metadata.resourceVersion);
  await checkObjects(site, servers);
  await checkDeployment(site, servers);
  await compactBoth(kvd, oldRevision);
  await checkOldObjects(servers, old);
  site.say("objects older than both compactions changed under two watches and two paged lists");
  await checkFaults(site, kvd, servers);
}

async function checkObjects(site: Site, { cached, direct }: Servers): Promise<void> {
  await createEvent(cached);
  await direct.ask("GET", `${EVENTS}/happened`);
  await createWidget(cached, { size: 3 });
  await widgetsServed(direct);
  assert.deepEqual((await direct.ask("GET", `${WIDGETS}/first`)).spec, { size: 3 });
  site.say("a custom resource from one server is served by the other");
  const large = await newConfigMaps(direct, "large");
  const data = { a: "x".repeat(CONFIG_MAP_BYTES_MAX - 1) };
  await direct.ask("POST", large, { metadata: { name: "large" }, data });
  assert.ok((await cached.list(large))[0]?.data?.["a"] === data.a, "the other server's next list has it");
  site.say("a ConfigMap of the largest size is stored");
  await eventually("the event expires", async () => {
    return (await direct.attempt("GET", `${EVENTS}/happened`)).status === 404;
  });
  site.say("an event has expired");
}

async function checkDeployment(site: Site, { cached, direct }: Servers): Promise<void> {
  const controllers = site.start(
    "apps",
    "controllers",
    `kube-controller-manager --kubeconfig=${cached.config} --secure-port=0 --leader-elect=false`,
    "--controllers=deployment,replicaset,garbagecollector",
  );
  const hasPods = (count: number) =>
    eventually(`the deployment has ${count} pods`, async () => {
      controllers.demandRunning();
      return (await direct.list("/api/v1/namespaces/default/pods")).length === count;
    });
  await createDeployment(direct, 3);
  await hasPods(3);
  await direct.ask("PATCH", `${DEPLOYMENTS}/web`, { spec: { replicas: 5 } });
  await hasPods(5);
  await direct.ask("DELETE", `${DEPLOYMENTS}/web`);
  await hasPods(0);
  await controllers.kill();
  site.say("a deployment got 3 pods, then 5, and they went with it");
}

/** Waits until Kubernetes has compacted the revision, and then discards kvd's history up to it. */
async function compactBoth(kvd: KvdCluster, revision: number): Promise<void> {
  await eventually("Kubernetes compacts", async () => {
    return Number(await kvd.run("kvcli get compact_rev_key -o value").catch(() => 0)) > revision;
  });
  await kvd.run(`kvadm compact --history ${revision}`);
}

/** Changes half of the objects and deletes the others, between the first page of a list and the second. */
async function checkOldObjects({ cached, direct }: Servers, collection: string): Promise<void> {
  const before = await direct.list(collection);
  const readers = await Promise.all(
    [cached, direct].map(async (api) => ({
      api,
      first: await api.ask("GET", `${collection}?limit=${PAGE_OBJECTS}`),
    })),
  );
  const changes = before.map(
    ({ metadata }, index) => `${index % 2 ? "DELETED" : "MODIFIED"} ${metadata.name}`,
  );
  const change = async (): Promise<void> => {
    for (const [index, { metadata }] of before.entries()) {
      const path = `${collection}/${metadata.name}`;
      await (index % 2 ? direct.ask("DELETE", path) : direct.ask("PATCH", path, { data: { age: "new" } }));
    }
  };
  const watches = readers.map(({ api, first }) => firstChanges(api, collection, first));
  const [, ...watched] = await Promise.all([change(), ...watches]);
  assert.deepEqual(watched, [changes, changes]);
  for (const { api, first } of readers) assert.deepEqual(await allPages(api, collection, first), before);
}

async function firstChanges(api: ApiServer, collection: string, list: KubeObject): Promise<string[]> {
  const changes: string[] = [];
  for await (const { type, object } of api.watch(collection, list.metadata.resourceVersion))
    if (changes.push(`${type} ${object.metadata.name}`) === OLD_OBJECTS) break;
  return changes;
}

async function allPages(api: ApiServer, collection: string, first: KubeObject): Promise<KubeObject[]> {
  const objects: KubeObject[] = [];
  for (let page = first; ;) {
    objects.push(...(page.items ?? []));
    assert.equal(page.metadata.remainingItemCount ?? 0, OLD_OBJECTS - objects.length);
    if (page.metadata.continue === undefined) return objects;
    page = await api.ask("GET", `${collection}?limit=${PAGE_OBJECTS}&continue=${page.metadata.continue}`);
  }
}

async function checkFaults(site: Site, kvd: KvdCluster, servers: Servers): Promise<void> {
  const counter = await ContendedCounter.start(servers);
  for (let kills = 1; kills <= KILLED_LEADERS; kills++) {
    await counter.advance(UPDATES_BETWEEN_FAULTS);
    const leader = await kvd.leader();
    await kvd.kill(leader);
    await counter.advance(UPDATES_BETWEEN_FAULTS);
    await kvd.startNode(leader);
    site.say(`killed leader ${kills}: ${leader}`);
  }
  const isolated = await kvd.leader();
  const others = NODES.filter((node) => node !== isolated);
  const heal = await site.cut(isolated, others);
  await sleep(PARTITION_MS);
  await counter.advance(UPDATES_BETWEEN_FAULTS);
  await heal();
  site.say(`the counter advanced while the leader ${isolated} reached only the API servers`);
  await counter.advance(UPDATES_BETWEEN_FAULTS);
  const replaced = await kvd.leader();
  await kvd.replace(replaced);
  // Now no write succeeds without the new member.
  await kvd.kill(replaced === "n1" ? "n2" : "n1");
  await counter.advance(UPDATES_BETWEEN_FAULTS);
  site.say(`replaced the leader ${replaced} with an empty node, and killed another node`);
  site.say(await counter.finish());
}
