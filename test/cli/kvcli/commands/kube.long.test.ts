import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateIdentity, identityToRecipient } from "age-encryption";
import t from "tap";
import { parseAllDocuments } from "yaml";
import type { TimelineReport } from "../../../../src/gateway/console/reports.ts";
import { timelineReport } from "../../../../src/gateway/process/console/kube-reports.ts";
import { pause } from "../../../../src/system/io/system-timers.ts";
import { applyObjects } from "../../../../src/tools/kube/past/apply.ts";
import { planObjects } from "../../../../src/tools/kube/past/object-restore.ts";
import { scopeOf } from "../../../../src/tools/kube/past/scope.ts";
import { withDirectory } from "../../../framework/clusters/with-cluster.ts";
import { replay, valuesOf } from "../../../framework/etcd/recorded-kubernetes.ts";
import { JOB, object, pointInTime, recordOf, root, storedAt, testsOf } from "./kube-cluster.ts";

const test = testsOf(t);

test("the verbs tell the story of a namespace in Kubernetes' words", async (t, client, kvcli) => {
  const { revision } = await client.get("x");
  await replay(client);
  const { stdout, stderr } = await kvcli("kube changes -n shop");
  t.match(stdout, /changed +deployment\/web -n shop {2}manager=kubectl\n +spec.replicas: 3 → 5\n/);
  t.match(stdout, /manager=kubectl-set\n +spec.template.spec.containers\[web\].image: web:1.4 → web:1.5\n/);
  t.match(stdout, /^\S+ +created +namespace\/shop.*\n +also created configmap\/settings, /);
  t.match(stdout, "\n    scaled web from 3 to 5; 2 Pods created\n");
  t.match(stdout, /deleted +namespace\/shop\n +9 Pods, 2 ReplicaSets, .* more deleted\n$/);
  t.ok(stdout.split("\n").length < 16, "it fits a screen");
  t.notMatch(stdout, /event\/|pod\/|status\.|persistentvolume\//);
  t.match(stderr, /the history reaches back to 2.*no backup in \/nonexistent/);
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

test("the timeline leaves out Kubernetes' own objects, and a program's endless notes", async (t, client, kvcli) => {
  const by = (manager: string, spec = 0) =>
    object("x", [], spec, { managedFields: [{ manager, time: `${100 + spec}` }] });
  const automatic = `${root}apiregistration.k8s.io/apiservices/v1.example.com`;
  const labels = { "kube-aggregator.kubernetes.io/automanaged": "true" };
  await client.put(automatic, object("a", [], 0, { labels }));
  await client.delete(automatic);
  await client.put(`${root}flowschemas/exempt`, by("api-priority-and-fairness-config-producer-v1"));
  for (let spec = 0; spec <= 12; spec++)
    await client.putAll([
      [`${root}configmaps/default/notes`, by("cluster-autoscaler", spec)],
      [`${root}configmaps/default/mine`, by("kubectl-edit", spec)],
    ]);
  const { stdout, stderr } = await kvcli("kube changes");
  t.notMatch(stdout, /apiservice|flowschema/);
  t.same([stdout.match(/changed.*notes/g)?.length, stdout.match(/changed.*mine/g)?.length], [10, 12]);
  t.match(stderr, "--all shows 5 more changes");
  t.equal((await kvcli("kube changes cm/notes")).stdout.match(/changed/g)?.length, 12);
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
  t.match(manifests.stderr, /secret\/database -n shop is omitted/);
  await client.put(`${root}services/specs/default/other`, valuesOf("services/specs/shop/web")[0]!);
  await client.delete(`${root}persistentvolumes/shop`);
  const warnings =
    /volume contents.*as Lost.*reserve.*other -n default has taken its address 10\..*its node port 3/s;
  t.match(
    (await kvcli("kube restore ns/shop --manifests")).stderr,
    /^(?!.*(its address|as Lost|to reserve)).*stays Pending.*taken its node port/s,
    "manifests have warnings of their own",
  );
  t.match(await kvcli("kube restore ns/shop"), { status: 2, stderr: /--yes is required/ });
  t.match(await kvcli("kube restore ns/shop --dry-run -q"), { status: 0, stderr: warnings });
  t.equal(await recordOf(client, "namespaces/shop"), undefined);
  t.match(await kvcli("kube restore namespace shop -y"), { status: 0 });
  for (const path of ["namespaces/shop", "secrets/shop/database", "example.com/widgets/shop/first"])
    t.ok(valuesOf(path)[0]!.equals((await recordOf(client, path))!.value), path);
  for (const resource of ["pods", "events", "endpointslices", "services/endpoints"])
    t.equal((await client.count({ prefix: `${root}${resource}/` })).count, 0, resource);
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
  const story = (await kvcli("kube changes -n shop")).stdout;
  const [, number] = /restored +namespace\/shop +restore=(\d+)\n.* restored\n$/s.exec(story) ?? [];
  t.match(
    (await kvcli("kube changes secret/database")).stdout,
    `restored     secret/database -n shop  restore=${number}\n`,
  );
  await client.put(`${root}configmaps/shop/kube-root-ca.crt`, object("made by Kubernetes"));
  const [, again] =
    /to undo this: kvcli (.*)/.exec((await kvcli(`kube restore --undo ${number} -y`)).stderr) ?? [];
  t.match(await kvcli("kube get -n shop"), { status: 1 }, "an undo leaves nothing in the namespace");
  t.match(await kvcli(`${again} -y`), { status: 0, stdout: /^put namespace\/shop/ });
  t.equal((await client.count({ prefix: `${root}kvd` })).count, 0, "no mark stays");
  t.match((await client.operator.audit()).entries[0]?.detail, "kvd-restore-");
  await client.put(`${root}configmaps/shop/settings`, object("another"));
  t.match(await kvcli("kube restore ns/shop"), {
    status: 0,
    stdout: /its name is now used by another object.*nothing to restore/s,
  });
});

test("the backup goes on where the history ends", (t, client, kvcli, kvadm) =>
  withDirectory(async (directory) => {
    const backup = join(directory, "backup");
    const near = { KVD_BACKUP_DIR: "", HOME: directory };
    await kvadm(`backup run --to ${backup}`, near);
    const before = await pointInTime();
    await replay(client);
    await kvadm(`backup run --to ${backup} --full-every 1ms`);
    await client.compact((await client.put("x", "")).revision, { force: true });
    t.match((await kvcli("kube restore ns/shop -y")).stderr, /no deletion of namespace\/shop.*--from/);
    t.match(await kvcli(`kube restore ns/shop --dry-run --from ${backup}`), {
      status: 0,
      stdout: /put secret/,
    });
    await client.put(`${root}configmaps/default/new`, object("new"));
    t.match(await kvcli("kube changes", near), {
      stdout: /scaled web from 3 to 5; 2 Pods created.*deleted +namespace\/shop.*created +configmap\/new/s,
      stderr: /and the backup in \S+ (to|has only)/,
    });
    t.match(await kvcli(`kube restore deploy/web -n shop --at ${before}`, near), {
      status: 2,
      stderr: /did not exist at that time/,
    });
    t.match(await kvcli("kube restore ns/shop -y", near), {
      status: 0,
      stdout: /put secret\/database/,
    });
    t.ok(valuesOf("namespaces/shop")[0]!.equals((await recordOf(client, "namespaces/shop"))!.value));
  }));

test("an encrypted backup asks for its identity", (t, client, kvcli, kvadm) =>
  withDirectory(async (directory) => {
    const [near, file, identity] = [
      { KVD_BACKUP_DIR: join(directory, "backup") },
      join(directory, "key"),
      await generateIdentity(),
    ];
    const backUp = `backup run --to ${near.KVD_BACKUP_DIR} --encrypt-to ${await identityToRecipient(identity)}`;
    writeFileSync(file, identity);
    await client.put(`${root}configmaps/default/a`, object("a"));
    await kvadm(backUp);
    await pointInTime();
    const { revision } = await client.delete(`${root}configmaps/default/a`);
    await kvadm(backUp);
    await client.compact(revision);
    t.match(await kvcli("kube changes", near), { status: 0, stderr: /is encrypted.*--identity/ });
    t.match(await kvcli("kube restore cm/a -y", near), { status: 2, stderr: /is encrypted.*--identity/ });
    t.match((await kvcli(`kube changes --identity ${file}`, near)).stdout, /deleted +configmap\/a/);
    t.match(await kvcli(`kube restore cm/a -y --identity ${file}`, near), {
      status: 0,
      stdout: /restored: 1 put/,
    });
  }));

test("a restore takes several objects, a selector or a release", async (t, client, kvcli) => {
  const put = (name: string, spec: number, metadata = {}) =>
    client.put(`${root}configmaps/default/${name}`, object(name, [], spec, metadata));
  const remove = async (...names: readonly string[]) => {
    for (const name of names) await client.delete(`${root}configmaps/default/${name}`);
  };
  const specOf = async (name: string) => (await storedAt(client, `configmaps/default/${name}`))?.["spec"];
  await put("a", 1, { labels: { app: "web" } });
  await put("b", 1, { labels: { app: "db" } });
  await remove("a");
  await put("b", 2, { labels: { app: "db" } });
  await remove("b");
  t.match(await kvcli("kube restore cm a b -y"), { status: 0 });
  t.strictSame([await specOf("a"), await specOf("b")], [1, 2], "each has its last state");
  await remove("a", "b");
  t.match(await kvcli("kube restore -l app=web,!x -y"), {
    status: 0,
    stdout: /^put configmap\/a .*\nplan: 1 to put/,
  });
  t.match(await kvcli("kube restore -l app=( -y"), { status: 2, stderr: /not a label selector/ });
  t.match(await kvcli("kube restore -l app=none -y"), {
    status: 2,
    stderr: /no deletion of objects with app=none/,
  });
  const record = "sh.helm.release.v1.web.v1";
  await put("c", 1, {
    annotations: { "meta.helm.sh/release-name": "web", "meta.helm.sh/release-namespace": "default" },
  });
  await put(record, 1, { labels: { status: "deployed" } });
  await put(record, 2, { labels: { status: "uninstalling" } });
  await remove("c", record);
  t.match(await kvcli("kube restore --release web -y"), { status: 0, stdout: /restored: 2 put/ });
  t.equal(await specOf(record), 1, "Helm finds the release deployed");
});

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
  const scope = await scopeOf(registry, { words: ["deployments.apps/web"] });
  const plan = await planObjects(registry, { scope, from: at, rollsBack: true });
  await client.put(key, object("web", [], 7));
  t.match(await applyObjects(registry, plan), { left: [{ reason: "changed" }] });
  const line = `kube restore deploy/web -y --at ${at.toISOString()}`;
  t.match((await kvcli(`${line} --if-absent`)).stdout, "nothing to restore");
  t.match((await kvcli(line)).stdout, /spec: 7 → 3\n.*restored: 1 put/s);
  await client.put(`${root}namespaces/sealed`, "k8s:enc:kms:v2:");
  for (const [wrong, stderr] of [
    ["kube restore ns/sealed", /cannot determine when its deletion began/],
    [line.replace("web", "wbe"), /did not exist at that time/],
    ["kube restore deploy/web", /it exists, and --at/],
    ["kube restore deploy", /specify one or more objects/],
    ["kube restore deplyo/web", /unknown kind 'deplyo'/],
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
  const [, at] = /also deleted earlier.* (--at \S+)/.exec((await kvcli(line)).stderr) ?? [];
  t.match(await kvcli(`${line} ${at}`), { status: 1, stdout: /its name is now used by another object/ });
  t.match(await kvcli(`${line} ${at} --manifests`), { status: 0, stdout: /spec: 1/ });
  t.match(await kvcli(`${line} ${at} --manifests --if-absent`), { status: 1, stdout: /^$/ });
});

test("kubectl's other spellings work", async (t, client, kvcli) => {
  t.match(await kvcli("kube get all"), { status: 0, stdout: "namespace/default" });
  t.match(await kvcli("kube get deploy,svc"), { status: 2, stderr: "is not one KIND" });
  await replay(client);
  for (const words of ["deployments.v1.apps", "widgets.v1.example.com", "crds", "svc -A -n other"])
    t.match((await kvcli(`kube changes ${words}`)).stdout, "created", words);
});

test("the pages of the console miss no change and repeat none", async (t, client) => {
  const names = Array.from({ length: 240 }, (_, index) => `${1000 + index}`);
  for (let index = 0; index < names.length; index += 30)
    await client.putAll(
      names.slice(index, index + 30).map((name) => [`${root}pods/a/${name}`, object(name)]),
    );
  const asked = {
    kind: "timeline",
    object: "pods",
    namespace: "a",
    identity: undefined,
    sinceMs: 0,
    isAll: false,
  } as const;
  const found: string[] = [];
  let page: TimelineReport | undefined;
  do {
    page = await timelineReport({ ...JOB, client }, { ...asked, end: page?.next });
    found.push(...page.rows.map(({ object }) => object.slice("pod/".length)));
  } while (page.next !== undefined);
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
    stdout: /its CustomResourceDefinition/,
  });
  t.match(
    (await kvcli("kube restore crd/widgets.example.com -y")).stdout,
    /^put custom.*\nput widgets.* -n default.*\nleave widgets.* -n gone/,
  );
});
