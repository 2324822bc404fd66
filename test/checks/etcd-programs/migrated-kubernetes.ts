import assert from "node:assert/strict";
import { EtcdCluster } from "../../framework/etcd/etcd-cluster.ts";
import { ApiServer, type KubeObject } from "./api-server.ts";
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
import { API_SERVER_FLAGS, KvdCluster } from "./kvd-cluster.ts";
import type { Site } from "./site.ts";

const ETCD = "127.0.0.1:2379";
const CONFIG_MAPS = 50;

/** A Kubernetes cluster begins on etcd, and goes on with a copy in kvd. */
export async function checkMigratedKubernetes(site: Site): Promise<void> {
  const { commands } = await EtcdCluster.plan({ dir: site.directory, endpoints: [ETCD] });
  const etcd = site.start("apps", "etcd", ...commands);
  const before = await ApiServer.start(site, 6443, `--etcd-servers=http://${ETCD}`);
  const maps = await newConfigMaps(before, "moved");
  for (let index = 0; index < CONFIG_MAPS; index++)
    await before.ask("POST", maps, { metadata: { name: `map-${index}` }, data: { index: `${index}` } });
  await createDeployment(before, 3);
  await createWidget(before, { size: 3 });
  await createEvent(before);
  const collections = [maps, DEPLOYMENTS, WIDGETS, EVENTS, "/api/v1/namespaces"];
  const objects = await contentOf(before, collections);
  const stale = await before.ask("GET", `${maps}/map-0`);
  const { resourceVersion } = (await before.ask("GET", maps)).metadata;
  await before.kill();
  site.say(`Kubernetes ran on etcd up to revision ${resourceVersion}`);

  const kvd = await KvdCluster.start(site);
  site.say((await kvd.run(`kvadm import-etcd ${ETCD}`)).trim());
  await etcd.kill();
  // Without a cache, it is kvd that answers the watch below.
  const after = await ApiServer.start(site, 6443, `${API_SERVER_FLAGS} --watch-cache=false`);
  await widgetsServed(after);
  assert.deepEqual(await contentOf(after, collections), objects);
  site.say(`on kvd, it serves the same ${objects.length} objects`);

  const { value: refusal } = await after.watch(maps, resourceVersion).next();
  assert.deepEqual([refusal.type, refusal.object.code], ["ERROR", 410]);
  assert.equal((await after.attempt("PUT", `${maps}/map-0`, { ...stale, data: {} })).status, 409);
  const changed = await after.ask("PATCH", `${maps}/map-0`, { data: { index: "changed" } });
  assert.ok(Number(changed.metadata.resourceVersion) > Number(resourceVersion));
  site.say("a watch and an update with etcd's versions are told to read again; new versions are higher");
}

/** The objects without their versions, which the copy changes. */
async function contentOf(api: ApiServer, collections: readonly string[]): Promise<readonly KubeObject[]> {
  const lists = await Promise.all(collections.map((collection) => api.list(collection)));
  return lists.flat().map((object) => ({ ...object, metadata: { ...object.metadata, resourceVersion: "" } }));
}
