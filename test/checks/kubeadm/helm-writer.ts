// An etcd client in another namespace, which writes a new key through the Service several times a second.

import assert from "node:assert/strict";
import { type Node, tagOf } from "./cluster.ts";
import { apply } from "./helm-site.ts";
import { block } from "./manual.ts";

/** The guide's command, up to its request. */
const ETCDCTL = block("--endpoints https://kvd.NS.svc:2379")
  .replace(".NS.", ".store.")
  .replace(" put greeting hello", "");

const SCRIPT = `cd /credentials; n=0
while :; do
  n=$((n + 1))
  if error=$(${ETCDCTL} put "writes/$n" "$n" 2>&1); then echo "ok $n"; else echo failed $n $error; fi
  sleep 0.3
done`;

interface Write {
  readonly atMs: number;
  readonly key: string;
  /** Undefined if it was acknowledged. */
  readonly error: string | undefined;
}

/** Takes `app.key` and `ca.crt` from root's home. */
export async function giveCredentials(node: Node): Promise<void> {
  await node.run(`kubectl -n default create secret generic writer --from-file app.key --from-file ca.crt \\
    --dry-run=client -o json | kubectl apply -f -`);
}

export async function startWriter(node: Node): Promise<void> {
  await giveCredentials(node);
  const container = {
    name: "writer",
    image: `localhost/etcd:${tagOf("etcd")}`,
    command: ["sh", "-c", SCRIPT],
    volumeMounts: [{ name: "credentials", mountPath: "/credentials" }],
  };
  const volumes = [{ name: "credentials", secret: { secretName: "writer" } }];
  const metadata = { name: "writer", namespace: "default" };
  await apply(node, [
    { apiVersion: "v1", kind: "Pod", metadata, spec: { containers: [container], volumes } },
  ]);
  await untilWritten(node);
}

export async function writesOf(node: Node): Promise<readonly Write[]> {
  const log = await node.run("kubectl -n default logs --timestamps writer");
  return [...log.matchAll(/^(\S+) (ok|failed) (\d+)(.*)$/gm)].map(
    ([, time = "", outcome, number, error]) => ({
      atMs: Date.parse(time),
      key: `writes/${number}`,
      error: outcome === "ok" ? undefined : error,
    }),
  );
}

export function acknowledged(writes: readonly Write[]): readonly string[] {
  return writes.filter(({ error }) => error === undefined).map(({ key }) => key);
}

/** Resolves once ten writes in a row have succeeded. */
export async function untilWritten(node: Node): Promise<void> {
  const lines = await node.until("kubectl -n default logs writer | wc -l");
  await node.until(`kubectl -n default logs writer | tail -n +$((${lines} + 1)) | tail -10 > latest.log
    [ $(grep -c ^ok latest.log) = 10 ] || { cat latest.log; false; }`);
}

/** Rejects unless every member's own copy has these keys. */
export async function expectKeys(node: Node, keys: readonly string[]): Promise<void> {
  assert.ok(keys.length > 0, "nothing was written");
  const pods = await node.run("kubectl get pods -l app.kubernetes.io/component=server -o name");
  for (const pod of pods.split("\n")) {
    const endpoint = `${pod.slice("pod/".length)}.kvd-peers.store.svc.cluster.local`;
    const list = `${ETCDCTL.replace("kvd.store.svc", endpoint)} get --prefix --keys-only writes/`;
    await node.write("list.sh", `cd /credentials; ${list}`);
    const held = new Set((await node.until("kubectl -n default exec -i writer -- sh < list.sh")).split("\n"));
    const lost = keys.filter((key) => !held.has(key));
    assert.deepEqual(lost, [], `${pod} lacks acknowledged writes`);
  }
}

/**
 * Rejects if an acknowledged write is lost, or if more than `failuresMax` writes fail. A member that is killed or removed
 * cannot finish its requests, so the write in flight there may fail.
 */
export async function duringWrites(
  node: Node,
  event: () => Promise<unknown>,
  failuresMax = 0,
): Promise<void> {
  const before = (await writesOf(node)).length;
  await event();
  await untilWritten(node);
  const all = await writesOf(node);
  const during = all.slice(before);
  const failures = during.filter(({ error }) => error !== undefined);
  const times = during.filter(({ error }) => error === undefined).map(({ atMs }) => atMs);
  const pauseMs = Math.max(...times.map((time, index) => time - (times[index - 1] ?? time)));
  console.log(
    `${times.length} writes succeeded and ${failures.length} failed; the longest pause was ${(pauseMs / 1_000).toFixed(1)} s`,
  );
  await expectKeys(node, acknowledged(all));
  assert.ok(failures.length <= failuresMax, `writes failed:${failures.map(({ error }) => error).join("\n")}`);
}
