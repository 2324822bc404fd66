import { fileURLToPath } from "node:url";
import type { Test } from "tap";
import { assert } from "../../../src/core/base/assert.ts";
import type { TestCluster } from "../../framework/clusters/test-cluster.ts";
import { moduleAt } from "../../framework/repository.ts";

/** A command that changes the cluster in several steps. */
export interface Row {
  readonly line: string | (() => string);
  /** The exit code of a complete run, if it is not 0. */
  readonly status?: number;
  /** The exit codes of a run that finds its work done or taken over, if the command then fails. */
  readonly ifDone?: readonly number[];
  readonly before?: () => Promise<unknown>;
  readonly after?: () => Promise<unknown>;
  readonly isDone?: () => boolean | Promise<boolean>;
}

export async function succeed(cluster: TestCluster, line: string): Promise<void> {
  const { status, stderr } = await cluster.kvadmLine(line);
  assert(status === 0, stderr);
}

/** Runs a command, and sends it SIGKILL after this many changes. Returns whether it got that far. */
export async function killedAfter(cluster: TestCluster, line: string, changes: number): Promise<boolean> {
  const script = fileURLToPath(moduleAt(import.meta, "killed-kvadm.ts"));
  return (await cluster.kvadmProcess(`${changes} ${line}`, script)).status === null;
}

/** Runs each command three times at once, and then kills and repeats it at each step. */
export function testOverlap(
  t: Test,
  cluster: TestCluster,
  isServing: () => Promise<boolean>,
  rows: readonly Row[],
) {
  for (const { line: text, status = 0, ifDone = [], before, after, isDone = () => true } of rows) {
    const line = () => (typeof text === "string" ? text : text());
    const isExpected = (code: number | null) => [status, ...ifDone].some((one) => one === code);
    t.test(`kvadm ${line()} can overlap, and be repeated after a crash`, async (t) => {
      const client = await cluster.client({ timeoutMs: 60_000 });
      await before?.();
      const runs = await Promise.all([1, 2, 3].map(() => cluster.kvadmProcess(line())));
      const codes = runs.map((one) => one.status);
      t.ok(codes.includes(status) && codes.every(isExpected), "one run completes", { runs });
      t.ok((await isDone()) && (await isServing()), "after three runs at once", { runs });
      await after?.();
      for (let changes = 1, isKilled = true; isKilled; changes++) {
        await before?.();
        isKilled = await killedAfter(cluster, line(), changes);
        t.ok(await isServing(), `after change ${changes}`);
        // This saves the wait for the lock to expire.
        for (const { id } of (await client.leases()).leases) await client.revokeLease(id);
        const repeated = await cluster.kvadmLine(line());
        t.ok(isExpected(repeated.status) && (await isDone()), "the repeated run", { repeated });
        await after?.();
      }
    });
  }
}
