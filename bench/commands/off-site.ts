import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { devNull } from "node:os";
import { basename, join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { SystemClock } from "../../src/system/io/system-clock.ts";
import { SYSTEM_BACKUP_DISK } from "../../src/tools/backup/disk.ts";
import { Rclone } from "../../src/tools/backup/remote/rclone.ts";
import { Uploader } from "../../src/tools/backup/remote/uploader.ts";
import { BackupWriter } from "../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../src/tools/backup/run/cycles.ts";
import { scratchDirectory } from "../../test/framework/processes/processes.ts";
import { REPOSITORY } from "../../test/framework/repository.ts";
import { noS3ServerReason, S3_KEY, startS3Server } from "../../test/framework/storage/s3-server.ts";
import { QUIET_JOB } from "../../test/framework/storage/trial-disk.ts";
import { median } from "../cluster/cell.ts";
import { choices, commandLine, PlanError, runCommand, whole, wholes } from "../command-line.ts";
import { DEFAULT_LOAD } from "../load/load.ts";
import { type KvadmRun, measureKvadm } from "../profile/kvadm-run.ts";
import { Report } from "../report/report.ts";
import { type Kvd, startKvd } from "../systems/kvd.ts";

const VALUE_BYTES = 1000;
const DAY_MS = 86_400_000;
/** About as many as the package's retention keeps. */
const GENERATIONS = 12;
const IDENTITY = await generateX25519Identity();

interface Plan {
  readonly url: string;
  readonly incrementals: number;
  readonly rounds: number;
}

await runCommand(async () => {
  const options = commandLine(
    "off-site",
    "Restores from an S3 server on loopback and from a directory, and counts the requests of uploads.",
  )
    .option("server", {
      type: "string",
      default: "rclone",
      describe: "the rclone that serves S3, 1.65 or later",
    })
    .option("sizes", { type: "string", default: "100MB,1GB", describe: "the sizes of the store" })
    .option("incrementals", {
      type: "number",
      default: 720,
      describe: "incremental backups after the full one; the package takes 1,440 a day",
    })
    .option("rounds", { type: "number", default: 3, describe: "restores of each kind" })
    .option("only", { type: "string", default: "requests,restore", describe: "the parts to run" })
    .parseSync();
  const parts = choices("only", options.only, ["requests", "restore"]);
  const sizes = wholes("sizes", options.sizes, 2 ** 32, VALUE_BYTES);
  const incrementals = whole("incrementals", options.incrementals, 30_000, 0);
  const rounds = whole("rounds", options.rounds, 100);
  const reason = noS3ServerReason(options.server);
  if (reason !== false) throw new PlanError(reason);
  const plan = { ...(await startS3Server([options.server])), incrementals, rounds };
  const report = new Report("kvd: off-site backup", options);
  if (parts.includes("requests")) report.add(await requestTable(plan));
  if (parts.includes("restore")) for (const bytes of sizes) report.add(await restoreTable(bytes, plan));
});

async function restoreTable(bytes: number, { url, incrementals, rounds }: Plan) {
  const cluster = await startKvd({ nodes: 1 });
  await cluster.fill({ ...DEFAULT_LOAD, valueBytes: VALUE_BYTES, keys: Math.round(bytes / VALUE_BYTES) });
  const job = await backupJob(cluster.system, url);
  await job.save(1 + incrementals);
  await cluster.remove();
  await job.newUploader().next(QUIET_JOB);
  const runs: ({ readonly from: string } & KvadmRun)[] = [];
  for (let round = 0; round < rounds; round++)
    for (const [from, source] of Object.entries(job.sources))
      runs.push({ from, ...(await measureRestore(source, url)) });
  const typical = (from: string, field: "seconds" | "ownMiB" | "totalMiB"): number =>
    median(runs.filter((run) => run.from === from).map((run) => run[field]));
  return {
    title: `Restore of ${Math.round(bytes / 1e6)} MB and ${incrementals} incremental backups`,
    notes: ["Memory is the peak of anonymous memory, which excludes the page cache."],
    columns: {
      from: "from",
      seconds: "seconds",
      ratio: "ratio",
      ownMiB: "kvadm MiB",
      totalMiB: "with rclone MiB",
    },
    rows: Object.keys(job.sources).map((from) => ({
      from,
      seconds: typical(from, "seconds"),
      ratio: typical(from, "seconds") / typical("directory", "seconds"),
      ownMiB: typical(from, "ownMiB"),
      totalMiB: typical(from, "totalMiB"),
    })),
  };
}

async function measureRestore(source: string, url: string): Promise<KvadmRun> {
  const cwd = scratchDirectory();
  writeFileSync(join(cwd, "identity"), IDENTITY, { mode: 0o600 });
  const words = ["backup", "restore", source, "--identity", "identity", "--out", "kvd.snap"];
  const run = await measureKvadm(REPOSITORY, words, { cwd, env: remoteSettings(url) });
  rmSync(cwd, { recursive: true });
  return run;
}

async function requestTable({ url, incrementals }: Plan) {
  const [cluster, proxy] = [await startKvd({ nodes: 1 }), await countingProxy(url)];
  const job = await backupJob(cluster.system, proxy.url);
  const rows: Record<string, string | number>[] = [];
  const measure = async (age: string): Promise<void> => {
    await job.newUploader().next(QUIET_JOB);
    const uploader = job.newUploader();
    for (const cycle of ["first of a run", "later", "full backup"]) {
      await job.save(1, cycle === "full backup" ? 0 : DAY_MS);
      rows.push({ age, cycle, ...(await proxy.count(() => uploader.next(QUIET_JOB))) });
    }
  };
  await job.save(1);
  await measure("new");
  await job.save(GENERATIONS - 2, 0);
  await measure(`${GENERATIONS} generations`);
  await job.save(incrementals);
  await measure(`and ${incrementals} incremental backups`);
  await cluster.remove();
  const columns = {
    age: "age of the backup",
    cycle: "cycle",
    PUT: "PUT",
    LIST: "LIST",
    HEAD: "HEAD",
    GET: "GET",
  };
  return { title: "Requests of an upload cycle", columns, rows };
}

/** An encrypted backup. It runs in this process, so that the cycles of a day take about a minute. */
async function backupJob({ client }: Kvd, url: string) {
  const directory = scratchDirectory();
  const sources = { directory, remote: `bench:backups/${basename(directory)}` };
  const [writer, clock] = [await BackupWriter.open(directory, SYSTEM_BACKUP_DISK), new SystemClock()];
  const remote = new Rclone(sources.remote, { PATH: process.env["PATH"], ...remoteSettings(url) }, directory);
  const recipients = [await identityToRecipient(IDENTITY)];
  return {
    sources,
    newUploader: () =>
      new Uploader({
        remote,
        owner: "bench",
        clock,
        read: () => writer.read(),
        onCopied: async () => undefined,
      }),
    async save(cycles: number, fullEveryMs = DAY_MS): Promise<void> {
      const settings = { recipients, fullEveryMs, keep: {} };
      const backup = new Cycles({
        client,
        timeoutMs: 60_000,
        job: QUIET_JOB,
        clock,
        writer,
        settings,
        backupId: 1,
      });
      for (let cycle = 0; cycle < cycles; cycle++) {
        await client.put("cycle", `${cycle}`);
        await backup.next();
      }
    },
  };
}

function remoteSettings(url: string): Readonly<Record<string, string>> {
  return {
    // The server has no TLS, and rclone 1.60 fails if this is set.
    AWS_CA_BUNDLE: "",
    RCLONE_CONFIG: devNull,
    RCLONE_CONFIG_BENCH_TYPE: "s3",
    RCLONE_CONFIG_BENCH_PROVIDER: "Other",
    RCLONE_CONFIG_BENCH_ENDPOINT: url,
    RCLONE_CONFIG_BENCH_ACCESS_KEY_ID: S3_KEY.id,
    RCLONE_CONFIG_BENCH_SECRET_ACCESS_KEY: S3_KEY.secret,
  };
}

/** Counts S3 requests by the kinds that providers bill. */
async function countingProxy(target: string) {
  let counts: Record<string, number> = {};
  const server = createServer((incoming, outgoing) => {
    const { method = "", url: path = "", headers } = incoming;
    const kind = /[?&]prefix=/.test(path) ? "LIST" : method;
    counts[kind] = (counts[kind] ?? 0) + 1;
    const forwarded = request(target, { method, path, headers }, (reply) =>
      reply.pipe(outgoing.writeHead(reply.statusCode ?? 502, reply.headers)),
    );
    incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async count(work: () => Promise<void>): Promise<Readonly<Record<string, number>>> {
      counts = {};
      await work();
      return counts;
    },
  };
}
