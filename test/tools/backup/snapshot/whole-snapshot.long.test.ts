import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { Readable } from "node:stream";
import { setImmediate } from "node:timers/promises";
import t, { type Test } from "tap";
import { Client } from "../../../../src/client/client.ts";
import type { Job } from "../../../../src/core/base/job.ts";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import { CALM } from "../../../../src/lab/world/simulated-network.ts";
import { readUserKey } from "../../../../src/node/storage/format/schema.ts";
import { SIZES } from "../../../../src/node/storage/sizes.ts";
import { openSnapshotSource } from "../../../../src/node/storage/snapshots/snapshot-source.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { saveWhole } from "../../../../src/tools/backup/snapshot/whole-snapshot.ts";
import { saveForEtcd } from "../../../../src/tools/migration/snapshot/etcd-save.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { memorySink, QUIET_JOB } from "../../../framework/storage/trial-disk.ts";

const VALUE_BYTES = 80_000;
const KEYS = Array.from({ length: 40 }, (_, index) => `s/${index}`).toSorted();
/** No node keeps a snapshot for itself. */
const PLAN = {
  sizes: { ...SIZES, ringSectors: 256, commitSectorsMax: 64 },
  waste: { bytesMin: 1000, afterMs: Number.POSITIVE_INFINITY },
} as const;

t.setTimeout(300_000);

interface Hooks {
  /** Awaited before each write to the sink, with the number of earlier ones. */
  readonly onWrite?: (count: number) => unknown;
  readonly onProgress?: Job["onProgress"];
}

/** Three nodes, whose keys are spread over two groups. */
async function sharded() {
  const world = virtualCluster(3, 1, CALM, PLAN);
  const { cluster, client, ended } = world;
  await ended(client.shards.spread("s/", 2));
  await ended(client.shards.settled());
  for (const key of KEYS) await ended(client.put(key, new Uint8Array(VALUE_BYTES), { ttlMs: 3_600_000 }));
  const host = cluster.newHost("c2");
  host.start(() => undefined);
  const endpoints = cluster.members.map(({ address }) => address);

  /** Saves with a client of its own, and gives the keys of the file, after comparing the counts in its manifest. */
  async function save({ onWrite, onProgress = () => undefined }: Hooks = {}): Promise<readonly string[]> {
    const [seams, sink] = [cluster.seams(host), memorySink()];
    const write = async (piece: Uint8Array): Promise<void> => {
      await onWrite?.(sink.pieces.length);
      await sink.write(piece);
    };
    const own = { client: new Client({ endpoints }, seams), timers: seams.timers };
    const job = { ...QUIET_JOB, onProgress };
    await saveWhole({ ...sink, write }, undefined, {
      ...own,
      job,
      timeoutMs: 2000,
      chunkTimeoutMs: 10_000,
      maxAgeMs: 0,
    });
    const source = await openSnapshotSource(new SystemCrypto(), Readable.from(sink.pieces));
    const keys = new Set<string>();
    for await (const rows of source.rows())
      for (const { table, key, value } of rows)
        if (table === "keys") keys[value === undefined ? "delete" : "add"](keyText(readUserKey(key)));
    t.match(source.manifest.machine, { keyCount: keys.size, expiryCount: keys.size });
    return [...keys].toSorted();
  }

  const sleep = (ms: number) =>
    new Promise<void>((resolve) =>
      cluster.scheduler.after(ms, () => {
        cluster.scheduler.notePromises();
        resolve();
      }),
    );

  /** Like `ended`, but it also waits for the real scratch directory. */
  async function finished<Answer>(call: Promise<Answer>): Promise<Answer> {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => {
      isSettled = true;
    });
    while (!isSettled) {
      await cluster.runFor(100, () => isSettled);
      do await setImmediate();
      while (process.getActiveResourcesInfo().some((kind) => kind.startsWith("FSReq")));
    }
    return call;
  }
  const senders = () =>
    cluster.members.filter(({ storage }) => storage.environments("groups").some(isSnapshot));
  return { ...world, save, sleep, finished, senders };
}

const isSnapshot = ([path]: readonly [string, unknown]): boolean => path.includes("snapshot");
const bytesWritten = (): number => Number(/wchar: (\d+)/.exec(readFileSync("/proc/self/io", "latin1"))?.[1]);

t.test("the values of a sharded cluster go to the sink, and to no other file", async (t) => {
  const { cluster, save, finished } = await sharded();
  const before = bytesWritten();
  t.same(await finished(save()), KEYS);
  const bytes = bytesWritten() - before;
  t.ok(bytes < (KEYS.length * VALUE_BYTES) / 20, `${bytes} bytes`);
  await cluster.runFor(500);
  const kept = cluster.members.flatMap(({ groups, host }) =>
    groups.filter(({ snapshots }) => snapshots.savers.isSaving(host.nowMs())),
  );
  t.equal(kept.length, 0, "the nodes keep no snapshot for it any more");
});

t.test(
  "the nodes keep their snapshots for a slow sink, while another save waits for newer ones",
  async (t) => {
    const { client, save, sleep, finished } = await sharded();
    let other: Promise<readonly string[]> | undefined;
    const onWrite = async (count: number): Promise<void> => {
      if (count > 0) return;
      await Promise.all(KEYS.slice(10).map((key) => client.delete(key)));
      other = save();
      await sleep(35_000);
    };
    t.same(await finished(save({ onWrite })), KEYS);
    t.same(other && (await finished(other)), KEYS.slice(0, 10));
  },
);

t.test("a save fails if a node is lost during the second read", async (t) => {
  const { save, finished, senders } = await sharded();
  const onWrite = (count: number) => count === 0 && senders()[0]?.scrap();
  const message = /^nothing was saved, because n\d no longer serves its snapshot of (home|group \d)/;
  await t.rejects(finished(save({ onWrite })), { reason: "notApplied", message });
});

t.test("a save outlasts a restart of all nodes between its two reads", async (t) => {
  const { cluster, save, sleep, finished } = await sharded();
  const onWrite = async (count: number): Promise<void> => {
    if (count > 0) return;
    for (const member of cluster.members) member.cutPower();
    await sleep(1000);
    for (const member of cluster.members) member.start();
  };
  t.same(await finished(save({ onWrite })), KEYS);
});

t.test("a save begins again if a node is lost during the first read", async (t) => {
  const { cluster, save, finished, senders } = await sharded();
  const isLost = () => cluster.members.some(({ isUp }) => !isUp);
  const onProgress = (fraction: number | undefined): void => {
    if (fraction !== undefined && !isLost()) senders()[0]?.scrap();
  };
  t.same(await finished(save({ onProgress })), KEYS);
  t.ok(isLost());
});

t.test("every key is saved and counted once while its shard moves", async (t) => {
  const { client, ended, save, sleep, finished } = await sharded();
  for (const [round, delayMs] of [0, 50, 200].entries()) {
    const moved = sleep(delayMs).then(() => client.shards.spread("s/", [3, 0, 2][round] ?? 0));
    t.same(await finished(save()), KEYS);
    await ended(moved);
    await ended(client.shards.settled());
  }
});

t.test("nothing is written if the file would lack the keys of the groups", async (t) => {
  const { cluster, client, save, finished } = await sharded();
  const sink = memorySink();
  const fetching = { client, job: QUIET_JOB, timeoutMs: 2000, maxAgeMs: 0 };
  await t.rejects(finished(saveForEtcd(sink, tmpdir(), fetching)), {
    reason: "refused",
    message: /a single revision sequence/,
  });
  t.strictSame(sink.pieces, []);
  for (const member of cluster.members.slice(1)) member.cutPower();
  await cluster.runFor(10_000);
  await t.rejects(finished(save({ onWrite: () => t.fail("a part was written") })), {
    reason: "notApplied",
    message: /nothing was saved.*while the root group has no leader/,
  });
});

/** The error of a save that must write nothing. */
async function refusalIn(
  t: Test,
  { cluster, client, ended }: ReturnType<typeof virtualCluster>,
): Promise<unknown> {
  const [host, sink] = [cluster.newHost("c2"), memorySink()];
  host.start(() => undefined);
  const fetching = {
    client,
    timers: cluster.seams(host).timers,
    job: QUIET_JOB,
    timeoutMs: 2000,
    maxAgeMs: 0,
  };
  const error = await ended(saveWhole(sink, undefined, fetching)).catch((error: unknown) => error);
  t.strictSame(sink.pieces, []);
  return error;
}

t.test("nothing is written if a whole group is silent, although home has a leader", async (t) => {
  const world = virtualCluster(7, 1, CALM, PLAN);
  const { cluster, client, ended, node } = world;
  await ended(client.shards.spread("s/", 1));
  const { groups } = await ended(client.shards.settled());
  for (const id of groups.flatMap(({ members }) => members)) node(id).cutPower();
  await cluster.runFor(10_000);
  t.match(await refusalIn(t, world), {
    reason: "notApplied",
    message: /no member of group 1 is reachable, and a snapshot needs its keys/,
  });
});

t.test("a save gives up if the shards have always left the group that it asks", async (t) => {
  const world = virtualCluster(3, 1, CALM, PLAN);
  const { shards } = world.client;
  const outdated = await world.ended(shards.view());
  await world.ended(shards.spread("s/", 1));
  await world.ended(shards.settled());
  shards.view = async () => outdated;
  t.match(await refusalIn(t, world), {
    reason: "notApplied",
    message: /no snapshot contained .*s\/.*: try again when kvadm shard ls shows no move/,
  });
});

t.test("nothing is written if the node's manifest cannot be read", async (t) => {
  const world = virtualCluster(1, 1, CALM, PLAN);
  await world.ended(world.client.put("k", "v"));
  const { operator } = world.client;
  const snapshot = operator.snapshot.bind(operator);
  operator.snapshot = async (...asked) => ({ ...(await snapshot(...asked)), manifest: Uint8Array.of(1, 2) });
  t.match(await refusalIn(t, world), {
    reason: "unsafe",
    message: /cannot read the node's snapshot .*: use the node's version/,
  });
});
