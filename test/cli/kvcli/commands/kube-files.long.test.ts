import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import t from "tap";
import { parseAllDocuments } from "yaml";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { withDirectory } from "../../../framework/clusters/with-cluster.ts";
import { RECORDING, replay } from "../../../framework/etcd/recorded-kubernetes.ts";
import { object, recordOf, root, runWith, testsOf } from "./kube-cluster.ts";

const test = testsOf(t);

/** No environment names a cluster. */
const alone = (line: string) => runWith(KVCLI, line);

test("snapshot files of kvd and etcd are read without a cluster", (t, client, kvcli, kvadm) =>
  withDirectory(async (directory) => {
    const [early, late, etcd, other] = ["early", "late", "etcd.db", "other"].map((name) =>
      join(directory, name),
    );
    const deletion = RECORDING.writes.findLastIndex(
      ({ key, value }) => key.endsWith("namespaces/shop") && value && !/Terminating/.test(atob(value)),
    );
    const scale = RECORDING.writes.findIndex(({ key }) => key.endsWith("namespaces/store"));
    const end = RECORDING.writes.findIndex(
      ({ key }, index) => index > deletion && key.endsWith("namespaces/shop"),
    );
    await client.putAll(
      Array.from({ length: 600 }, (_, index) => [`${root}configmaps/default/${index}`, object(`${index}`)]),
    );
    await replay(client, RECORDING.writes.slice(0, scale));
    await kvadm(`snapshot save ${early}`);
    await replay(client, RECORDING.writes.slice(scale, end));
    await client.delete(`${root}configmaps/shop/settings`);
    await kvadm(`snapshot save ${late}`);
    await kvadm(`snapshot save --format etcd ${etcd}`);
    writeFileSync(`${etcd}.gz`, gzipSync(readFileSync(etcd!)));

    for (const file of [late, etcd, `${etcd}.gz`]) {
      t.match(
        (await alone(`kube get -n shop --from ${file}`)).stdout,
        /^(?!.*(event|settings)).*deployment\/web -n shop\n/s,
      );
      t.equal((await alone(`kube get cm -n default --from ${file}`)).stdout.split("\n").length, 601);
      t.match((await alone(`kube get cm/599 --from ${file}`)).stdout, 'uid: "599"');
      t.match((await alone(`kube get secret database -n shop --from ${file}`)).stdout, "password: (masked)");
      const { stdout } = await alone(`kube diff ${early} ${file} -n shop`);
      t.match(
        stdout,
        /^deleted +configmap\/settings.*\nchanged +deployment\/web.*\n +spec.replicas: 3 → 5\n.*web:1.5\n$/,
      );
      const manifests = await alone(`kube restore namespace/shop --from ${file} --manifests --show-secrets`);
      const kinds = parseAllDocuments(manifests.stdout).map((document) => document.get("kind"));
      t.match(
        { ...manifests, kinds: kinds.join() },
        { status: 0, kinds: /^Namespace,(?!.*(Pod|ReplicaSet))(?=.*Widget)(?=.*Secret).*Deployment/ },
      );
    }
    writeFileSync(other!, readFileSync(etcd!).subarray(0, -32));
    const hashless = `kube restore ns/shop --from ${other} --manifests --show-secrets`;
    t.match(await alone(hashless), { status: 7, stdout: /^$/, stderr: /no hash.*--skip-hash-check/ });
    t.match(await alone(`${hashless} --skip-hash-check`), { status: 0 });
    t.match(await alone(`kube get -n shop --from ${other}`), { status: 0 }, "it can still be viewed");
    t.match(await alone(`kube restore ns/shpo --from ${etcd} --manifests`), {
      status: 1,
      stderr: /has no namespace\/shpo/,
    });
    t.match(await alone(`kube get --from ${etcd} --etcd-prefix /x`), {
      status: 1,
      stderr: /no keys below \/x\//,
    });
    for (const [bytes, stderr] of [
      [readFileSync(etcd!).subarray(0, 20_000), /truncated/],
      [readFileSync(late!).subarray(0, 20_000), /is truncated/],
      [Buffer.from("kind: Namespace\n".repeat(99)), /not a/],
    ] as const) {
      writeFileSync(other!, bytes);
      t.match(await alone(`kube get --from ${other}`), { status: 7, stdout: /^$/, stderr });
    }

    t.match(await kvcli(`kube restore cm/settings -n shop --from ${early} -y`), { status: 0 });
    t.ok(await recordOf(client, "configmaps/shop/settings"), "a file can also feed the cluster");
  }));
