import assert from "node:assert/strict";
import type { Ended } from "../../framework/processes/programs.ts";
import { KubeadmHost, MANIFEST } from "./kubeadm-host.ts";
import { onAll } from "./packaged-host.ts";
import { eventually, type Site } from "./site.ts";

const MEMBER = "/var/lib/etcd/member";
const RUN = "kvadm migrate run prod --timeout 30s --ignore dry-run";

/** Each fault of a migration gets a clear error, and etcd then starts again with all of its writes. */
export async function checkFailedMigrations(site: Site): Promise<void> {
  // With this flag a killed member surely has writes that are only in its log.
  const all = await KubeadmHost.cluster(site, { "backend-batch-interval": "1h" });
  const [n1, n2, n3] = all;
  const hosts = all.map(({ host }) => host);
  const stopAll = (signal?: NodeJS.Signals) => onAll(all, (one) => one.stopEtcd(signal));
  const runAll = () => onAll(hosts, (host) => host.attempt(RUN));
  const fault = async (what: string, provoke: () => Promise<string>): Promise<void> => {
    await n1.etcdctl("put last", [what]);
    const message = await provoke();
    await onAll(hosts, (host) => host.run("kvadm migrate abort prod"));
    await onAll(all, (one) => one.startEtcd());
    assert.equal(await n3.etcdctl("get last --print-value-only"), `${what}\n`);
    site.say(`${what}: ${message.split("\n")[0]}`);
  };
  await stopAll();
  await onAll(hosts, (host) => host.run(`cp -a ${MEMBER} old`));
  await onAll(all, (one) => one.startEtcd());
  await n1.etcdctl("put last planned");

  n1.host.write("home/odd.yaml", withUnknownFlag(n1.host.read(MANIFEST)));
  site.say(
    `an unknown flag: ${refusal(await n1.host.attempt("kvadm migrate plan odd.yaml --out prod"), 5, /blocking: --warp-drive/)}`,
  );
  site.say(
    `a wrong configuration: ${refusal(await n1.host.attempt("kvadm migrate plan /etc/passwd"), 2, /no etcd option/)}`,
  );
  await n1.host.run("kvadm migrate plan --out prod");
  for (const { host } of [n2, n3]) await n1.host.copyTo(host, "prod");
  await onAll(hosts, (host) => host.run(`${RUN} --dry-run`));
  site.say(`a running etcd: ${refusal(await n1.host.attempt(RUN), 8, /the kubelet runs etcd/)}`);

  await fault("an unknown flag on another machine", async () => {
    await stopAll();
    const manifest = n2.host.read("etc/kubernetes/etcd.yaml");
    n2.host.write("etc/kubernetes/etcd.yaml", withUnknownFlag(manifest));
    const ended = await n2.host.attempt(RUN);
    n2.host.write("etc/kubernetes/etcd.yaml", manifest);
    return refusal(ended, 5, /--warp-drive/);
  });
  /** Runs the migration while the members have the directory `other` in place of their own. */
  const withOther = async (members: readonly KubeadmHost[], other: string): Promise<Ended[]> => {
    await stopAll();
    await onAll(members, ({ host }) =>
      host.run("sh -c", [`mv ${MEMBER} ${MEMBER}.own && cp -a ${other} ${MEMBER}`]),
    );
    const ended = await runAll();
    await onAll(members, ({ host }) => host.run("sh -c", [`rm -r ${MEMBER} && mv ${MEMBER}.own ${MEMBER}`]));
    for (const { status } of ended) assert.notEqual(status, 0);
    return ended;
  };
  await n2.host.run("sh -c", ["cp -a old wrong && cp /etc/kvd/kvd.yaml wrong/snap/db"]);
  await fault("a wrong file", async () => refusal((await withOther([n2], "wrong"))[1], 7, /snap\/db: /));
  await n2.etcdctl("snapshot save copy.db");
  await n2.host.run("sh -c", [
    "etcdutl snapshot restore copy.db --data-dir foreign || etcdctl snapshot restore copy.db --data-dir foreign",
  ]);
  await fault("a foreign file", async () =>
    refusal((await withOther([n2], "foreign/member"))[1], 8, /another cluster's file/),
  );
  await fault("old files", async () =>
    refusal(
      (await withOther(all, "old")).find(({ status }) => status === 8),
      8,
      /old copies/,
    ),
  );
  await fault("an etcd that is killed after a change of users", async () => {
    await n1.etcdctl("role add last");
    await stopAll("SIGKILL");
    return refusal(
      (await runAll()).find(({ status }) => status === 8),
      8,
      /only etcd can apply/,
    );
  });
  const dying = async (): Promise<string> => {
    n3.host.write("etc/power-cut", "");
    return refusal((await runAll())[0], 3, /n3 did not answer/);
  };
  await fault("a machine that dies", () => stopAll().then(dying));

  await n1.stopEtcd();
  await eventually("two members take a write", () => n2.etcdctl("put last newest").catch(() => undefined));
  await onAll([n2, n3], (one) => one.stopEtcd("SIGKILL"));
  await dying();
  await onAll(hosts, (host) => host.run("kvadm migrate run prod --ignore dry-run"));
  assert.equal(await n1.etcdctl("get last --print-value-only"), "newest\n");
  site.say(
    "repeated after a machine's death, the migration ends well, and the member that lagged has a write that was only in the others' logs",
  );
  await n1.etcdctl("put last on-kvd");
  site.say(
    `an abort after a write: ${refusal(await n1.host.attempt("kvadm migrate abort prod"), 8, /accepted a write/)}`,
  );
}

function withUnknownFlag(manifest: string): string {
  return manifest.replace("    - --name=", "    - --warp-drive=on\n$&");
}

/** Returns the message. */
function refusal(ended: Ended | undefined, status: number, message: RegExp): string {
  assert.match(ended?.stderr ?? "", message);
  assert.equal(ended?.status, status);
  return ended.stderr.trim();
}
