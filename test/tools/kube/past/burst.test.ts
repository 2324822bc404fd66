import t from "tap";
import { nameAt } from "../../../../src/tools/kube/objects/names.ts";
import { BurstSearch } from "../../../../src/tools/kube/past/burst.ts";
import type { Scope } from "../../../../src/tools/kube/past/scope.ts";

const RECORD = "secrets/default/sh.helm.release.v1.web.v1";
const SETTINGS = "configmaps/default/settings";
const SCOPE: Scope = {
  label: "web",
  targets: [],
  namespace: undefined,
  readsValues: true,
  release: "web",
  has: ({ name }) => /\.web\.|settings/.test(name),
};

const json = (metadata: object) => JSON.stringify({ apiVersion: "v1", metadata: { uid: "1", ...metadata } });
const marked = (status: string) => json({ labels: { status } });
const SEALED = "k8s:enc:aescbc:v1:k:x";
const HOOK = json({ annotations: { "helm.sh/hook": "pre-delete" } });

/** The second at which the last burst begins. Each write has its second, its path, and a value unless it deletes. */
function startOf(...writes: readonly (readonly [number, string, string?])[]): number | undefined {
  const search = new BurstSearch(SCOPE);
  const values = new Map<string, Uint8Array | undefined>([[SETTINGS, Buffer.from(json({}))]]);
  for (const [second, path, text] of writes) {
    const value = text === undefined ? undefined : Buffer.from(text);
    const stamp = { revision: second, time: new Date(1000 * second), author: undefined };
    search.see(nameAt(path)!, { key: Buffer.from(path), ...stamp, value, previous: values.get(path) });
    values.set(path, value);
  }
  return search.last?.start.revision;
}

t.test("an uninstall begins with its first write, however long its hooks take", async (t) => {
  const [deployed, uninstalling] = [marked("deployed"), marked("uninstalling")];
  const end = [
    [901, SETTINGS],
    [1500, RECORD],
  ] as const;
  t.equal(
    startOf([1, RECORD, deployed], [100, RECORD, uninstalling], [900, RECORD, uninstalling], ...end),
    100,
  );
  t.equal(
    startOf(
      [1, RECORD, SEALED],
      [100, RECORD, SEALED],
      [101, "jobs/default/a", HOOK],
      [900, RECORD, SEALED],
      ...end,
    ),
    100,
  );
});

t.test("a deletion long after a failed uninstall is a command of its own", async (t) => {
  t.equal(
    startOf([1, RECORD, marked("deployed")], [100, RECORD, marked("uninstalling")], [900, SETTINGS]),
    900,
  );
});

t.test("the hook of another release says nothing about an encrypted record", async (t) => {
  const other = [
    [101, RECORD.replace("web", "db"), SEALED],
    [102, "jobs/default/a", HOOK],
  ] as const;
  t.equal(
    startOf([1, RECORD, SEALED], [100, RECORD, SEALED], ...other, [900, RECORD, SEALED], [901, SETTINGS]),
    900,
  );
});
