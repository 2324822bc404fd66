import { EtcdError } from "../../src/system/etcd-protocol/errors.ts";
import { settle } from "../cluster/deferred-work.ts";
import {
  eventsOf,
  FILLER,
  IN_FLIGHT,
  inLanes,
  type Operations,
  openConnections,
  TTL_SECONDS,
  times,
} from "./driver.ts";
import { requestsOf, timedEach, VERSIONS } from "./read-cases.ts";
import { keyAt, keysOf } from "./store.ts";
import { type Case, costOf, expectAmount, type Interface, type Sample, type Trial, timed } from "./trial.ts";

const VALUE_BYTES = 100;
const VALUE = FILLER.repeat(VALUE_BYTES);
/** Hundreds of processes would measure only their startup. */
const WITHOUT_KVCLI: readonly Interface[] = ["library", "HTTP", "etcd API"];

/** A case that changes the keys of a new prefix. Their values must then have `bytes` together. */
function writing(
  row: Omit<Case, "run">,
  bytes: (trial: Trial) => number,
  run: (trial: Trial, prefix: string) => Promise<Sample>,
): Case {
  return {
    ...row,
    async run(trial) {
      const prefix = trial.store.newPrefix();
      const sample = await run(trial, prefix);
      expectAmount("bytes stored", await trial.store.reader.list(prefix), bytes(trial));
      return sample;
    },
  };
}

function imports(name: string, hasTtl: boolean): Case {
  return {
    name,
    uses: "import",
    size: [3000, "keys"],
    async run(trial) {
      const { store, driver, size } = trial;
      const prefix = store.newPrefix();
      const keys = keysOf(prefix, size);
      const sample = await timed(trial, () => driver.import(keys, VALUE, hasTtl));
      expectAmount("keys", await store.reader.count(prefix), size);
      return sample;
    },
  };
}

/** Watches of different prefixes start at a delete of other keys, as those of clients do that reconnect after it. */
async function resume(trial: Trial, watchers: number, deleted: number): Promise<Sample> {
  const { store } = trial;
  const { prefix, from } = await store.once(`resume ${watchers} ${deleted}`, async () => {
    const [unrelated, prefix] = [store.newPrefix(), store.newPrefix()];
    await store.write(keysOf(unrelated, deleted), 1);
    await store.reader.deleteRange(unrelated);
    const from = await store.revision();
    await store.write(
      times(watchers, (at) => `${prefix}${at}/config`),
      1,
    );
    await settle(store.contender.cluster);
    return { prefix, from };
  });
  const watch = await watcherOf(trial, watchers);
  return timed(trial, () =>
    expectEvents(
      times(watchers, (at) => watch(at, `${prefix}${at}/`, from)),
      1,
    ),
  );
}

/** Connects the clients of this many watchers to a follower. */
async function watcherOf({ store, open }: Trial, watchers: number) {
  const server = await store.contender.cluster.follower();
  const clients = await Promise.all(times(Math.ceil(watchers / IN_FLIGHT), () => open(server)));
  return (watcher: number, prefix: string, from: number) =>
    (clients[watcher % clients.length] as Operations).watch(prefix, from);
}

function expectEvents(watches: readonly AsyncIterable<number>[], events: number): Promise<unknown> {
  return Promise.all(
    watches.map(async (watch) => expectAmount("events", await eventsOf(watch, events), events)),
  );
}

async function contend(trial: Trial): Promise<Sample> {
  const name = `${trial.store.newPrefix()}lock`;
  if (trial.through === "HTTP") await openConnections(trial.driver, trial.size);
  let holders = 0;
  const sample = await timed(trial, () =>
    Promise.all(times(trial.size, () => trial.driver.lock(name, () => holders++))),
  );
  expectAmount("holders", holders, trial.size);
  return sample;
}

/** Both systems discard the history after they have answered, so the CPU time includes what follows. */
async function compact(trial: Trial): Promise<Sample> {
  const { store, driver, size, scaled } = trial;
  const { cluster } = store.contender;
  await store.once("discard the earlier history", async () => {
    await store.contender.discardHistory();
    await settle(cluster, true);
  });
  const { prefix, past } = await store.newData({ keys: scaled(500), valueBytes: VALUE_BYTES, updates: size });
  const revision = await store.revision();
  let ms = 0;
  const cost = await costOf(cluster, async () => {
    ({ ms } = await timed(trial, () => driver.compact(revision)));
    await settle(cluster);
  });
  const read = await store.reader.count(prefix, past.revision).catch((error: unknown) => error);
  if (!(read instanceof EtcdError && read.message.includes("compacted")))
    throw new Error(`wrong result: a compacted revision gives ${read}`);
  return { ...cost, ms };
}

export const WATCH_CASES: readonly Case[] = [
  {
    name: "resume watches across a delete of 2,000 keys",
    uses: "watch",
    size: [100, "watchers"],
    interfaces: WITHOUT_KVCLI,
    roundsMin: 3,
    run: (trial) => resume(trial, trial.size, trial.scaled(2000)),
  },
  {
    name: "resume 1,000 watches across a delete",
    uses: "watch",
    size: [10_000, "keys"],
    interfaces: ["etcd API"],
    run: (trial) => resume(trial, trial.scaled(1000), trial.size),
  },
  {
    name: "watch 20 puts",
    uses: "watch",
    size: [50, "watchers"],
    interfaces: WITHOUT_KVCLI,
    async run(trial) {
      const { store, size } = trial;
      const [prefix, from, watch] = [
        store.newPrefix(),
        (await store.revision()) + 1,
        await watcherOf(trial, size),
      ];
      const watches = times(size, (at) => watch(at, prefix, from));
      await Promise.all(watches.map((events) => events.next()));
      const keys = keysOf(prefix, 20);
      return timed(trial, () =>
        Promise.all([
          expectEvents(watches, keys.length),
          inLanes(keys, 1, (key) => store.reader.put(key, VALUE)),
        ]),
      );
    },
  },
];

export const LEASE_CASES: readonly Case[] = [
  {
    name: "list leases",
    uses: "leases",
    size: [500, "leases"],
    async run(trial) {
      const leases = await trial.store.fillLeases(trial.size);
      return timed(trial, async () => expectAmount("leases", await trial.driver.leases(), leases));
    },
  },
  {
    name: "renew a lease",
    uses: "renew",
    size: [500, "leases"],
    async run(trial) {
      await trial.store.fillLeases(trial.size);
      const lease = await trial.store.newLease();
      return timedEach(trial, async () =>
        expectAmount("seconds", await trial.driver.renew(lease), TTL_SECONDS),
      );
    },
  },
  {
    name: "grant a lease",
    uses: "grant",
    size: [500, "leases"],
    async run(trial) {
      const before = await trial.store.fillLeases(trial.size);
      const sample = await timedEach(trial, () => trial.driver.grant());
      expectAmount("new leases", (await trial.store.reader.leases()) - before, requestsOf(trial));
      return sample;
    },
  },
  writing(
    { name: "revoke a lease", uses: "revoke", size: [500, "keys"] },
    () => 0,
    async (trial, prefix) => {
      const lease = await trial.store.newLease();
      await trial.store.write(keysOf(prefix, trial.size), VALUE_BYTES, { lease });
      return timed(trial, () => trial.driver.revoke(lease));
    },
  ),
  { name: "lock and release", uses: "lock", size: [1, "contenders"], interfaces: ["kvcli"], run: contend },
  {
    name: "lock and release",
    uses: "lock",
    size: [50, "contenders"],
    interfaces: WITHOUT_KVCLI,
    run: contend,
  },
];

export const WRITE_CASES: readonly Case[] = [
  writing(
    { name: "put", uses: "put", size: [4096, "bytes a value"] },
    (trial) => requestsOf(trial) * trial.size,
    (trial, prefix) => {
      const value = FILLER.repeat(trial.size);
      return timedEach(trial, (at) => trial.driver.put(keyAt(prefix, at), value));
    },
  ),
  writing(
    { name: "5 puts each", uses: "put", size: [10, "clients"], interfaces: ["HTTP"] },
    ({ size }) => 5 * size * VALUE_BYTES,
    async (trial, prefix) => {
      const leader = await trial.store.contender.cluster.leader();
      const clients = (await Promise.all(times(trial.size, () => trial.open(leader)))) as Operations[];
      const putFive = (client: Operations, at: number) =>
        inLanes(keysOf(`${prefix}${at}/`, 5), 1, (key) => client.put(key, VALUE));
      return timed(trial, () => Promise.all(clients.map(putFive)));
    },
  ),
  writing(
    { name: "delete", uses: "delete", size: [4096, "bytes a value"] },
    () => 0,
    async (trial, prefix) => {
      await trial.store.write(keysOf(prefix, requestsOf(trial)), trial.size);
      return timedEach(trial, (at) => trial.driver.delete(keyAt(prefix, at)));
    },
  ),
  writing(
    { name: "increment", uses: "increment", size: [500, "other keys"] },
    (trial) => requestsOf(trial) + trial.size,
    async (trial, prefix) => {
      await trial.store.write(keysOf(prefix, trial.size), 1);
      return timedEach(trial, (at) => trial.driver.increment(`${keyAt(prefix, at)}-counter`));
    },
  ),
  writing(
    { name: "set a TTL", uses: "touch", size: [4096, "bytes a value"] },
    (trial) => requestsOf(trial) * trial.size,
    async (trial, prefix) => {
      await trial.store.write(keysOf(prefix, requestsOf(trial)), trial.size);
      return timedEach(trial, (at) => trial.driver.touch(keyAt(prefix, at)));
    },
  ),
  writing(
    { name: "transaction", uses: "txn", size: [12, "puts"] },
    ({ size }) => size * VALUE_BYTES,
    (trial, prefix) => timed(trial, () => trial.driver.txn(keysOf(prefix, trial.size), VALUE)),
  ),
  writing(
    { name: "delete a range", uses: "deleteRange", size: [1000, "keys"] },
    () => 0,
    async (trial, prefix) => {
      await trial.store.write(keysOf(prefix, trial.size), VALUE_BYTES);
      return timed(trial, () => trial.driver.deleteRange(prefix, trial.size));
    },
  ),
  {
    name: "restore",
    uses: "restore",
    ...VERSIONS,
    async run(trial) {
      const { store, driver, size, scaled } = trial;
      const { prefix, past, present } = await store.sharedData(VERSIONS.shape(size, scaled));
      // This undoes the last round's restore.
      await store.write(keysOf(prefix, present.keys), present.valueBytes);
      const sample = await timed(trial, () => driver.restore(prefix, past.revision));
      expectAmount("bytes stored", await store.reader.list(prefix), past.keys * past.valueBytes);
      return sample;
    },
  },
  imports("import", false),
  imports("import with a TTL", true),
];

/** It discards the history of all earlier cases, so it comes last. */
export const COMPACTION: Case = {
  name: "compact",
  uses: "compact",
  size: [2, "versions of 500 keys"],
  run: compact,
};
