import t from "tap";
import type { Client } from "../../../../src/client/client.ts";
import { textAt } from "../../../../src/tools/kube/objects/tree.ts";
import { object, pointInTime, recordOf, root, storedAt, testsOf } from "./kube-cluster.ts";

const test = testsOf(t);

const SETTINGS = "configmaps/default/settings";
const RESTORE = "kube restore --release web -y";
const annotations = { "meta.helm.sh/release-name": "web", "meta.helm.sh/release-namespace": "default" };
const recordAt = (revision: number) => `secrets/default/sh.helm.release.v1.web.v${revision}`;

/** Makes the writes that Helm makes. An encrypted record shows its status only to the test. */
function helmOn(client: Client, isEncrypted = false) {
  let writes = 0;
  let installs = 0;
  const mark = (status: string, revision = 1) => {
    const plain = object(`${installs}.${revision}`, [], writes++, { labels: { owner: "helm", status } });
    return client.put(
      root + recordAt(revision),
      isEncrypted ? `k8s:enc:aescbc:v1:k:\0${status} ${writes}` : plain,
    );
  };
  const remove = async (...paths: readonly string[]) => {
    for (const path of paths) await client.delete(root + path);
  };
  return {
    mark,
    remove,
    async install() {
      installs++;
      if (isEncrypted && installs === 1)
        await client.put(`${root}secrets/default/witness`, "k8s:enc:aescbc:v1:k:x");
      await remove(SETTINGS, recordAt(1));
      await mark("pending-install");
      await client.put(root + SETTINGS, object(`settings ${installs}`, [], 0, { annotations }));
      await mark("deployed");
    },
    async hook(events: string) {
      await mark("uninstalling");
      await client.put(
        `${root}jobs/default/hook`,
        object("hook", [], 0, { annotations: { "helm.sh/hook": events } }),
      );
      await remove("jobs/default/hook");
    },
    async status() {
      if (isEncrypted)
        return /\0(\S+)/.exec(
          Buffer.from((await recordOf(client, recordAt(1)))?.value ?? []).toString(),
        )?.[1];
      return textAt(await storedAt(client, recordAt(1)), "metadata", "labels", "status");
    },
  };
}

test("a release is deployed again, however far its uninstall has come", async (t, client, kvcli) => {
  const helm = helmOn(client);
  const steps = [
    () => helm.hook("pre-delete"),
    () => helm.hook("pre-delete"),
    () => helm.mark("uninstalling"),
    () => helm.remove(SETTINGS),
    () => helm.hook("post-delete"),
    () => helm.mark("uninstalled"),
    () => helm.remove(recordAt(1)),
  ];
  for (let count = 1; count <= steps.length; count++) {
    await helm.install();
    for (const step of steps.slice(0, count)) await step();
    t.match(await kvcli(RESTORE), { status: 0 }, `after ${count} steps`);
    t.equal(await helm.status(), "deployed");
    t.ok(await recordOf(client, SETTINGS));
  }
});

test("a record that is named or selected comes back deployed too", async (t, client, kvcli) => {
  const helm = helmOn(client);
  for (const scope of ["secret/sh.helm.release.v1.web.v1", "-l owner=helm"]) {
    await helm.install();
    await helm.hook("pre-delete");
    await helm.mark("uninstalling");
    await helm.remove(SETTINGS, recordAt(1));
    t.match(await kvcli(`kube restore ${scope} -y`), { status: 0 });
    t.equal(await helm.status(), "deployed", scope);
  }
});

test("a record from the middle of a command is named", async (t, client, kvcli) => {
  const helm = helmOn(client);
  const named = {
    status: 1,
    stdout: /is incomplete/,
    stderr: /warning: secret\/sh.helm.release.v1.web.v1: a Helm command was running/,
  };
  await helm.install();
  await helm.mark("pending-upgrade");
  const at = await pointInTime();
  await helm.remove(SETTINGS, recordAt(1));
  t.match(await kvcli(`${RESTORE} --at ${at}`), named);
  await helm.install();
  await helm.mark("uninstalling");
  await client.compact((await client.put("other", "")).revision);
  await helm.mark("uninstalling");
  await helm.remove(SETTINGS, recordAt(1));
  t.match(await kvcli(RESTORE), named, "the history lacks the start of the uninstall");
  await helm.install();
  await helm.mark("pending-upgrade");
  await helm.mark("deployed", 2);
  await helm.mark("uninstalling", 2);
  await helm.remove(SETTINGS, recordAt(1), recordAt(2));
  t.match(await kvcli(RESTORE), { status: 0 }, "only the last record counts");
});

test("an old record does not hide a release that was installed again", async (t, client, kvcli) => {
  for (const helm of [helmOn(client), helmOn(client, true)]) {
    await helm.install();
    await helm.mark("deployed", 2);
    await helm.mark("uninstalling", 2);
    await helm.remove(SETTINGS, recordAt(1), recordAt(2));
    await helm.install();
    t.match(await kvcli(RESTORE), {
      status: 1,
      stdout: /web.v2 -n default +\(the release has since been reinstalled/,
    });
    t.equal(await recordOf(client, recordAt(2)), undefined);
  }
});

test("an encrypted record is deployed again, or the restore says that it cannot tell", async (t, client, kvcli) => {
  const helm = helmOn(client, true);
  for (const [hooks, keepsHistory, status] of [
    [[], false, "deployed"],
    [["pre-delete", "pre-delete"], false, "deployed"],
    [["pre-upgrade,pre-delete"], false, "uninstalling"],
    [["pre-delete"], true, "uninstalled"],
  ] as const) {
    await helm.install();
    for (const events of hooks) await helm.hook(events);
    await helm.mark("uninstalling");
    await helm.remove(SETTINGS);
    await helm.hook("post-delete");
    await (keepsHistory ? helm.mark("uninstalled") : helm.remove(recordAt(1)));
    const { status: code, stdout, stderr } = await kvcli(RESTORE);
    t.equal(code, status === "deployed" ? 0 : 1, hooks.join(" "));
    if (code === 1) t.match(stderr + stdout, /run helm rollback.*is incomplete/s);
    t.equal(await helm.status(), status);
    t.ok(await recordOf(client, SETTINGS));
  }
});
