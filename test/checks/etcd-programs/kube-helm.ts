import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ApiServer } from "./api-server.ts";
import { API_SERVER_FLAGS, KvdCluster } from "./kvd-cluster.ts";
import { eventually, type Site } from "./site.ts";

/** Longer than the pause after which kvd takes a deletion for another command. */
const SLOW_HOOK_MS = 65_000;
const PODS = "/api/v1/namespaces/default/pods";

/** The value `hooks` has the events of one ConfigMap each, and `pod` adds a hook that lasts until the check ends it. */
const TEMPLATE = `
{apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}"}, data: {revision: "{{ .Release.Revision }}"}}
{{ range $index, $events := .Values.hooks }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-hook-{{ $index }}
  annotations: {helm.sh/hook: "{{ $events | replace "+" "," }}", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
{{ end }}
{{ if .Values.pod }}
---
apiVersion: v1
kind: Pod
metadata: {name: "{{ .Release.Name }}", annotations: {helm.sh/hook: pre-delete}}
spec: {restartPolicy: Never, containers: [{name: hook, image: hook}]}
{{ end }}
`;
const HOOKS = "hooks={pre-delete,pre-delete,post-delete,post-install+post-upgrade}";

/** Uninstalls releases with the real Helm, and restores them: first with plain records, and then with encrypted ones. */
export async function checkKubeHelm(site: Site): Promise<void> {
  const kvd = await KvdCluster.start(site);
  mkdirSync(join(site.directory, "chart/templates"), { recursive: true });
  site.write("chart/Chart.yaml", "{apiVersion: v2, name: chart, version: 1.0.0}");
  site.write("chart/templates/all.yaml", TEMPLATE);
  const plain = await ApiServer.start(site, 6443, API_SERVER_FLAGS);
  await checkPlain(new Helm(site, kvd, plain));
  await plain.kill();
  const keys = [{ name: "key:10:05", secret: randomBytes(32).toString("base64") }];
  const resources = [{ resources: ["secrets"], providers: [{ aescbc: { keys } }, { identity: {} }] }];
  const kind = { apiVersion: "apiserver.config.k8s.io/v1", kind: "EncryptionConfiguration" };
  site.write("keys.json", JSON.stringify({ ...kind, resources }));
  const sealed = await ApiServer.start(
    site,
    6443,
    `${API_SERVER_FLAGS} --encryption-provider-config=keys.json`,
  );
  await sealed.ask("POST", "/api/v1/namespaces/default/secrets", { metadata: { name: "witness" } });
  await checkEncrypted(new Helm(site, kvd, sealed));
}

async function checkPlain(helm: Helm): Promise<void> {
  await helm.install("slow", "pod=true");
  const slow = Promise.all([helm.run("uninstall slow"), helm.endHook("slow", "Succeeded", SLOW_HOOK_MS)]);
  for (const [name, values, flags] of [
    ["bare", "pod=false", ""],
    ["hooked", HOOKS, ""],
    ["kept", HOOKS, " --keep-history"],
  ] as const) {
    await helm.install(name, values);
    await helm.run(`uninstall ${name}${flags}`);
    await helm.restore(name);
  }
  await helm.install("failed", "pod=true");
  const fail = () =>
    Promise.all([assert.rejects(helm.run("uninstall failed")), helm.endHook("failed", "Failed")]);
  await fail();
  await helm.run("uninstall failed --no-hooks");
  await helm.restore("failed");
  await helm.install("again", HOOKS);
  await helm.run("uninstall again");
  await helm.run("install again chart");
  await helm.refuseToRestore("again", /since been reinstalled/);
  assert.deepEqual(await helm.stateOf("again"), ["deployed", 1]);
  await slow;
  await helm.restore("slow");
}

async function checkEncrypted(helm: Helm): Promise<void> {
  for (const [name, values] of [
    ["sealed-bare", "pod=false"],
    ["sealed-hooked", HOOKS],
  ] as const) {
    await helm.install(name, values);
    await helm.run(`uninstall ${name}`);
    await helm.restore(name);
  }
  for (const [name, values, flags] of [
    ["sealed-shared", "hooks={pre-upgrade+pre-delete}", ""],
    ["sealed-kept", HOOKS, " --keep-history"],
  ] as const) {
    await helm.install(name, values);
    await helm.run(`uninstall ${name}${flags}`);
    await helm.refuseToRestore(name, /run helm rollback with the last revision/);
    await helm.run(`rollback ${name} 2`);
    assert.deepEqual(await helm.stateOf(name), ["deployed", 3]);
  }
}

class Helm {
  readonly #site: Site;
  readonly #kvd: KvdCluster;
  readonly #api: ApiServer;

  constructor(site: Site, kvd: KvdCluster, api: ApiServer) {
    this.#site = site;
    this.#kvd = kvd;
    this.#api = api;
  }

  run(line: string): Promise<string> {
    return this.#site.run("apps", `helm --kubeconfig=${this.#api.config} ${line}`);
  }

  /** Leaves the release at its second revision. */
  async install(name: string, values: string): Promise<void> {
    for (const verb of ["install", "upgrade"]) await this.run(`${verb} ${name} chart --set ${values}`);
  }

  /** There is no kubelet, so this ends the Pod of a hook. */
  async endHook(name: string, phase: string, afterMs = 0): Promise<void> {
    await eventually(
      "the hook runs",
      async () => (await this.#api.attempt("GET", `${PODS}/${name}`)).status === 200,
    );
    await sleep(afterMs);
    await this.#api.ask("PATCH", `${PODS}/${name}/status`, { status: { phase } });
  }

  async stateOf(name: string): Promise<readonly [string, number]> {
    const { info, version } = JSON.parse(await this.run(`status ${name} -o json`));
    return [info.status, version];
  }

  /** The release must be as it was, and take an upgrade. */
  async restore(name: string): Promise<void> {
    await this.#kvd.run(`kvcli kube restore --release ${name} --yes`);
    assert.deepEqual(await this.stateOf(name), ["deployed", 2]);
    assert.deepEqual((await this.#api.ask("GET", `/api/v1/namespaces/default/configmaps/${name}`)).data, {
      revision: "2",
    });
    await this.run(`upgrade ${name} chart`);
    this.#site.say(`${name}: the release is deployed again, and Helm has upgraded it`);
  }

  async refuseToRestore(name: string, reason: RegExp): Promise<void> {
    const { status, stdout, stderr } = await this.#kvd.attempt(`kvcli kube restore --release ${name} --yes`);
    assert.match(stderr + stdout, reason);
    assert.equal(status, 1);
    this.#site.say(`${name}: the restore is incomplete, and says why`);
  }
}
