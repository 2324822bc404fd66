import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "../../src/client/client.ts";
import { openClient } from "../../src/client/open.ts";
import { withDirectory } from "../../test/framework/clusters/with-cluster.ts";
import { runProgram } from "../../test/framework/processes/programs.ts";
import { REPOSITORY } from "../../test/framework/repository.ts";
import { commandLine, runCommand } from "../command-line.ts";
import { Report } from "../report/report.ts";
import { type Kvd, startKvd } from "../systems/kvd.ts";

const SIZES = [100, 1_000, 10_000];
const CHANGES = 21;
const VALUE = "v".repeat(100);

await runCommand(async () => {
  const options = commandLine(
    "configuration",
    "kvcli apply, client.live and kvcli run with 100, 1,000 and 10,000 keys.",
  ).parseSync();
  const report = new Report("kvd: applying and following a configuration", options);
  const cluster = await startKvd({ name: "kvd", isEncrypted: true });
  const rows: Awaited<ReturnType<typeof measure>>[] = [];
  await withDirectory(async (directory) => {
    await measure(cluster.system, directory, "warm-up/", 2_000);
    for (const keys of SIZES) rows.push(await measure(cluster.system, directory, `app${keys}/`, keys));
  });
  report.add({
    title: "Milliseconds",
    notes: [
      "The source is a YAML file. Each apply includes the start of kvcli. A change is timed from its put until the live value, or the restarted command, has it.",
    ],
    columns: {
      keys: "keys",
      createMs: "apply all",
      changeMs: "apply one",
      equalMs: "apply none",
      startMs: "live: start",
      updateMs: "live: one change",
      runMs: "run: start",
      restartMs: "run: one change",
    },
    rows,
  });
});

async function measure({ addresses, keyFile }: Kvd, directory: string, prefix: string, keys: number) {
  const file = join(directory, "config.yaml");
  const endpoints = addresses.map(({ host, port }) => `${host}:${port}`).join();
  const apply = async (first: string): Promise<number> => {
    const lines = Array.from(
      { length: keys - 1 },
      (_, at) => `${at % 10 ? "" : `s${at}:\n`}  k${at}: ${VALUE}\n`,
    );
    writeFileSync(file, `first: ${first}\n${lines.join("")}`);
    const args = [
      "apply",
      "--prefix",
      prefix,
      file,
      "--prune",
      "--in-parts",
      "--yes",
      "-E",
      endpoints,
      `--key-file=${keyFile}`,
    ];
    const [ms, { status, stderr }] = await timed(() => runProgram("kvcli", args, { timeoutMs: 120_000 }));
    if (status !== 0) throw new Error(stderr);
    return ms;
  };
  const applied = { createMs: await apply("a"), changeMs: await apply("b"), equalMs: await apply("b") };
  const client = await openClient({ endpoints, ...(keyFile && { keyFile }) });
  try {
    const [startMs, live] = await timed(() =>
      client.live({ prefix, schema: (tree) => tree as { first: string } }),
    );
    const times: number[] = [];
    for (let change = 0; change < CHANGES; change++) {
      const [ms] = await timed(async () => {
        await client.put(`${prefix}first`, `${change}`);
        for await (const { first } of live) if (first === `${change}`) break;
      });
      times.push(ms);
    }
    live.close();
    const ran = await measureRun(client, prefix, ["-E", endpoints, `--key-file=${keyFile}`]);
    return { keys, ...applied, startMs, updateMs: median(times), ...ran };
  } finally {
    client.close();
  }
}

async function measureRun(client: Client, prefix: string, connection: readonly string[]) {
  const words = ["run", "--prefix", prefix, ...connection, "--", "sh", "-c", "echo; exec sleep 600"];
  const child = spawn(process.execPath, [join(REPOSITORY, "bin", "kvcli"), ...words], {
    stdio: ["ignore", "pipe", "ignore"],
  });
  const started = () => once(child.stdout, "data", { signal: AbortSignal.timeout(60_000) });
  try {
    const [runMs] = await timed(started);
    const times: number[] = [];
    for (let change = 0; change < CHANGES; change++) {
      const [ms] = await timed(() => Promise.all([started(), client.put(`${prefix}first`, `run ${change}`)]));
      times.push(ms);
    }
    return { runMs, restartMs: median(times) };
  } finally {
    child.kill();
  }
}

function median(times: readonly number[]): number | undefined {
  return times.toSorted((left, right) => left - right)[times.length >> 1];
}

async function timed<T>(work: () => Promise<T>): Promise<readonly [ms: number, result: T]> {
  const startMs = performance.now();
  const result = await work();
  return [performance.now() - startMs, result];
}
