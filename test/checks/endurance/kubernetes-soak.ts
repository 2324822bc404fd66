// Two hours in the life of a store under Kubernetes. The first hour fills the history, and in the second nothing may grow.
//
// The defragmentation and the restarts come in the first minutes. Later they would hide growth, because they renew the files
// and the processes. They would also cause growth: after each of them, the history takes an hour to reach its full size.

import type { ChildProcess } from "node:child_process";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../../src/core/base/assert.ts";
import { BackupDirectory } from "../../../src/tools/backup/format/backup-directory.ts";
import { contentsOf, showSpan } from "../../../src/tools/backup/restore/contents.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { childrenOf, memoryOf } from "../../framework/processes/process-usage.ts";
import { endChild, outputOf, startChild } from "../../framework/processes/processes.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { type Course, courseOf, type Metric } from "./flatness.ts";
import { KubernetesLoad } from "./kubernetes-load.ts";
import { sampleNode } from "./node-sample.ts";
import type { SoakOptions } from "./soak.ts";

/** The times below are minutes of a run of this length. A shorter run shrinks them in proportion. */
export const FULL_MINUTES = 120;
const FIRST_COMPACTION = 3;
const COMPACTION_EVERY = 5;
const UPKEEP_EVERY = 0.5;
const SAMPLE_MS = 15_000;
const SAMPLES_MIN = 40;
const LINES_EVERY = 4;
const START_MS_MAX = 120_000;
/** A run that made a smaller share of its updates was not the load that it claims. */
const UPDATES_SHARE_MIN = 0.98;
const FAULTS_MAX = 100;
const MIB = 2 ** 20;
const KVADM = [process.execPath, join(REPOSITORY, "bin/kvadm")] as const;

type Options = Omit<SoakOptions, "seed">;
type Sample = { readonly pid: number } & Partial<Record<Metric, number>>;

const NODE_METRICS = [
  "anonymous",
  "heapUsed",
  "descriptors",
  "logAndStateFiles",
  "snapshotFile",
  "stateUsed",
  "keys",
] as const;

/**
 * A full run has the default settings. A shorter one bounds the history by revisions instead of by age, because a restarted
 * node keeps 20 minutes for the backup.
 */
export function startArgumentsOf({ minutes, rate }: Options): readonly string[] {
  return minutes >= FULL_MINUTES ? [] : ["--history-revisions", `${Math.ceil((rate * minutes * 60) / 2)}`];
}

/** A step that fails is noted as a fault, and the run goes on. */
export class KubernetesSoak {
  readonly #cluster: DevCluster;
  readonly #options: Options;
  readonly #minuteMs: number;
  readonly #backupPath: string;
  readonly #faults = new Set<string>();
  /** The samples of the second half, by process. */
  readonly #samples = new Map<string, Sample[]>();
  #startMs = performance.now();

  constructor(cluster: DevCluster, options: Options) {
    this.#cluster = cluster;
    this.#options = options;
    this.#minuteMs = 60_000 * Math.min(1, options.minutes / FULL_MINUTES);
    this.#backupPath = join(cluster.dir, "backup");
  }

  async run(): Promise<{ faults: readonly string[]; courses: ReadonlyMap<string, readonly Course[]> }> {
    const { minutes, rate } = this.#options;
    const backup = await this.#startBackup();
    this.#startMs = performance.now();
    const load = new KubernetesLoad(this.#cluster, rate, (fault) => this.#fail(fault));
    await Promise.all([this.#keepUp(load), this.#keepSampling(load, backup)]);
    await this.#step("the search for every acknowledged write", () => load.finish());
    load.close();
    const [{ updates }, due] = [load.counts, rate * minutes * 60];
    if (updates < UPDATES_SHARE_MIN * due) this.#fail(`only ${updates} of ${due} updates were made`);
    await endChild(backup, "SIGTERM");
    await Promise.all([
      this.#step("kvadm check", () => this.#kvadm("check")),
      this.#step("the check of the backup", () => this.#checkBackup(load.revision)),
    ]);
    const courses = new Map([...this.#samples].map(([name, samples]) => [name, this.#judge(name, samples)]));
    return { faults: [...this.#faults], courses };
  }

  /** As scripts/deb/schedule-backup sets it up: with its options, one node's address, and a key of the role backup. */
  async #startBackup(): Promise<ChildProcess> {
    const key = `${this.#backupPath}.key`;
    await this.#kvadm("key", "create", "--role", "backup", "--out", key);
    const options = `--follow --every ${Math.ceil(this.#minuteMs)}ms --keep 7d --keep-size 20%`.split(" ");
    return startChild([...KVADM, "backup", "run", "--to", this.#backupPath, ...options], {
      env: { HOME: this.#cluster.dir, KVD_ENDPOINTS: this.#cluster.endpoints()[0], KVD_KEY_FILE: key },
      stdio: ["ignore", "inherit", "inherit"],
    });
  }

  async #keepUp(load: KubernetesLoad): Promise<void> {
    const cluster = this.#cluster;
    const at = async (minute: number, name: string, act: () => Promise<void>): Promise<void> => {
      await this.#until(minute * this.#minuteMs);
      await this.#step(name, act);
    };
    await at(FIRST_COMPACTION, "a compaction", () => load.compact());
    await at(FIRST_COMPACTION + UPKEEP_EVERY, "the defragmentation", () => load.defragment());
    for (const [index, { id }] of cluster.list().entries())
      await at(FIRST_COMPACTION + (index + 2) * UPKEEP_EVERY, `the restart of ${id}`, async () => {
        await cluster.stop(id);
        cluster.start(id);
        await cluster.waitForAnswer(id, START_MS_MAX);
      });
    const end = Math.max(FULL_MINUTES, this.#options.minutes);
    for (let minute = FIRST_COMPACTION + COMPACTION_EVERY; minute < end; minute += COMPACTION_EVERY)
      await at(minute, "a compaction", () => load.compact());
  }

  async #keepSampling(load: KubernetesLoad, backup: ChildProcess): Promise<void> {
    const { minutes, file } = this.#options;
    const count = Math.max(SAMPLES_MIN, Math.round((minutes * 60_000) / SAMPLE_MS));
    const probes = this.#probes(backup);
    for (let index = 1; index <= count; index++) {
      await this.#until((index * minutes * 60_000) / count);
      const shown = await Promise.all(
        probes.map(async ([name, probe]) => {
          const kept = this.#samples.get(name) ?? [];
          this.#samples.set(name, kept);
          const sample = await probe().catch(() => undefined);
          if (sample === undefined) return `${name} absent`;
          if (index > count / 2) kept.push(sample);
          appendFileSync(file, `${JSON.stringify({ at: new Date(), node: name, ...sample })}\n`);
          const { anonymous = 0, logAndStateFiles: files, snapshotFile = 0 } = sample;
          const disk = files === undefined ? "" : ` (disk ${Math.round((files + snapshotFile) / MIB)})`;
          return `${name} ${Math.round(anonymous / MIB)}${disk}`;
        }),
      );
      const counts = Object.entries(load.counts).map(([name, number]) => `${number} ${name}`);
      if (index % LINES_EVERY === 0) this.#say(`${counts.join(", ")}; MiB: ${shown.join(", ")}`);
    }
    if (backup.exitCode !== null || backup.signalCode !== null) this.#fail("the backup ended by itself");
  }

  /** A probe rejects while its process is gone or does not answer. */
  #probes(backup: ChildProcess): readonly (readonly [name: string, probe: () => Promise<Sample>])[] {
    const running = (pid: number | undefined): number => present(pid, "the process runs");
    const memory = (pid: number): Sample => ({ pid, anonymous: memoryOf(pid).anonymousMiB * MIB });
    const ofNodes = this.#cluster.list().flatMap(({ id, url, dir }, index) => {
      const pid = (): number => running(this.#cluster.list()[index]?.pid);
      const node = async (): Promise<Sample> => {
        const sample = await sampleNode({ pid: pid(), url, dir });
        // The log's small file follows the longest pause of the disk, so it is judged together with the state's.
        return { pid: pid(), ...sample, logAndStateFiles: sample.logFile + sample.stateFile };
      };
      const gateway = async (): Promise<Sample> => memory(running(childrenOf(pid())[0]));
      return [[id, node] as const, [`${id}'s gateway`, gateway] as const];
    });
    return [...ofNodes, ["backup", async () => memory(running(backup.pid))]];
  }

  #judge(name: string, samples: readonly Sample[]): readonly Course[] {
    if (new Set(samples.map(({ pid }) => pid)).size !== 1)
      this.#fail(`${name} did not run throughout the second half`);
    const courses = NODE_METRICS.flatMap((metric) => {
      const values = samples.flatMap((sample) => sample[metric] ?? []);
      return values.length === 0 ? [] : courseOf(metric, values, 0);
    });
    for (const { metric, isFlat } of courses) if (!isFlat) this.#fail(`${metric} of ${name} grows`);
    return courses;
  }

  async #checkBackup(revision: number): Promise<void> {
    const { chains, spans } = contentsOf(BackupDirectory.existing(this.#backupPath));
    const reached = chains.at(-1)?.last.revision ?? 0;
    this.#say(`the backup reaches revision ${reached}, and can restore ${spans.map(showSpan).join(" and ")}`);
    if (spans.length !== 1) this.#fail("the backup has a gap");
    if (reached < revision) this.#fail(`the backup ends before the acknowledged revision ${revision}`);
    await outputOf([...KVADM, "backup", "verify", this.#backupPath, "--hashes-only"]);
  }

  #kvadm(...args: string[]): Promise<string> {
    const env = { KVD_ENDPOINTS: this.#cluster.endpoints().join(), KVD_KEY_FILE: this.#cluster.keyFile };
    return outputOf([...KVADM, ...args, "--timeout", "90s"], { env });
  }

  async #step(name: string, act: () => Promise<unknown>): Promise<void> {
    await act().then(
      () => this.#say(`${name} is done`),
      (error) => this.#fail(`${name} failed: ${error}`),
    );
  }

  #fail(fault: string): void {
    if (this.#faults.has(fault) || this.#faults.size >= FAULTS_MAX) return;
    this.#faults.add(fault);
    this.#say(`FAULT ${fault}`);
  }

  #say(line: string): void {
    this.#options.report(`minute ${((performance.now() - this.#startMs) / 60_000).toFixed(1)}: ${line}`);
  }

  #until(elapsedMs: number): Promise<void> {
    return sleep(Math.max(0, this.#startMs + elapsedMs - performance.now()));
  }
}
