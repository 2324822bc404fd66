import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { ApiServer } from "./api-server.ts";
import { createEvent, EVENTS, newConfigMaps } from "./kube-objects.ts";
import { API_SERVER_FLAGS, KvdCluster, NODES } from "./kvd-cluster.ts";
import { ADDRESSES, eventually, type Site } from "./site.ts";

/** One kube-apiserver keeps running while kvd loses all disks, and is restored as docs/guides/restore.md says. */
export async function checkLostCluster(site: Site): Promise<void> {
  const kvd = await KvdCluster.start(site);
  await kvd.run("kvadm backup run --to backup");
  const api = await ApiServer.start(site, 6443, API_SERVER_FLAGS);
  const maps = await newConfigMaps(api, "shop");
  const saved = await api.ask("POST", maps, { metadata: { name: "saved" }, data: { state: "saved" } });
  await createEvent(api);
  const event = await api.ask("GET", `${EVENTS}/happened`);
  site.say((await kvd.run("kvadm backup run --to backup")).trim());
  const lost = await api.ask("POST", maps, { metadata: { name: "lost" } });
  // A list with the version 0 comes from the server's cache, which only its watch keeps right.
  const cacheHas = (...names: string[]) =>
    eventually(`the cache has ${names.join(" and ")}`, async () => {
      const items = await api.list(`${maps}?resourceVersion=0`).catch(() => []);
      return isDeepStrictEqual(items.map(({ metadata }) => metadata.name).sort(), names);
    });
  await cacheHas("lost", "saved");

  for (const node of NODES) {
    await kvd.kill(node);
    rmSync(join(site.directory, node), { recursive: true });
  }
  await restore(site, kvd);
  site.say("all disks were lost, and three new nodes are restored");

  await cacheHas("saved");
  assert.deepEqual(await api.ask("GET", `${maps}/saved`), saved);
  await eventually("events are served", async () => (await api.attempt("GET", EVENTS)).status === 200);
  assert.deepEqual(await api.ask("GET", `${EVENTS}/happened`), event);
  const { metadata } = await api.ask("POST", maps, { metadata: { name: "new" } });
  assert.ok(Number(metadata.resourceVersion) > Number(lost.metadata.resourceVersion));
  await cacheHas("new", "saved");
  await eventually("the server is ready", async () => (await api.attempt("GET", "/readyz")).status === 200);
  site.say(`the same server serves the saved objects, and goes on at version ${metadata.resourceVersion}`);
}

async function restore(site: Site, kvd: KvdCluster): Promise<void> {
  const members = NODES.map((node) => `${node}=${ADDRESSES[node]}`);
  await site.run("apps", "kvadm backup restore backup --out kvd.snap");
  await site.run("apps", "kvadm cluster new", members, "--replaces prod --out restored");
  for (const node of NODES)
    await site.run(
      node,
      `kvadm snapshot restore kvd.snap --node-file restored/${node}.node --data-dir ${node}`,
    );
  await Promise.all(NODES.map((node) => kvd.startNode(node)));
  await kvd.run("kvadm backup run --to backup-restored");
}
