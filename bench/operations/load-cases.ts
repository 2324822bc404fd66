// The cases that the load generators drive or fill.

import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { settle } from "../cluster/deferred-work.ts";
import { measureWindow, type Window } from "../cluster/window.ts";
import type { UsersLoad } from "../load/etcd-users.ts";
import { DEFAULT_LOAD } from "../load/load.ts";
import { bulkOf } from "../recovery/contender.ts";
import { joinTime, NEAR } from "../recovery/faults.ts";
import { type Case, costOf, expectAmount, type Sample, Timeout, type Trial, timed } from "./trial.ts";

const SHORT = { warmUpMs: 750, windowMs: 1250 };
/** After this warm-up, a window inherits about as much deferred work as it leaves. */
const STEADY = { warmUpMs: 5000, windowMs: 3000 };
const LIBRARY = { group: "library", interfaces: ["library"] } as const;
const ETCD_API = { interfaces: ["etcd API"] } as const;
const LARGE = { group: "large", size: [30, "MB"] } as const;

/** The time of a request is the inverse of the rate. The generators check what they read. */
async function windowOf(
  { store, scaled }: Trial,
  changes: Partial<UsersLoad["load"]>,
  timing = SHORT,
): Promise<Sample> {
  const { cluster } = store.contender;
  const keys = scaled(DEFAULT_LOAD.keys);
  const load = { ...DEFAULT_LOAD, op: "put" as const, keys, fillBatchKeys: 20, ...changes };
  await cluster.fill(load);
  let window = {} as Window;
  const { memoryMiB } = await costOf(cluster, async () => {
    window = await measureWindow(cluster, load, {
      warmUpMs: scaled(timing.warmUpMs),
      windowMs: timing.windowMs,
    });
  });
  const { ops, secs, errors, serverCpuUs } = window;
  expectAmount("failed requests", errors, 0);
  if (ops === 0) throw new Timeout(timing.windowMs);
  return { ms: (1000 * secs) / ops, cpuMs: serverCpuUs / 1000 / ops, memoryMiB };
}

function clients(op: "get" | "put", where: Pick<Case, "group" | "interfaces">): Case {
  return {
    name: `${op} rate`,
    size: [10, "clients"],
    ...where,
    run: (trial) => windowOf(trial, { op, connections: trial.size, outstanding: trial.size }),
  };
}

function fill({ store, size }: Trial): Promise<void> {
  return store.once("fill", async () => {
    await store.contender.cluster.fill(bulkOf(size));
    await settle(store.contender.cluster, true);
  });
}

async function snapshot(trial: Trial): Promise<Sample> {
  const { cluster, save, etcdctl } = trial.store.contender;
  await fill(trial);
  const [file, server] = [join(cluster.system.directory, "saved"), await cluster.follower()];
  const sample = await timed(trial, () =>
    trial.through === "kvcli" ? save(file) : etcdctl(["snapshot", "save", file], server),
  );
  const { size } = statSync(file);
  rmSync(file);
  if (size < trial.size * 1e6) throw new Error(`wrong result: the snapshot has only ${size} bytes`);
  return sample;
}

/** The CPU time and memory are those of the three existing members. */
async function addMember(trial: Trial): Promise<Sample> {
  const { store, limitMs } = trial;
  await fill(trial);
  let ms: number | undefined;
  const cost = await costOf(store.contender.cluster, async () => {
    ms = await joinTime(store.contender, { way: NEAR, limitMs });
  });
  if (ms === undefined) throw new Timeout(limitMs);
  return { ...cost, ms };
}

export const LOAD_CASES: readonly Case[] = [
  clients("get", ETCD_API),
  {
    name: "list rate, 4 KiB values",
    size: [200, "keys"],
    ...ETCD_API,
    roundsMin: 3,
    run: (trial) => windowOf(trial, { op: "list", keys: trial.size, valueBytes: 4096, outstanding: 1 }),
  },
  clients("put", ETCD_API),
  clients("get", LIBRARY),
  clients("put", LIBRARY),
  {
    name: "put rate",
    size: [64, "in flight"],
    ...LIBRARY,
    run: (trial) => windowOf(trial, { outstanding: trial.size }, STEADY),
  },
  // A join comes first, so that it cannot reuse a snapshot that a node has made for another case.
  { name: "add a member", ...LARGE, interfaces: ["kvcli"], run: addMember },
  { name: "snapshot", ...LARGE, interfaces: ["kvcli", "etcd API"], run: snapshot },
];
