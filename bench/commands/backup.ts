import { once } from "node:events";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { present } from "../../src/core/base/assert.ts";
import { usageOf } from "../../test/framework/processes/process-usage.ts";
import {
  type CommandLine,
  endChild,
  outputOf,
  startChild,
} from "../../test/framework/processes/processes.ts";
import { REPOSITORY } from "../../test/framework/repository.ts";
import { type Measurements, measurementsOf, median } from "../cluster/cell.ts";
import { LOAD_OPTIONS, loadsOf, SCHEDULE_OPTIONS, scheduleOf } from "../cluster/options.ts";
import { measureWindow, rateOf, timingOf, type Window } from "../cluster/window.ts";
import { commandLine, runCommand } from "../command-line.ts";
import type { Load } from "../load/load.ts";
import { Report } from "../report/report.ts";
import type { Cluster } from "../systems/cluster.ts";
import { type Kvd, startKvd } from "../systems/kvd.ts";

await runCommand(async () => {
  const options = commandLine(
    "backup",
    "Puts without a backup and with `kvadm backup run --follow`, alternately.",
  )
    .options({ ...LOAD_OPTIONS, ...SCHEDULE_OPTIONS })
    .option("age", { type: "boolean", default: false, describe: "encrypt the backup" })
    .default({ ops: "put", outstanding: "64", keys: "1000000", seconds: 10 })
    .example("$0 --keys 10000 --outstanding 1", "its price for single requests")
    .parseSync();
  const { seconds, rounds } = scheduleOf(options);
  const report = new Report("kvd: the price of a backup that follows", options);
  const cluster = await startKvd();
  const command = await backupCommand(cluster.system, options.age);
  const rows = [];
  for (const load of loadsOf(options)) {
    await cluster.fill(load);
    const startMs = performance.now();
    console.error(await outputOf(command), `\nafter ${((performance.now() - startMs) / 1000).toFixed(1)} s`);
    const [alone, followed]: [Window[], (Window & { backupUs: number })[]] = [[], []];
    for (let round = 0; round < rounds; round++) {
      alone.push(await measureWindow(cluster, load, timingOf(seconds)));
      followed.push(await followedWindow(cluster, command, load, seconds));
      const rates = [alone, followed].map((windows) =>
        Math.round(rateOf(present(windows[round], "measured"))),
      );
      console.error(`round ${round + 1}: ${rates.join(" and ")} a second`);
    }
    const [without, along] = [measurementsOf(alone), measurementsOf(followed)];
    const row = (backup: string, measurements: Measurements) => ({ backup, ...load, ...measurements });
    const backupUs = median(followed.map((window) => window.backupUs));
    rows.push(row("none", without), {
      ...row("--follow", along),
      backupUs,
      ratio: along.opsPerSecond / without.opsPerSecond,
    });
  }
  const columns = {
    backup: "backup",
    outstanding: "outstanding",
    opsPerSecond: "ops/s",
    ratio: "ratio",
    spread: "spread",
    p99Ms: "p99 ms",
    serverCpuUsPerOp: "servers µs/op",
    clientCpuUsPerOp: "client µs/op",
    backupUs: "backup µs/op",
    idleCpus: "idle cores",
  };
  report.add<Partial<Record<keyof typeof columns, unknown>>>({ title: "Puts and backups", columns, rows });
});

async function backupCommand(
  { directory, endpoints, keyFile }: Kvd,
  encrypts: boolean,
): Promise<CommandLine> {
  const access = ["-E", endpoints.join(","), "--key-file", present(keyFile, "the cluster is encrypted")];
  const age = encrypts ? ["--encrypt-to", await identityToRecipient(await generateX25519Identity())] : [];
  const kvadm = join(REPOSITORY, "bin/kvadm");
  return [process.execPath, kvadm, "backup", "run", "--to", join(directory, "backup"), ...access, ...age];
}

/** The window begins once the backup has caught up. Its processor time is per request, with those of the warm-up. */
async function followedWindow(cluster: Cluster, command: CommandLine, load: Load, seconds: number) {
  const backup = startChild([...command, "--follow"], { stdio: ["ignore", "pipe", "inherit"] });
  const [pid, output] = [
    present(backup.pid, "it has started"),
    present(backup.stdout ?? undefined, "it has a pipe"),
  ];
  await Promise.race([once(output, "data"), once(backup, "exit")]);
  const timing = timingOf(seconds);
  const beforeUs = usageOf([pid]).cpuUs;
  const window = await measureWindow(cluster, load, timing);
  const requests = window.ops * (1 + timing.warmUpMs / timing.windowMs);
  const backupUs = (usageOf([pid]).cpuUs - beforeUs) / requests;
  await endChild(backup, "SIGTERM");
  return { ...window, backupUs };
}
