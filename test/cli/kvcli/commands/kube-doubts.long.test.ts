import t from "tap";
import type { Client } from "../../../../src/client/client.ts";
import { isTerminating } from "../../../../src/tools/kube/objects/stored-object.ts";
import { applyObjects } from "../../../../src/tools/kube/past/apply.ts";
import { markKeyOf } from "../../../../src/tools/kube/past/mark.ts";
import { planObjects } from "../../../../src/tools/kube/past/object-restore.ts";
import { scopeOf } from "../../../../src/tools/kube/past/scope.ts";
import { JOB, object, pointInTime, recordOf, root, storedAt, testsOf } from "./kube-cluster.ts";

const test = testsOf(t);

const DEFINITION = `${root}apiextensions.k8s.io/customresourcedefinitions/pools.example.com`;
const POOL = "example.com/pools/default/a";
const sealed = (key: string, content = "x") => `k8s:enc:aescbc:v1:${key}:${content}`;
const boxed = (key: string) => `k8s:enc:secretbox:v1:${key}:\0`;
const kms = (id: string) => `k8s:enc:kms:v2:vault:\n\x01x\x12${String.fromCharCode(id.length)}${id}`;

/** The last version is that of the storage. */
function define(
  client: Client,
  versions: readonly string[],
  storedVersions: readonly string[],
  spec: object = {},
) {
  const rule = { "x-kubernetes-validations": [{ rule: "self.zone == oldSelf.zone" }] };
  const schema = { openAPIV3Schema: { properties: { spec: rule } } };
  const definition = {
    kind: "CustomResourceDefinition",
    apiVersion: "apiextensions.k8s.io/v1",
    metadata: { uid: "pools", generation: versions.length },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { plural: "pools", singular: "pool", kind: "Pool" },
      versions: versions.map((name) => ({ name, storage: name === versions.at(-1), schema })),
      ...spec,
    },
    status: { storedVersions },
  };
  return client.put(DEFINITION, JSON.stringify(definition));
}

function pool(version: string, generation = 1, spec: object = {}): string {
  const status = { observedGeneration: generation };
  return JSON.stringify({
    apiVersion: `example.com/${version}`,
    kind: "Pool",
    metadata: { uid: "a", generation },
    spec,
    status,
  });
}

test("a value comes back only if another object shows that its key is in use", async (t, client, kvcli) => {
  const [lost, kept] = [`${root}secrets/default/lost`, `${root}secrets/default/kept`];
  for (const [old, then, now, refusal] of [
    [sealed("old"), sealed("old"), sealed("old"), undefined],
    [kms("1"), kms("1"), kms("1"), undefined],
    [sealed("old"), sealed("old"), sealed("new"), /aescbc key old, which no object.*--force/],
    [sealed("old"), sealed("old"), sealed("old", "y"), /may now refer to a different key/],
    // kubectl replace also rewrites the annotation of kubectl apply.
    [sealed("old"), sealed("old"), sealed("old", "longer"), /may now refer to a different key/],
    [sealed("old"), sealed("old"), "k8s:enc:aesgcm:v1:old:x", /aescbc key old/],
    [sealed("old"), sealed("old"), object("kept"), /aescbc key old/],
    [sealed("old"), sealed("old"), undefined, /aescbc key old/],
    [sealed("10:05"), sealed("10:05"), sealed("10:05"), undefined],
    [sealed("10:05"), sealed("10:40"), sealed("10:40"), /aescbc key 10:05, which no object/],
    [boxed("k:2"), boxed("k"), boxed("k"), /secretbox key k:2, which no object/],
    [boxed("k"), boxed("k:2"), boxed("k:2"), /secretbox key k, which no object/],
    [kms("1"), kms("1"), kms("2"), /kms v2 provider vault key 1/],
    [object("lost"), object("kept"), sealed("new"), /not encrypted.*identity/],
    ["\x07unknown", object("kept"), object("kept"), /uses an unknown encoding/],
  ] as const) {
    await client.putAll([
      [lost, old],
      [kept, then],
    ]);
    await client.delete(lost);
    if (now !== then) await (now === undefined ? client.delete(kept) : client.put(kept, now));
    const stdout = refusal ? new RegExp(`${refusal.source}.*is incomplete`, "s") : /restored: 1 put/;
    t.match(
      await kvcli("kube restore secret/lost -y"),
      { status: refusal ? 1 : 0, stdout },
      JSON.stringify([old, now]),
    );
    t.equal((await client.get(lost)).record === undefined, refusal !== undefined);
  }
  const [, undo] =
    /to undo this: kvcli (.*)/.exec((await kvcli("kube restore secret/lost -y --force")).stderr) ?? [];
  t.ok(await recordOf(client, "secrets/default/lost"));
  t.match(await kvcli(`${undo} -y`), { status: 0, stdout: /^delete secret\/lost/ });
  t.notOk(await recordOf(client, "secrets/default/lost"));
});

test("ciphertext that looks like more of a key's name does not keep a value out", async (t, client, kvcli) => {
  await client.put(`${root}secrets/other/kept`, boxed("k"));
  for (const [keys, status] of [
    [["k", "k:Q", "k"], 0],
    [["k", "k:2", "k:2", "k"], 1],
  ] as const) {
    for (const [index, key] of keys.entries())
      await client.put(`${root}secrets/default/${index}`, boxed(key));
    const at = await pointInTime();
    await client.deleteRange({ prefix: `${root}secrets/default/` });
    t.match(await kvcli(`kube restore ns/default -y --at ${at}`), { status }, keys.join(" "));
  }
});

test("only a Job or Pod that will run is said to run again", async (t, client, kvcli) => {
  const ended = (type: string, status = "True") => ({ status: { conditions: [{ type, status }] } });
  for (const [kind, fields, flags, runs] of [
    ["job", {}, "--dry-run", true],
    ["job", ended("Complete", "False"), "--dry-run", true],
    ["job", ended("Complete"), "--dry-run", false],
    ["job", ended("Failed"), "--dry-run", false],
    ["job", { spec: { suspend: true } }, "--dry-run", false],
    ["job", ended("Complete"), "--manifests", true],
    ["pod", { status: { phase: "Running" } }, "--dry-run", true],
    ["pod", { status: { phase: "Succeeded" } }, "--dry-run", false],
  ] as const) {
    await client.put(`${root}${kind}s/default/x`, JSON.stringify({ ...JSON.parse(object("x")), ...fields }));
    await client.delete(`${root}${kind}s/default/x`);
    const { status, stdout, stderr } = await kvcli(`kube restore ${kind}/x ${flags}`);
    t.strictSame(
      [status, /runs again|containers restart/.test(stdout + stderr)],
      [0, runs],
      JSON.stringify([fields, flags]),
    );
  }
});

test("the key of the Secrets does not vouch for another kind", async (t, client, kvcli) => {
  await client.put(`${root}secrets/default/kept`, sealed("k"));
  await client.put(`${root}ingress/default/lost`, sealed("k"));
  await client.delete(`${root}ingress/default/lost`);
  t.match(await kvcli("kube restore ing/lost -y"), { status: 1, stdout: /no object of its kind/ });
});

test("a key that is retired while the plan waits is noticed", async (t, client) => {
  const [lost, kept] = [`${root}secrets/default/lost`, `${root}secrets/default/kept`];
  await client.putAll([
    [lost, sealed("old")],
    [kept, sealed("old")],
  ]);
  const cluster = { ...JOB, client };
  const scope = await scopeOf(cluster, { words: ["secret/lost"] });
  const plan = await planObjects(cluster, {
    scope,
    from: (await client.delete(lost)).revision - 1,
    rollsBack: false,
  });
  t.equal(plan.puts.length, 1);
  await client.put(kept, sealed("new"));
  t.match(await applyObjects(cluster, plan), {
    isIncomplete: true,
    left: [{ reason: { code: "unknown_key" } }],
  });
  t.notOk(await recordOf(client, "secrets/default/lost"));
});

test("an object comes back only in a version that its definition stores", async (t, client, kvcli) => {
  for (const [versions, stored, spec, result] of [
    [["v1"], ["v1"], {}, /version v1beta1, which its definition no longer has/],
    [["v1beta1", "v1"], ["v1"], { conversion: { strategy: "Webhook" } }, /only the API server can convert/],
    [["v1beta1"], ["v1beta1"], { scope: "Cluster" }, /a different kind or scope/],
    [["v1beta1", "v1"], ["v1beta1", "v1"], {}, "example.com/v1beta1"],
    [["v1beta1", "v1"], ["v1"], {}, "example.com/v1"],
  ] as const) {
    await define(client, ["v1beta1"], ["v1beta1"]);
    await client.put(root + POOL, pool("v1beta1"));
    await client.delete(root + POOL);
    await define(client, versions, stored, spec);
    const at = (await client.history(root + POOL).next()).value!.revision - 1;
    const scope = await scopeOf({ ...JOB, client }, { words: ["namespace/default"] });
    const plan = await planObjects({ ...JOB, client }, { scope, from: at, rollsBack: false });
    if (typeof result !== "string")
      t.match(plan, { isIncomplete: true, puts: { length: 0 }, left: [{ reason: { text: result } }] });
    else {
      t.match(await kvcli("kube restore pool/a -y"), { status: 0 });
      t.hasStrict(await storedAt(client, POOL), { apiVersion: result, metadata: { generation: 2 } });
    }
  }
});

test("a manifest is advised only if the API server would take it", async (t, client, kvcli) => {
  await client.put(`${root}${POOL}-plain`, pool("v2"));
  await client.put(`${root}${POOL}-sealed`, sealed("k"));
  for (const [value, served, stdout] of [
    [pool("v1"), true, /v1; apply the output of --manifests/],
    [pool("v1"), false, /v1; set served: true/],
    [sealed("k"), true, /v1; add that version to status.storedVersions/],
  ] as const) {
    await define(client, ["v1"], ["v1"]);
    await client.put(root + POOL, value);
    await client.delete(root + POOL);
    const versions = [
      { name: "v1", served },
      { name: "v2", storage: true },
    ];
    await define(client, [], ["v2"], { versions, conversion: { strategy: "Webhook" } });
    t.match(await kvcli("kube restore pool/a -y"), { status: 1, stdout });
  }
});

test("a definition is not rolled back below its objects, and keeps its list of stored versions", async (t, client, kvcli) => {
  await define(client, ["v1beta1"], ["v1beta1"]);
  const first = await pointInTime();
  await define(client, ["v1", "v1beta1"], ["v1beta1"]);
  const second = await pointInTime();
  await define(client, ["v1beta1", "v1"], ["v1"]);
  const line = "kube restore crd/pools.example.com -y --at";
  t.match(await kvcli(`${line} ${first}`), {
    status: 1,
    stdout: /stored in version v1, which it did not define at that time/,
  });
  t.match(await kvcli(`${line} ${second}`), { status: 0 });
  t.hasStrict(await storedAt(client, DEFINITION.slice(root.length)), {
    metadata: { generation: 3 },
    status: { storedVersions: ["v1", "v1beta1"] },
  });
});

test("a rollback and its undo look like updates, also after a controller has answered", async (t, client, kvcli) => {
  await define(client, ["v1"], ["v1"]);
  await client.put(root + POOL, pool("v1", 1, { size: 3 }));
  const at = await pointInTime();
  await client.put(root + POOL, pool("v1", 2, { size: 0 }));
  const [, undo] =
    /to undo this: kvcli (.*)/.exec((await kvcli(`kube restore pool/a -y --at ${at}`)).stderr) ?? [];
  t.hasStrict(await storedAt(client, POOL), {
    metadata: { generation: 3 },
    spec: { size: 3 },
    status: { observedGeneration: 2 },
  });
  await client.put(root + POOL, pool("v1", 3, { size: 3 }));
  t.match(await kvcli(`${undo} -y`), { status: 0, stderr: /to undo this/ });
  t.hasStrict(await storedAt(client, POOL), {
    metadata: { generation: 4 },
    spec: { size: 0 },
    status: { observedGeneration: 3 },
  });
  await client.put(root + POOL, pool("v1", 5, { size: 9 }));
  t.match(await kvcli(`${undo} -y`), { status: 1, stdout: /it has been modified since/ });
  t.match(await kvcli("kube restore --undo 1 -y"), { status: 2, stderr: /no restore 1/ });
});

test("an undo makes nothing terminating again that would take a user's later work with it", async (t, client, kvcli) => {
  const put = (path: string, value: string) => client.put(root + path, value);
  const terminating = { deletionTimestamp: "2030-01-01T00:00:00Z" };
  for (const [index, [path, value, stays]] of (
    [
      ["configmaps/NS/newer", object("newer"), true],
      ["configmaps/NS/restored", object("restored", [], 1), true],
      ["configmaps/NS/survivor", object("survivor", [], 1), true],
      ["clusterroles/NS", object("dependent", ["NS"]), true],
      ["configmaps/NS/kube-root-ca.crt", object("by Kubernetes"), false],
      ["configmaps/default/NS", object("elsewhere"), false],
    ] as const
  ).entries()) {
    const name = `shop${index}`;
    await put(`namespaces/${name}`, object(name));
    for (const uid of ["restored", "survivor"]) await put(`configmaps/${name}/${uid}`, object(uid));
    await put(`namespaces/${name}`, object(name, [], 0, terminating));
    await client.delete(`${root}configmaps/${name}/restored`);
    // A real rescue would wait for the deletion to stop.
    const { revision } = await client.get("x");
    const mark = { put: markKeyOf({ ...JOB, client }, revision), value: "" };
    const puts = [`namespaces/${name}`, `configmaps/${name}/restored`].map((one) => ({
      put: root + one,
      value: object(one.replace(/.*\//, "")),
    }));
    await client.txn({ do: [mark, ...puts] });
    await put(path.replace("NS", name), value.replace("NS", name));
    const { status } = await kvcli(`kube restore --undo ${revision} -y`);
    t.same(
      [status, isTerminating(await storedAt(client, `namespaces/${name}`))],
      [Number(stays), !stays],
      path,
    );
  }
});

test("a rollback leaves what no update could change", async (t, client, kvcli) => {
  await define(client, ["v1"], ["v1"]);
  const withFields = (fields: object) => JSON.stringify({ ...JSON.parse(object("x")), ...fields });
  for (const path of ["deployments/default/other", "namespaces/other"])
    await client.put(root + path, sealed("k"));
  for (const [target, path, old, now, stdout] of [
    [
      "cm/x",
      "configmaps/default/x",
      withFields({ data: { a: "1" } }),
      withFields({ data: { a: "2" }, immutable: true }),
      /data.a cannot change/,
    ],
    [
      "node/x",
      "minions/x",
      withFields({ spec: {} }),
      withFields({ spec: { podCIDR: "10.0.0.0/24" } }),
      /spec.podCIDR cannot change/,
    ],
    [
      "pool/a",
      POOL,
      pool("v1", 1, { zone: "a" }),
      pool("v1", 2, { zone: "b" }),
      /a transition rule for spec.zone/,
    ],
    [
      "deploy/x",
      "deployments/default/x",
      sealed("k", "1"),
      sealed("k", "2"),
      /cannot increment its generation/,
    ],
    ["ns/x", "namespaces/x", sealed("k", "1"), sealed("k", "2"), /keep its status; add --force/],
    [
      "cj/x",
      "cronjobs/default/x",
      withFields({ apiVersion: "batch/v1beta1", spec: { suspend: true } }),
      withFields({ apiVersion: "batch/v1", spec: { suspend: false } }),
      /stored as batch\/v1beta1.*convert the output/,
    ],
  ] as const) {
    await client.put(root + path, old);
    const at = await pointInTime();
    const { revision } = await client.put(root + path, now);
    t.match(await kvcli(`kube restore ${target} -y --at ${at}`), { status: 1, stdout });
    t.equal((await recordOf(client, path))?.modRevision, revision);
  }
});

test("an encrypted object that may be a dependant is named", async (t, client, kvcli) => {
  await client.putAll([
    [`${root}deployments/default/web`, object("web")],
    [`${root}secrets/default/tls`, sealed("k")],
  ]);
  for (const path of ["deployments/default/web", "secrets/default/tls"]) await client.delete(root + path);
  t.match(await kvcli("kube restore deploy/web -y"), {
    status: 1,
    stdout: /leave secret\/tls.*by name.*restored: 1 put/s,
  });
});

test("an encrypted volume stays out, because its files might be erased", async (t, client, kvcli) => {
  for (const name of ["kept", "lost"]) await client.put(`${root}persistentvolumes/${name}`, sealed("k"));
  await client.delete(`${root}persistentvolumes/lost`);
  t.match(await kvcli("kube restore pv/lost -y"), {
    status: 1,
    stdout: /cannot determine whether Kubernetes would erase/,
  });
  t.notOk(await recordOf(client, "persistentvolumes/lost"));
});

test("a beta version comes back only if another object has it", async (t, client, kvcli) => {
  const put = (name: string, apiVersion: string) =>
    client.put(`${root}cronjobs/default/${name}`, JSON.stringify({ apiVersion, metadata: { uid: name } }));
  await put("lost", "batch/v1beta1");
  await client.delete(`${root}cronjobs/default/lost`);
  await put("kept", "batch/v1");
  t.match(await kvcli("kube restore cj/lost -y"), { status: 1, stdout: /may no longer read/ });
  t.notOk(await recordOf(client, "cronjobs/default/lost"));
  await put("kept", "batch/v1beta1");
  t.match(await kvcli("kube restore cj/lost -y"), { status: 0 });
});

test("a definition comes back only after the webhook that converts its versions", async (t, client, kvcli) => {
  const webhook = { clientConfig: { service: { namespace: "default", name: "hook" } } };
  await define(client, ["v1", "v2"], ["v2"], { conversion: { strategy: "Webhook", webhook } });
  await client.delete(DEFINITION);
  const line = "kube restore crd/pools.example.com -y";
  t.match(await kvcli(line), { status: 1, stdout: /no longer exists; restore service\/hook -n default/ });
  t.notOk((await client.get(DEFINITION)).record);
  await client.put(`${root}services/specs/default/hook`, object("hook"));
  t.match(await kvcli(line), { status: 0 });
});

test("an object stays out if its encrypted definition has changed", async (t, client, kvcli) => {
  await client.putAll([
    [DEFINITION, sealed("k", "1")],
    [root + POOL, pool("v1")],
  ]);
  const at = await pointInTime();
  await client.delete(root + POOL);
  await client.put(DEFINITION, sealed("k", "2"));
  t.match(await kvcli(`kube restore ns/default -y --at ${at}`), {
    status: 1,
    stdout: /its definition is encrypted, and has changed/,
  });
  t.notOk(await recordOf(client, POOL));
});

test("a change between two integers that round to one double is restored", async (t, client, kvcli) => {
  const path = `${root}configmaps/default/big`;
  const withId = (id: string) => object("big", [], { id: 0 }).replace('"id":0', `"id":${id}`);
  await client.put(path, withId("1234567890123456789"));
  const at = await pointInTime();
  await client.put(path, withId("1234567890123456790"));
  t.match(await kvcli(`kube restore configmap/big -n default --at ${at} --yes`), { status: 0 });
  t.match(Buffer.from((await client.get(path)).record?.value ?? "").toString(), '"id":1234567890123456789}');
});
