import { join } from "node:path";
import t, { type Test } from "tap";
import { parseAllDocuments } from "yaml";
import { KVADM } from "../../../../src/cli/kvadm.ts";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import type { Client } from "../../../../src/client/client.ts";
import { pause } from "../../../../src/io/system-timers.ts";
import { type ChangesQuery, latestChanges } from "../../../../src/kube/past/changes.ts";
import { applyObjects, planObjects } from "../../../../src/kube/past/object-restore.ts";
import { selectorOf, targetOf } from "../../../../src/kube/past/registry.ts";
import { withSharedCluster } from "../../../e2e/shared-cluster.ts";
import { withDirectory } from "../../../e2e/with-cluster.ts";
import { replay, valuesOf } from "../../../kube/recorded.ts";
import { runAt } from "../../run-at.ts";

type Program = (line: string) => ReturnType<typeof runAt>;
const root = "/registry/";
const JOB = { root, signal: new AbortController().signal, onProgress() {}, onNote() {} };

function test(
  title: string,
  body: (t: Test, client: Client, kvcli: Program, kvadm: Program) => Promise<void>,
) {
  t.test(title, { timeout: 120_000 }, (t) =>
    withSharedCluster(async (cluster, client) => {
      const [kvcli, kvadm] = [KVCLI, KVADM].map(
        (program) => (line: string) => runAt(cluster, program, line.split(" "), "30s"),
      );
      await client.compact((await client.put(`${root}namespaces/default`, object("default"))).revision);
      await body(t, client, kvcli!, kvadm!);
    }, 1),
  );
}

function object(uid: string, owners: readonly string[] = [], spec = 0): string {
  return JSON.stringify({
    apiVersion: "v1",
    metadata: { uid, ownerReferences: owners.map((uid) => ({ uid })) },
    spec,
  });
}

const recordOf = async (client: Client, path: string) => (await client.get(root + path)).record;

test("the verbs tell the story of a namespace in Kubernetes' words", async (t, client, kvcli) => {
  const { revision } = await client.get("x");
  await replay(client);
  const { stdout, stderr } = await kvcli("kube changes -n shop");
  t.match(stdout, /changed +deployment\/web -n shop {2}manager=kubectl\n +spec.replicas: 3 → 5\n/);
  t.match(stdout, /manager=kubectl-set\n +spec.template.spec.containers\[web\].image: web:1.4 → web:1.5\n/);
  t.match(stdout, /terminating +namespace\/shop\n.*deleted +namespace\/shop\n/s);
  t.notMatch(stdout, /event\/|status\.|persistentvolume\//);
  t.match(stderr, /the history does not reach back that far/);
  t.match((await kvcli("kube changes --all")).stdout, /event\/.*status.phase: /s);
  t.match(
    (await kvcli("kube changes widget first -o json")).stdout,
    /^(.*"widgets.example.com\/first".*\n){2}$/,
  );
  t.match((await kvcli(`history ${root}deployments/shop/web --decode`)).stdout, "\n  spec.replicas: 3 → 5\n");
  const secret = `${root}secrets/shop/database`;
  const { revision: then } = await client.put(secret, valuesOf("secrets/shop/database")[0]!);
  const decoding = [
    `get ${secret}`,
    `get --prefix ${secret}`,
    `history ${secret}`,
    `watch ${secret} --from ${then} --once`,
  ];
  const lines = decoding.flatMap((line) =>
    ["table", "json", "value"].map((format) => `${line} --decode -o ${format}`),
  );
  for (const line of [...lines, `diff ${secret} --from ${revision}`]) {
    t.match((await kvcli(line)).stdout, /^(?!.*(swordfish|c3dvcmRm|value_b64)).*\(masked\)/s, line);
    t.match((await kvcli(`${line} --show-secrets`)).stdout, "c3dvcmRmaXNo");
  }
  await client.delete(secret);
  t.match((await kvcli(`diff --from ${then}`)).stderr, "kvcli kube restore");
});

test("a namespace comes back from before it was terminating", async (t, client, kvcli) => {
  await replay(client);
  t.match(await kvcli("kube restore deploy/web -n shop -y"), {
    status: 1,
    stdout: /its namespace is deleted/,
  });
  const manifests = await kvcli("kube restore ns/shop --manifests");
  const kinds = parseAllDocuments(manifests.stdout).map((document) => document.get("kind"));
  t.match(kinds.join(), /^Namespace,(?!.*(Secret|ReplicaSet|ServiceAccount|Pod)).*Deployment/);
  t.notMatch(manifests.stdout, /uid:|clusterIP|^status:|country: no/m);
  t.match(manifests.stderr, /secret\/database -n shop is left out/);
  await client.put(`${root}services/specs/default/other`, valuesOf("services/specs/shop/web")[0]!);
  await client.delete(`${root}persistentvolumes/shop`);
  const warnings =
    /content of a volume.*as Lost.*reserve.*other -n default has taken its address 10\..*its node port 3/s;
  t.match(
    (await kvcli("kube restore ns/shop --manifests")).stderr,
    /^(?!.*(its address|as Lost|to reserve)).*stays Pending.*taken its node port/s,
    "manifests have warnings of their own",
  );
  t.match(await kvcli("kube restore ns/shop"), { status: 2, stdout: warnings, stderr: /needs --yes/ });
  t.equal(await recordOf(client, "namespaces/shop"), undefined);
  t.match(await kvcli("kube restore namespace shop -y"), { status: 0 });
  for (const path of ["namespaces/shop", "secrets/shop/database", "example.com/widgets/shop/first"])
    t.ok(valuesOf(path)[0]!.equals((await recordOf(client, path))!.value), path);
  for (const folder of ["pods", "events", "endpointslices", "services/endpoints"])
    t.equal((await client.count({ prefix: `${root}${folder}/` })).count, 0, folder);
  const [namespace, account, owner] = await Promise.all(
    ["namespaces/shop", "serviceaccounts/shop/default", "deployments/shop/web"].map((path) =>
      recordOf(client, path),
    ),
  );
  const { items } = await client.range({ prefix: `${root}replicasets/` });
  t.equal(account!.modRevision, namespace!.modRevision, "no controller can come in between");
  t.strictSame(
    items.map(({ record }) => record.modRevision),
    [owner!.modRevision, owner!.modRevision],
  );
  await client.put(`${root}configmaps/shop/settings`, object("another"));
  t.match(await kvcli("kube restore ns/shop"), {
    status: 0,
    stdout: /another object has its name.*nothing to restore/s,
  });
});

test("a backup has the moment before the deletion too", (t, client, kvcli, kvadm) =>
  withDirectory(async (directory) => {
    const backup = join(directory, "backup");
    await kvadm(`backup run --to ${backup}`);
    await replay(client);
    await kvadm(`backup run --to ${backup}`);
    await client.compact((await client.put("x", "")).revision);
    t.match((await kvcli("kube restore ns/shop -y")).stderr, /no deletion of namespace\/shop.*--from/);
    t.match(await kvcli(`kube restore ns/shop -y --from ${backup}`), {
      status: 0,
      stdout: /put secret\/database/,
    });
    t.ok(valuesOf("namespaces/shop")[0]!.equals((await recordOf(client, "namespaces/shop"))!.value));
  }));

test("owners precede their dependants, and an orphan stays away", async (t, client, kvcli) => {
  const prefix = `${root}configmaps/default/`;
  const chain = Array.from(
    { length: 100 },
    (_, index) => [prefix + index, object(`${index}`, [`${index + 1}`])] as const,
  );
  await client.putAll([...chain, [`${prefix}ä`, object("ä", ["ö"])], [`${prefix}ö`, object("ö", ["ä"])]]);
  await client.deleteRange({ prefix });
  t.match(await kvcli("kube restore cm/5 -y"), { status: 1, stdout: /0 to put, 6 to leave/ });
  t.match((await kvcli("kube restore cm/99 -y")).stdout, "restored: 100 put");
  const revisions = await Promise.all(
    chain.map(async ([key]) => (await client.get(key)).record!.modRevision),
  );
  t.strictSame(
    revisions,
    revisions.toSorted((left, right) => right - left),
  );
  t.match((await kvcli("kube restore cm/ä -y")).stdout, "restored: 2 put", "a circle of owners");
  await client.deleteRange({ start: `${prefix}0`, end: `${prefix}10` });
  t.match((await kvcli("kube restore cm/99 -y")).stdout, "restored: 2 put", "a repeat completes a family");
});

test("--at rolls an object back, but never over a change after the plan", async (t, client, kvcli) => {
  const key = `${root}deployments/default/web`;
  await client.put(key, object("web", [], 3));
  await pause(5);
  const at = new Date();
  await pause(5);
  await client.put(key, object("web", [], 5));
  const registry = { ...JOB, client };
  const target = await targetOf(registry, { object: "deployments.apps/web", namespace: undefined });
  const plan = await planObjects(registry, { target, from: at, rollsBack: true });
  await client.put(key, object("web", [], 7));
  t.match(await applyObjects(registry, plan), { left: [{ reason: "changed" }] });
  const line = `kube restore deploy/web -y --at ${at.toISOString()}`;
  t.match((await kvcli(`${line} --if-absent`)).stdout, "nothing to restore");
  t.match((await kvcli(line)).stdout, /spec: 7 → 3\n.*restored: 1 put/s);
  await client.put(`${root}namespaces/sealed`, "k8s:enc:kms:v2:");
  for (const [wrong, stderr] of [
    ["kube restore ns/sealed", /cannot tell when its deletion began/],
    [line.replace("web", "wbe"), /did not exist then/],
    ["kube restore deploy/web", /it exists, and --at/],
    ["kube restore deploy", /name one object/],
    ["kube restore deplyo/web", /no kind is named 'deplyo'/],
    ["kube changes --etcd-prefix /other", /no keys below \/other\//],
  ] as const)
    t.match(await kvcli(wrong), { stdout: /^$/, stderr }, wrong);
});

test("an object that was made anew, or deleted twice, can get its first content", async (t, client, kvcli) => {
  const key = `${root}configmaps/default/twice`;
  for (const life of [1, 2]) {
    await client.put(key, object(`${life}`, [], life));
    await pause(5);
    await client.delete(key);
  }
  const line = "kube restore cm/twice -y";
  const [, at] = /deleted earlier too.* (--at \S+)/.exec((await kvcli(line)).stderr) ?? [];
  t.match(await kvcli(`${line} ${at}`), { status: 1, stdout: /another object has its name/ });
  t.match(await kvcli(`${line} ${at} --manifests`), { status: 0, stdout: /spec: 1/ });
  t.match(await kvcli(`${line} ${at} --manifests --if-absent`), { status: 1, stdout: /^$/ });
});

test("kubectl's other spellings work", async (t, client, kvcli) => {
  await replay(client);
  for (const words of ["deployments.v1.apps", "widgets.v1.example.com", "crds", "svc -A -n other"])
    t.match((await kvcli(`kube changes ${words}`)).stdout, "created", words);
});

test("the pages of the latest changes miss none and repeat none", async (t, client) => {
  const registry = { ...JOB, client };
  const first = (await client.get("x")).revision + 1;
  const names = Array.from({ length: 450 }, (_, index) => `${1000 + index}`);
  for (let index = 0; index < names.length; index += 30)
    await client.putAll(
      names.slice(index, index + 30).map((name) => [`${root}pods/a/${name}`, object(name)]),
    );
  const selector = await selectorOf(registry, { object: "pods", namespace: "a" });
  const found: string[] = [];
  for (let last: number | undefined = (await client.get("x")).revision; last !== undefined; ) {
    const query: ChangesQuery = { ...selector, first, last, isAll: false, showsSecrets: false };
    const { rows, next } = await latestChanges(registry, query, (change) => change);
    found.push(...rows.map(({ name }) => name.name));
    last = next;
  }
  t.strictSame(found, names.toReversed());
});

test("a definition comes back with its objects, where their namespace exists", async (t, client, kvcli) => {
  const definition = "apiextensions.k8s.io/customresourcedefinitions/widgets.example.com";
  await client.put(root + definition, valuesOf(definition).at(-1)!);
  for (const place of ["default", "gone"])
    await client.put(`${root}example.com/widgets/${place}/a`, object(place));
  await client.deleteRange({ start: root + definition, end: `${root}f` });
  t.match(await kvcli("kube restore widgets.example.com/a -y"), {
    status: 1,
    stdout: /definition of its kind/,
  });
  t.match(
    (await kvcli("kube restore crd/widgets.example.com -y")).stdout,
    /^put custom.*\nput widgets.* -n default.*\nleave widgets.* -n gone/,
  );
});
