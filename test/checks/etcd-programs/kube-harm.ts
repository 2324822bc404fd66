import assert from "node:assert/strict";
import { createHash, randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { AWKWARD_TEXT } from "../../framework/etcd/awkward-text.ts";
import { fc } from "../../framework/fast-check.ts";
import { ApiServer } from "./api-server.ts";
import { API_SERVER_FLAGS, KvdCluster } from "./kvd-cluster.ts";
import { eventually, type Site } from "./site.ts";

const ROUNDS = Number(process.env["KUBE_ROUNDS"] ?? 8);
const SEED = Number(process.env["KUBE_SEED"] ?? randomInt(2 ** 31));
/** With `--force` the restores pass the guards, and the check has to fail. */
const RESTORE_FLAGS = `--yes${process.env["KUBE_FORCE"] ? " --force" : ""}`;
const DEFINITION = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/pools.example.com";
const CORE = "/api/v1/namespaces/shop";
const NAMES = ["a", "b", "c"];

interface Pool {
  readonly metadata: { readonly name: string; readonly generation: number };
  readonly spec: { readonly size: number };
  readonly status?: { readonly observedGeneration: number };
}

/** Mixes deletions and edits with rotations of the key, new and dropped versions, and restores to random points in time. */
export async function checkKubeHarm(site: Site): Promise<void> {
  site.say(`KUBE_SEED=${SEED}`);
  const cluster = new Kubernetes(site, await KvdCluster.start(site));
  await cluster.begin();
  await compareManifests(cluster);
  const draws = await fc.sample(fc.noBias(fc.nat()), { seed: SEED, numRuns: 100 * ROUNDS });
  const pick = <Item>(items: readonly Item[]): Item => items[draws.pop()! % items.length]!;
  const pointsInTime: string[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    for (let step = 0; step < 6; step++) {
      await cluster.edit(pick(["secrets", "pools"] as const), pick(NAMES), pick([undefined, 1, 2, 3]));
      pointsInTime.push(new Date().toISOString());
    }
    const upgrades = [() => cluster.rotateKey(), () => cluster.nextVersion()];
    await (upgrades[round] ?? pick([...upgrades, async () => undefined]))();
    await cluster.reconcile();
    for (const target of ["crd/pools.example.com", "namespace/shop"]) {
      const { status, stdout } = await cluster.kvd.attempt(
        `kvcli kube restore ${target} --at ${pick(pointsInTime)} ${RESTORE_FLAGS}`,
      );
      assert.ok(status === 0 || (status === 1 && stdout.includes("incomplete")), stdout);
      site.say(`${target}: ${stdout.trim().split("\n").at(-1)}`);
      await cluster.checkHealth();
    }
    await cluster.restart();
    await cluster.checkHealth();
  }
}

async function compareManifests({ site, kvd, api }: Kubernetes): Promise<void> {
  const texts = await fc.sample(AWKWARD_TEXT, { seed: SEED, numRuns: 2_000 });
  const names = ["0X1F", "0o644", "1e3", "1_0", "y", "No", ".inf", "-", "2031-05-17", "__proto__"];
  const data = Object.fromEntries(texts.map((text, index) => [names[index] ?? `k${index}`, text]));
  await api.ask("POST", `${CORE}/configmaps`, { metadata: { name: "awkward" }, data });
  await api.ask("DELETE", `${CORE}/configmaps/awkward`);
  site.write("awkward.yaml", await kvd.run("kvcli kube restore cm/awkward -n shop --manifests"));
  await site.run("apps", `kubectl --kubeconfig=${api.config} create -f awkward.yaml`);
  assert.deepEqual((await api.ask("GET", `${CORE}/configmaps/awkward`)).data, data);
  site.say(`kubectl has read ${texts.length} awkward texts from a manifest`);
}

/** A control plane, with the operator of its pools. */
class Kubernetes {
  readonly site: Site;
  readonly kvd: KvdCluster;
  api!: ApiServer;
  #key = 1;
  #version = 1;
  /** By name, the size that the operator has given each pool. */
  readonly #sizes = new Map<string, number>();

  constructor(site: Site, kvd: KvdCluster) {
    this.site = site;
    this.kvd = kvd;
  }

  async begin(): Promise<void> {
    await this.#startWith([1]);
    const controllers = `kube-controller-manager --kubeconfig=${this.api.config} --secure-port=0 --leader-elect=false`;
    this.site.start("apps", "controllers", controllers);
    await this.api.ask("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
    const spec = {
      group: "example.com",
      scope: "Namespaced",
      names: { plural: "pools", kind: "Pool" },
      versions: versionsOf([1]),
    };
    await this.api.ask("POST", DEFINITION.replace(/\/[^/]*$/, ""), {
      metadata: { name: "pools.example.com" },
      spec,
    });
    await this.#served();
    // Only a rotation writes this one, so it vouches for the key in between.
    await this.edit("secrets", "witness", 0);
    for (const name of NAMES)
      for (const kind of ["secrets", "pools"] as const) await this.edit(kind, name, 0);
  }

  /** Creates, changes or, without a size, deletes an object. */
  async edit(kind: "secrets" | "pools", name: string, size: number | undefined): Promise<void> {
    const collection = kind === "pools" ? this.#pools : `${CORE}/secrets`;
    const fields =
      kind === "pools"
        ? { apiVersion: `example.com/v${this.#version}`, kind: "Pool", spec: { size } }
        : { stringData: { size: "x".repeat(size ?? 0) } };
    if (size === undefined) await this.api.attempt("DELETE", `${collection}/${name}`);
    else if ((await this.api.attempt("PATCH", `${collection}/${name}`, fields)).status === 404)
      await this.api.ask("POST", collection, { ...fields, metadata: { name } });
    await this.reconcile();
  }

  /** As Kubernetes' manual says: add a key, write every Secret again, and remove the old key. */
  async rotateKey(): Promise<void> {
    await this.restart([this.#key + 1, this.#key++]);
    await this.#rewrite(`${CORE}/secrets`);
    await this.restart();
    this.site.say(`the Secrets have key ${this.#key}`);
  }

  /** Adds a version, moves every pool to it, and drops the old one. */
  async nextVersion(): Promise<void> {
    const old = this.#version++;
    await this.api.ask("PATCH", DEFINITION, { spec: { versions: versionsOf([old, this.#version]) } });
    await this.#served();
    // The API server takes a moment to store in the new version.
    await sleep(5_000);
    await this.#rewrite(this.#pools);
    await this.api.ask("PATCH", `${DEFINITION}/status`, {
      status: { storedVersions: [`v${this.#version}`] },
    });
    await this.api.ask("PATCH", DEFINITION, { spec: { versions: versionsOf([this.#version]) } });
    this.site.say(`the pools have version v${this.#version}`);
  }

  async restart(keys = [this.#key]): Promise<void> {
    await this.api.kill();
    await this.#startWith(keys);
    await this.#served();
  }

  /** The operator acts only on a pool whose generation it has not observed. */
  async reconcile(): Promise<readonly Pool[]> {
    const pools: readonly Pool[] = JSON.parse(JSON.stringify(await this.api.list(this.#pools)));
    for (const name of NAMES)
      if (!pools.some(({ metadata }) => metadata.name === name)) this.#sizes.delete(name);
    for (const { metadata, spec, status } of pools) {
      if (metadata.generation <= (status?.observedGeneration ?? 0)) continue;
      this.#sizes.set(metadata.name, spec.size);
      await this.api.ask("PATCH", `${this.#pools}/${metadata.name}/status`, {
        status: { observedGeneration: metadata.generation },
      });
    }
    return pools;
  }

  async checkHealth(): Promise<void> {
    const kubectl = (line: string) =>
      this.site.run("apps", `kubectl --kubeconfig=${this.api.config} ${line}`);
    const kinds = (await kubectl("api-resources --verbs=watch -o name")).trim().split("\n");
    await kubectl(`get ${kinds} -A -o name --request-timeout=2m`);
    for (const { metadata, spec } of await this.reconcile())
      assert.equal(this.#sizes.get(metadata.name), spec.size, `the operator has acted on ${metadata.name}`);
  }

  get #pools(): string {
    return `/apis/example.com/v${this.#version}/namespaces/shop/pools`;
  }

  async #served(): Promise<void> {
    await eventually(
      "the pools are served",
      async () => (await this.api.attempt("GET", this.#pools)).status === 200,
    );
  }

  async #rewrite(collection: string): Promise<void> {
    for (const item of await this.api.list(collection))
      await this.api.ask("PUT", `${collection}/${item.metadata.name}`, item);
  }

  async #startWith(numbers: readonly number[]): Promise<void> {
    // Every second key takes the name of the one before.
    const keys = numbers.map((number) => ({
      name: `k${Math.ceil(number / 2)}`,
      secret: createHash("sha256").update(`${number}`).digest("base64"),
    }));
    const providers = keys.map((key) => ({ secretbox: { keys: [key] } }));
    const resources = [{ resources: ["secrets"], providers }];
    this.site.write(
      "keys.json",
      JSON.stringify({
        apiVersion: "apiserver.config.k8s.io/v1",
        kind: "EncryptionConfiguration",
        resources,
      }),
    );
    this.api = await ApiServer.start(
      this.site,
      6443,
      `${API_SERVER_FLAGS} --encryption-provider-config=keys.json`,
    );
  }
}

/** The last is the version of the storage. */
function versionsOf(numbers: readonly number[]): readonly object[] {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  return numbers.map((number) => ({
    name: `v${number}`,
    served: true,
    storage: number === numbers.at(-1),
    schema,
    subresources: { status: {} },
  }));
}
