import { setTimeout as sleep } from "node:timers/promises";
import { IN_FLIGHT_SLOTS_MAX } from "../../src/core/base/limits.ts";
import type { Address } from "../../src/core/base/seams.ts";
import { type Figures, figuresOf } from "../cluster/cell.ts";
import { memoryOf } from "../cluster/process-usage.ts";
import { warmUp } from "../cluster/rounds.ts";
import { measureWindow, timingOf } from "../cluster/window.ts";
import { FIGURE_COLUMNS, warningsOf } from "../report/cell-tables.ts";
import type { Table } from "../report/table.ts";
import { type Kvd, startKvd } from "../systems/kvd.ts";
import type { Growth } from "./curves.ts";
import { rejoin } from "./rejoin.ts";

export const EVENTS = ["snapshot", "compaction", "catch-up"] as const;

interface Phase extends Figures, ReturnType<typeof memoryOf> {
  readonly during: string;
  readonly seconds: number;
}

/** Measures puts in one undisturbed window, and then in a window that lasts as long as each chosen event. */
export async function measureEvents(chosen: readonly string[], growth: Growth): Promise<Table<Phase>> {
  const { budgetMs } = growth;
  const cluster = await startKvd();
  const { client, addresses } = cluster.system;
  const load = { ...growth.load, keys: await cluster.fill(growth.load, budgetMs) };
  const cold = await warmUp([{ cluster, load }], growth.warmUpSeconds);
  const rows: Phase[] = [];
  const measure = async (name: string, finishes: () => Promise<boolean>): Promise<void> => {
    console.error(`measuring: ${name}`);
    let during = name;
    const timing = { ...timingOf(growth.seconds), windowMs: budgetMs };
    const window = await measureWindow(cluster, load, timing, async () => {
      if (!(await finishes())) during += " (unfinished)";
    });
    rows.push({
      during,
      seconds: window.secs,
      ...figuresOf([window]),
      isCold: cold.length > 0,
      ...memoryOf(cluster.pid(await cluster.leader())),
    });
  };
  const oneWindow = (): Promise<boolean> => sleep(growth.seconds * 1000, true);
  await measure("no event", oneWindow);
  if (chosen.includes("snapshot")) {
    const leader = addresses[await cluster.leader()] as Address;
    await measure("snapshot", () => makeSnapshot(cluster.system, leader, budgetMs));
  }
  if (chosen.includes("compaction")) {
    const { revision } = await client.put("compaction", "");
    // The nodes delete the history in the background, after the answer.
    await measure("the start of a compaction", () => client.compact(revision).then(oneWindow));
  }
  if (chosen.includes("catch-up")) {
    const follower = await cluster.follower();
    await cluster.killServer(follower);
    await measure("one follower down", oneWindow);
    const goal = async (): Promise<number> => (await client.operator.watermark()) - IN_FLIGHT_SLOTS_MAX;
    await measure("restart and catch-up", () => rejoin(cluster, follower, goal, budgetMs));
  }
  await cluster.remove();
  const { spread: _, ...figures } = FIGURE_COLUMNS;
  return {
    title: `Puts during background work, with ${load.keys} keys`,
    notes: warningsOf(rows),
    columns: {
      during: "during",
      seconds: "seconds",
      ...figures,
      maxMs: "slowest ms",
      anonymousMiB: "MiB without files",
    },
    rows,
    plots: { x: "during", y: ["opsPerSecond", "p99Ms", "maxMs"] },
  };
}

/** Has a node write a snapshot of its present state. Returns whether it finished within `limitMs`. */
async function makeSnapshot({ client }: Kvd, address: Address, limitMs: number): Promise<boolean> {
  const signal = AbortSignal.timeout(limitMs);
  try {
    await client.operator.snapshot(address, { least: await client.operator.watermark(), signal });
    return true;
  } catch (error) {
    if (signal.aborted) return false;
    throw error;
  }
}
