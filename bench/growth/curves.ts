import { openClient } from "../../src/client/open.ts";
import { VALUE_BYTES_MAX } from "../../src/core/base/limits.ts";
import type { Address } from "../../src/core/base/seams.ts";
import { memoryOf } from "../../test/framework/processes/process-usage.ts";
import type { Cell } from "../cluster/cell.ts";
import { CONNECTIONS_MAX, NODES_MAX } from "../cluster/options.ts";
import { measureCell, type Schedule } from "../cluster/rounds.ts";
import { KEYS_MAX } from "../load/keys.ts";
import { keysFor, type Load } from "../load/load.ts";
import {
  MEASUREMENT_COLUMNS,
  MEASUREMENT_DETAILS,
  SETTING_COLUMNS,
  warningsOf,
} from "../report/cell-tables.ts";
import type { Table } from "../report/table.ts";
import type { Cluster } from "../systems/cluster.ts";
import { type Kvd, startKvd } from "../systems/kvd.ts";
import { longestCollectionMs, TRACE_COLLECTIONS } from "./collections.ts";

const RESTART_MS_MAX = 300_000;

/** The setting that each curve varies, its default points, and their bounds. */
export const CURVES = {
  keys: { setting: "keys", points: "1e4,1e5,1e6,1e7", min: 1, max: KEYS_MAX },
  "value-bytes": { setting: "valueBytes", points: "16,256,4096,65536", min: 1, max: VALUE_BYTES_MAX },
  nodes: { setting: "nodes", points: "1,3,5,7", min: 1, max: NODES_MAX },
  clients: { setting: "connections", points: "1,16,128,1024", min: 1, max: CONNECTIONS_MAX },
  watchers: { setting: "watchers", points: "0,100,1000,10000", min: 0, max: 50_000 },
} as const;
export type Curve = keyof typeof CURVES;

export interface Growth extends Schedule {
  readonly load: Load;
  /** The time for one dimension. */
  readonly budgetMs: number;
}

interface Point extends Cell, ReturnType<typeof memoryOf> {
  /** The longest delay of the leader's event loop so far, collections included. */
  readonly stallMs: number | undefined;
  /** The longest pause of the leader's main thread for a garbage collection so far. */
  readonly collectionMs: number;
  readonly restartMs: number | undefined;
}

/**
 * Measures the points, which must ascend. They share one warm cluster, unless its size is what varies. When
 * the budget is used up, no further point begins, and a point that is still writing its keys is measured
 * with the keys that it has.
 */
export async function measureCurve(
  curve: Curve,
  points: readonly number[],
  growth: Growth,
): Promise<Table<Point>> {
  const { setting } = CURVES[curve];
  const endMs = performance.now() + growth.budgetMs;
  const rows: Point[] = [];
  let warm: Cluster<Kvd> | undefined;
  for (const point of points) {
    if (performance.now() >= endMs) break;
    const { nodes, ...load } = { ...growth.load, nodes: 3, [setting]: point };
    if (setting === "valueBytes") load.keys = keysFor(point);
    console.error(`measuring: ${curve} ${point}`);
    const cluster = warm ?? (await startKvd({ nodes, serverFlags: [TRACE_COLLECTIONS] }));
    // In a warm cluster only the restarted follower has to compile again.
    const warmUpSeconds = growth.warmUpSeconds / (warm === undefined ? 1 : 2);
    if (setting === "keys") load.keys = await cluster.fill(load, Math.max(1000, endMs - performance.now()));
    const cell = await measureCell({ cluster, load }, { ...growth, warmUpSeconds });
    const leader = await cluster.leader();
    const memory = memoryOf(cluster.pid(leader));
    const { measures } = await cluster.system.client.operator.status(
      cluster.system.addresses[leader] as Address,
    );
    rows.push({
      ...cell,
      ...memory,
      stallMs: measures?.figures.get("loop_delay_ms"),
      collectionMs: longestCollectionMs(cluster.outputOf(leader), cluster.pid(leader)),
      restartMs: await measureRestart(cluster),
    });
    if (setting === "nodes") await cluster.remove();
    else warm = cluster;
  }
  await warm?.remove();
  const missed = points.filter((point, index) => rows[index]?.[setting] !== point);
  return {
    title: `Puts against ${curve}`,
    notes: [
      ...(missed.length > 0 ? [`Not reached within --budget: ${missed.join(", ")}.`] : []),
      ...warningsOf(rows),
    ],
    columns: {
      [setting]: SETTING_COLUMNS[setting],
      ...MEASUREMENT_COLUMNS,
      ...(curve === "watchers" && { watchEventsPerOp: "watch events/op" }),
      residentMiB: "resident MiB",
      anonymousMiB: "MiB without files",
      stallMs: "longest stall ms",
      collectionMs: "longest collection ms",
      restartMs: "restart ms",
    },
    details: MEASUREMENT_DETAILS,
    rows,
    plots: { x: setting, y: ["opsPerSecond", "p99Ms", "anonymousMiB", "restartMs"] },
  };
}

/** Kills a follower, and returns the ms from its start until it has applied every write. */
async function measureRestart(cluster: Cluster<Kvd>): Promise<number | undefined> {
  const server = await cluster.follower();
  const slot = await cluster.system.client.operator.watermark({ timeoutMs: RESTART_MS_MAX });
  await cluster.killServer(server);
  const startMs = performance.now();
  const address = cluster.system.addresses[server] as Address;
  cluster.startServer(server);
  const isBack = await cluster.waitFor(async () => {
    // A client that had seen the node fail would back off, and add its own delay.
    const client = await openClient({ endpoints: [address], keyFile: cluster.system.keyFile as string });
    try {
      return (await client.status(address, { timeoutMs: 100 })).applied >= slot;
    } finally {
      client.close();
    }
  }, RESTART_MS_MAX);
  return isBack ? performance.now() - startMs : undefined;
}
