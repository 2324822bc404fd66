import t from "tap";
import { SimulatedDisk } from "../../../../src/lab/disk/simulated-disk.ts";
import { SimulatedEnvironment } from "../../../../src/lab/disk/simulated-environment.ts";
import { CALM } from "../../../../src/lab/world/simulated-network.ts";
import type { RowOperation } from "../../../../src/node/storage/format/record.ts";
import { SIZES } from "../../../../src/node/storage/sizes.ts";
import { saveWhole } from "../../../../src/tools/backup/snapshot/whole-snapshot.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { memorySink, QUIET_JOB } from "../../../framework/storage/trial-disk.ts";

const [KEYS, VALUE_BYTES] = [100, 40_000];
/** No node keeps a snapshot for itself. */
const PLAN = {
  sizes: { ...SIZES, ringSectors: 256, commitSectorsMax: 64 },
  waste: { bytesMin: 1000, afterMs: Number.POSITIVE_INFINITY },
  tailSlots: 5,
  joiners: 1,
} as const;
const NOTHING = { journal: 0, log: 0, state: 0, snapshot: 0 };

t.setTimeout(300_000);

/** What all nodes have written to each kind of file. */
let written = { ...NOTHING };

for (const name of ["commit", "commitNow"] as const) {
  const commit: (rows: RowOperation[]) => unknown = SimulatedEnvironment.prototype[name];
  function counted(this: SimulatedEnvironment, operations: Iterable<RowOperation>) {
    const rows = Array.from(operations, (operation) => ({ ...operation }));
    const kind = (["state", "snapshot"] as const).find((word) => this.options.path.includes(word)) ?? "log";
    for (const { key, value } of rows) written[kind] += key.length + (value?.length ?? 0);
    return commit.call(this, rows);
  }
  Object.assign(SimulatedEnvironment.prototype, { [name]: counted });
}

const { openSectors } = SimulatedDisk.prototype;
SimulatedDisk.prototype.openSectors = function (path, options) {
  const file = openSectors.call(this, path, options);
  const write: typeof file.write = (bytes, offset, done) => {
    // A shorter write holds no value, and is mostly the padding of its sector.
    if (bytes.length >= VALUE_BYTES) written.journal += bytes.length;
    file.write(bytes, offset, done);
  };
  return { ...file, write };
};

t.test("each kind of copy is written once where it arrives, and at most once where it leaves", async (t) => {
  const { cluster, client, ended, node } = virtualCluster(3, 1, CALM, PLAN);
  const { operator, shards } = client;
  /** How many times all nodes together write the data, to the nearest half. */
  const timesWritten = async (copy: () => unknown) => {
    written = { ...NOTHING };
    await ended(Promise.resolve(copy()));
    await cluster.runFor(12_000);
    const halves = (bytes: number): number => Math.round((2 * bytes) / (KEYS * VALUE_BYTES)) / 2;
    return Object.fromEntries(Object.entries(written).map(([kind, bytes]) => [kind, halves(bytes)]));
  };
  await cluster.runFor(3000);
  node(3).keepDown();
  for (let at = 0; at < KEYS; at++) await ended(client.put(`s/${at}`, new Uint8Array(VALUE_BYTES)));
  // A compaction writes the values again, so it must be over before anything is counted.
  await ended(operator.compact((await ended(client.put("last", ""))).revision));
  await cluster.runFor(7000);
  for (const id of [1, 2]) await ended(operator.shortenLog(node(id).address, 0));
  await cluster.runFor(2000);

  const once = { ...NOTHING, snapshot: 1, state: 1 };
  t.same(await timesWritten(() => node(3).release()), once, "a member that was away");

  await ended(client.put("newer", ""));
  const fetching = { client, timeoutMs: 10_000, job: QUIET_JOB, maxAgeMs: 0 };
  const save = () => saveWhole(memorySink(), undefined, fetching);
  t.same(await timesWritten(save), { ...NOTHING, snapshot: 1 }, "a saved snapshot");

  const isGone = () => cluster.members.every(({ storage }) => storage.environments("snapshot").length === 0);
  await cluster.runFor(80_000, isGone);
  t.ok(isGone(), "no snapshot stays");

  const step = { kind: "add", name: "n4", address: node(4).address, vote: true } as const;
  const add = () => operator.changeMembers({ epoch: cluster.membership.epoch, step });
  t.same(await timesWritten(add), once, "a new member");

  // Such a disk takes longer for a page than the mover waits at first.
  for (const { storage } of cluster.members) storage.pace = [400, 400];
  const move = async () => {
    await shards.spread("s/", 1);
    await shards.settled();
    for (const { storage } of cluster.members) storage.pace = [1, 1];
  };
  t.same(await timesWritten(move), { ...NOTHING, log: 3, state: 3 }, "a move also passes through three logs");
});
