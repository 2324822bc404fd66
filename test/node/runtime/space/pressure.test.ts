import t from "tap";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { assess } from "../../../../src/node/runtime/space/pressure.ts";

const MIB = 2 ** 20;

/** In MiB. The reserve is 100. */
const USUAL = {
  free: 5000,
  log: 10,
  state: 100,
  logSpare: 0,
  stateSpare: 0,
  unflushed: 0,
  quota: 0,
  hasOldHistory: false,
  isQuorumFull: false,
  /** Free on a disk that has only the log. */
  logDisk: undefined as number | undefined,
};
const AT_LIMIT = "bound-log compact compact-all shrink-snapshot";

/** Each row: the case, its measurements, the pressure, and the actions that are due. */
const DECISIONS: readonly (readonly [string, Partial<typeof USUAL>, string, string])[] = [
  ["ample space", {}, "none", ""],
  ["a log that costs more than a snapshot", { log: 201 }, "none", "bound-log"],
  ["a log of a third of the free space", { log: 1700, state: 1000 }, "none", "limit-votes"],
  ["less than twice the reserve", { free: 199 }, "none", "bound-log snapshot"],
  ["the same, with free pages in the log", { free: 199, logSpare: 1 }, "none", ""],
  [
    "the same, with free pages in the state",
    { free: 199, stateSpare: 101 },
    "none",
    "bound-log snapshot truncate-log truncate-without-snapshot",
  ],
  ["70 % of the disk", { free: 400, state: 700 }, "short", "bound-log compact"],
  ["just the reserve", { free: 100 }, "short", "bound-log compact snapshot"],
  ["less than the reserve", { free: 99 }, "full", `${AT_LIMIT} snapshot`],
  ["the same, with old history", { free: 99, hasOldHistory: true }, "freeing", `${AT_LIMIT} snapshot`],
  [
    "pending writes near the reserve",
    { free: 115, unflushed: 6 },
    "short",
    "bound-log compact snapshot flush",
  ],
  ["pending writes reach the reserve", { free: 110, unflushed: 6 }, "freeing", `${AT_LIMIT} snapshot flush`],
  [
    "only the log lacks space",
    { free: 40, stateSpare: 500 },
    "freeing",
    `${AT_LIMIT} snapshot truncate-log truncate-without-snapshot`,
  ],
  ["space only inside the files", { free: 0, stateSpare: 500, logSpare: 250 }, "none", ""],
  ["no space at all", { free: 0 }, "full", `${AT_LIMIT} snapshot limit-votes hold-state`],
  ["space for a flush only", { free: 1 }, "full", `${AT_LIMIT} snapshot limit-votes`],
  ["69 % of the quota", { quota: 1000, state: 680 }, "none", ""],
  ["70 % of the quota", { quota: 1000, state: 690 }, "short", "bound-log compact"],
  [
    "a log above what the quota has left",
    { quota: 1000, state: 700, log: 200 },
    "short",
    "bound-log compact flush snapshot truncate-log",
  ],
  ["the state uses up the quota", { quota: 1000, state: 990 }, "full", AT_LIMIT],
  [
    "the log uses up the quota",
    { quota: 1000, state: 900, log: 100 },
    "freeing",
    `${AT_LIMIT} flush snapshot truncate-log`,
  ],
  ["the followers lack space", { isQuorumFull: true }, "full", AT_LIMIT],
  [
    "the log's own disk is nearly full",
    { logDisk: 99 },
    "freeing",
    `${AT_LIMIT} snapshot truncate-log truncate-without-snapshot`,
  ],
  ["a log elsewhere does not limit the state", { free: 40, stateSpare: 500, logDisk: 500 }, "none", ""],
];

function decide(given: Partial<typeof USUAL>) {
  const { free, log, state, logSpare, stateSpare, unflushed, quota, hasOldHistory, isQuorumFull, logDisk } = {
    ...USUAL,
    ...given,
  };
  const limits = { reserveBytes: 100 * MIB, quotaBytes: quota * MIB || undefined };
  const disk = {
    freeBytes: free * MIB,
    totalBytes: 10_000 * MIB,
    logFileBytes: (log + logSpare) * MIB,
    ...(logDisk !== undefined && { logDisk: { freeBytes: logDisk * MIB, totalBytes: 1000 * MIB } }),
  };
  const group = {
    group: ROOT_GROUP,
    spareBytes: stateSpare * MIB,
    unflushedBytes: unflushed * MIB,
    rewrittenBytes: 0,
    proposedBytes: 0,
    snapshotBytes: 0,
    isQuorumFull,
    reclaimer: { canFree: hasOldHistory },
  };
  return assess({ nowMs: 0, disk, logBytes: log * MIB, stateBytes: state * MIB, groups: [group] }, limits);
}

t.test("measurements decide the pressure and the actions", async (t) => {
  for (const [name, given, pressure, actions] of DECISIONS) {
    const decided = decide(given);
    const due = Object.entries(decided.due.get(ROOT_GROUP) ?? {}).flatMap(([action, isDue]) =>
      isDue ? [action] : [],
    );
    t.same([decided.pressure, due.sort().join(" ")], [pressure, actions.split(" ").sort().join(" ")], name);
  }
});

t.test("fitness follows the node's own disks and quota", async (t) => {
  const levels = ["fit", "tight", "full", "critical", "exhausted"];
  for (const disk of ["free", "logDisk"])
    t.same(
      [120, 100, 50, 25, 24].map((free) => decide({ [disk]: free }).fitness),
      levels,
      disk,
    );
  t.same(
    [839, 840, 5000].map((state) => decide({ quota: 1000, state }).fitness),
    ["fit", "tight", "full"],
  );
  t.equal(decide({ free: 400, state: 9000 }).fitness, "fit", "a small part of a large disk is enough");
  t.equal(decide({ isQuorumFull: true }).fitness, "fit");
});
