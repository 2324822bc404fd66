import { randomInt } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Chaos, type ChaosReport } from "../../../dev/chaos.ts";
import { DevCluster, type DevOptions } from "../../../dev/cluster.ts";
import { pause } from "../../../io/system-timers.ts";
import type { Run } from "../../shared/program/command.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { formatOf, print } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { EndSignals } from "../../shared/program/signals.ts";
import { parseDuration } from "../../shared/syntax/duration.ts";

const SEED_MAX = 2 ** 32 - 1;

/** `kvadm dev chaos`. Without a directory it makes a temporary cluster, and keeps that only as evidence. */
export async function runChaos(run: Run, wanted: DevOptions): Promise<Result> {
  const seed = run.args.integer("seed", 0, SEED_MAX) ?? randomInt(1_000_000);
  const durationMs = parseDuration(run.args.optionalText("duration") ?? "30s", "--duration");
  const isTable = formatOf(run, "table") === "table";
  const startMs = performance.now();
  const tell = (event: string): void => {
    const line = `${((performance.now() - startMs) / 1000).toFixed(1).padStart(6)}s  ${event}\n`;
    print(run, isTable ? line : { note: line });
  };
  const over = new AbortController();
  const signals = new EndSignals();
  // Nodes must not stay paused because the output is lost.
  run.terminal.whenOutputLost(() => over.abort());
  const dir = wanted.dir ?? (await mkdtemp(join(tmpdir(), "kvd-chaos-")));
  let report: ChaosReport | undefined;
  try {
    tell(`seed ${seed}; the cluster is in ${dir}`);
    if (DevCluster.exists(dir)) DevCluster.open({ dir }).resumeAll();
    const cluster = await DevCluster.up({ ...wanted, dir });
    pause(durationMs, over.signal).then(
      () => over.abort(),
      () => undefined,
    );
    report = await new Chaos(cluster, {
      seed,
      tell,
      signal: AbortSignal.any([over.signal, signals.signal]),
    }).run();
    const result = resultOf(report, seed, dir);
    return { ...result, status: result.status ?? signals.status ?? EXIT_CODES.done };
  } finally {
    if (wanted.dir === undefined) {
      if (DevCluster.exists(dir)) await DevCluster.open({ dir }).down();
      if (report?.violation === undefined) await rm(dir, { recursive: true, force: true });
    }
    over.abort();
    signals.release();
  }
}

function resultOf({ violation, ...counts }: ChaosReport, seed: number, dir: string): Result {
  const { faults, writes, reads } = counts;
  const verdict = violation === undefined ? "passed" : "failed";
  const finding =
    violation === undefined
      ? "no write was lost or applied twice, no read was stale, and all nodes have the same data"
      : `${violation}; the data and the logs are in ${dir}`;
  return {
    kind: "chaos",
    json: { verdict, seed, ...counts, violation: violation ?? null },
    text: `\n${faults} faults, ${writes} writes, ${reads} reads\n${verdict}: ${finding}\nthe same faults again: kvadm dev chaos --seed ${seed}\n`,
    value: `${verdict}\n`,
    ...(violation !== undefined && { status: EXIT_CODES.negative }),
  };
}
