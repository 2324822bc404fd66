import { existsSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVLAB } from "../../src/cli/kvlab.ts";
import { present } from "../../src/core/base/assert.ts";
import { ROOT_GROUP } from "../../src/core/base/ids.ts";
import type { Address } from "../../src/core/base/seams.ts";
import { FAULT_FILES } from "../../src/node/daemon/fault-file.ts";
import { makeRecord, openRecord, RECORD_TYPE } from "../../src/node/storage/format/record.ts";
import { groupKey, STATE_TABLES } from "../../src/node/storage/format/schema.ts";
import { decodeStateMark, encodeStateMark } from "../../src/node/storage/format/state-mark.ts";
import { stateOperation } from "../../src/node/storage/format/state-operation.ts";
import { LmdbEnvironment } from "../../src/node/storage/lmdb/lmdb-environment.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { runAt } from "../framework/processes/run-at.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const dir = tempDirectory(t);
const crypto = new SystemCrypto();
const cluster = await startCluster(t, { dir });
const client = await cluster.client({ timeoutMs: 120_000 });
const { kvadm } = cluster;

/** Puts a counter into a stopped node's state that no slot has put there; all its checksums and counts are right. */
async function falsify(path: string): Promise<void> {
  const environment = new LmdbEnvironment({
    path: join(path, "state-1"),
    tables: STATE_TABLES,
    mode: "write",
  });
  const key = groupKey(ROOT_GROUP);
  const record = present(environment.get("meta", key), "the state has a mark");
  const mark = decodeStateMark(
    present(openRecord(crypto, RECORD_TYPE.stateMeta, key, record), "it is sound"),
  );
  const machine = { ...mark.machine, keyCount: 1 };
  const body = encodeStateMark({ ...mark, machine });
  const five = { value: Uint8Array.of(0x35), createRevision: 1, modRevision: 1, version: 1, leaseId: 0 };
  await environment.commit([
    stateOperation(crypto, ROOT_GROUP, { table: "keys", key: new TextEncoder().encode("n"), record: five }),
    { table: "meta", key, value: makeRecord(crypto, RECORD_TYPE.stateMeta, key, body) },
  ]);
  await environment.close();
}

/** Whether the node answers reads itself. */
async function reads(endpoint: Address): Promise<boolean> {
  return client.principals({ endpoint, timeoutMs: 3_000 }).then(
    () => true,
    () => false,
  );
}

t.test(
  "a member whose state is wrong takes itself out of service, and comes back with that of the others",
  async (t) => {
    await cluster.kill("n3");
    await falsify(join(dir, "n3"));
    // It may end before it has answered any request.
    await cluster.restart("n3").catch(() => undefined);
    for (let at = 0; at < 3; at++) await client.modify("n", { op: "incr" });
    const address = present(cluster.addresses()[2], "n3 has an address");
    const isGone = () =>
      client.status(address, { timeoutMs: 500 }).then(
        () => false,
        () => true,
      );
    await until("n3 ends", isGone);
    await until("its process is gone", async () => cluster.list()[2]?.pid === undefined);
    // The name depends on how long the process has run.
    const left = Object.values(FAULT_FILES).find((name) => existsSync(join(dir, "n3", name)));
    const capture = present(left, "n3 has left a capture");
    const recording = await runAt(cluster, KVLAB, ["trace", join(dir, "n3", capture)]);
    t.match(recording.stdout, /■ fatal/, "it has left its recording");
    const bundle = await kvadm("bundle", join(dir, "bundle.tar.gz"), "--data-dir", dir, "-o", "json");
    t.match(bundle.stdout, new RegExp(`"faults/[^"]*n3-${capture}"`), "a bundle takes it along");

    await cluster.restart("n3");
    const status = await client.status(address);
    t.match(status.alarms.join("; "), /^fenced: the state differs from the majority's .* 'kvadm refetch'/);
    t.match(await kvadm("doctor"), {
      status: 7,
      stdout: /critical +n3: fenced: .*\n.*\n +do: .*kvadm refetch n3\n/,
    });
    t.notOk(await reads(address), "it answers no reads");
    t.equal((await kvadm("check", "--timeout", "1s")).status, 7, "nobody is compared with it");
    t.match(await kvadm("refetch", "n1"), { status: 2, stderr: /not fenced/ });
    t.match(await client.modify("n", { op: "incr" }), { changed: true }, "the cluster serves");

    t.match(await kvadm("refetch", "n3"), { status: 0, stdout: "n3 is in sync with its peers\n" });
    t.match(await kvadm("check"), { status: 0 });
    await until("n3 answers reads", () => reads(address));
    await cluster.restart("n3");
    t.same((await client.status(address)).alarms, []);
  },
);
