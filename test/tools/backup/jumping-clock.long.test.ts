// A cluster is written to and backed up while its wall clocks jump. The test knows the true time of every state, and what
// the clock showed meanwhile. A restore may refuse a point in time near a wrong clock, but it must never give another state.
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { isDeepStrictEqual } from "node:util";
import t from "tap";
import { hasCode } from "../../../src/core/base/errors.ts";
import { ProgramError } from "../../../src/core/base/program-error.ts";
import { keyText } from "../../../src/core/kv/key-text.ts";
import { Volume } from "../../../src/lab/disk/volume.ts";
import type { Host } from "../../../src/lab/world/host.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { openSnapshotSource } from "../../../src/node/storage/snapshots/snapshot-source.ts";
import { withScratch } from "../../../src/system/files/scratch.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { BackupDirectory } from "../../../src/tools/backup/format/backup-directory.ts";
import { contentsOf } from "../../../src/tools/backup/restore/contents.ts";
import { ReplayedState } from "../../../src/tools/backup/restore/replayed-state.ts";
import { planRestore } from "../../../src/tools/backup/restore/restore-plan.ts";
import { verifyDirectory } from "../../../src/tools/backup/restore/verification.ts";
import { BackupWriter } from "../../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../../src/tools/backup/run/cycles.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";
import { memorySink, TrialDisk } from "../../framework/storage/trial-disk.ts";
import { changeKey, changePrincipal, contentOf, emptyModel, type Model } from "./trial-model.ts";

/** For a longer run: `BACKUP_SEEDS=100 node build/test/tools/backup/jumping-clock.long.test.js`. */
const SEEDS = Number(process.env["BACKUP_SEEDS"] ?? 8);
t.setTimeout(SEEDS * 120_000);
const PATH = "/backup";
const [HOUR_MS, DAY_MS] = [3_600_000, 86_400_000];
const ERRORS_MS = [-30 * DAY_MS, 30 * DAY_MS, -HOUR_MS, HOUR_MS, -3000 * DAY_MS, 600_000, 40_000, -40_000];
const OUTAGES_MS = [100, 5_000, 90_000];
/** A trial is far shorter, so nothing may be thinned. */
const KEEP = { ms: HOUR_MS / 2, days: 0, weeks: 0 };

/** A point in time between two changes. */
interface Sample {
  readonly trueMs: number;
  /** By how much the leader's clock was wrong. */
  readonly errorMs: number;
  readonly model: Model;
  /** A cycle under a right clock has followed before any clock went wrong. */
  isSafe: boolean;
}

class ClockTrial {
  readonly samples: Sample[] = [];
  readonly #random: SeededRandom;
  readonly #world: ReturnType<typeof virtualCluster>;
  readonly #volume = new Volume();
  readonly #model = emptyModel();
  readonly #notes: string[] = [];
  readonly #job = {
    signal: new AbortController().signal,
    onProgress: () => undefined,
    onNote: (note: string) => void this.#notes.push(note),
  };
  /** The clock that is always right, and the tool's. */
  readonly #truth: Host;
  readonly #tool: Host;
  /** The first sample since the clocks are right, and changes have their time. Infinite while they are not. */
  #soundFrom = 0;
  #latestMs = 0;
  #cycles: Cycles | undefined;

  constructor(seed: number, members: number) {
    this.#random = new SeededRandom(seed);
    this.#world = virtualCluster(members, seed);
    const { cluster } = this.#world;
    [this.#truth, this.#tool] = [cluster.newHost("truth"), cluster.newHost("tool")];
    this.#setClocks(0);
  }

  async run(errorsMs: readonly number[]): Promise<void> {
    const random = this.#random;
    await this.#world.ended(this.#world.client.delete("nothing"));
    await this.#backUp();
    for (const errorMs of errorsMs) {
      await this.#work(true);
      await this.#work(false);
      this.#soundFrom = Number.POSITIVE_INFINITY;
      // Nothing tells a wrong clock from a longer or shorter outage if the outage exceeds the error.
      const outagesMs = OUTAGES_MS.filter((ms) => ms < Math.abs(errorMs));
      await this.#jump(errorMs, outagesMs);
      for (let left = random.between(1, 2); left > 0; left--) await this.#work(random.isLucky(0.6));
      await this.#jump(0, outagesMs);
      await this.#write();
      if (errorMs > 0 && random.isLucky(0.5)) {
        await this.#backUp();
        await this.#world.ended(this.#world.client.operator.resetTime());
        await this.#backUp();
        this.#latestMs = 0;
      }
      if (this.#latestMs < this.#trueMs()) this.#soundFrom = this.samples.length;
    }
    await this.#work(true);
  }

  /** What a restore gives, or the code with which it refuses. */
  async restored(atMs?: number): Promise<{ readonly model: Model; readonly isWarned: boolean } | string> {
    const [directory, job, sink] = [this.directory(), this.#job, memorySink()];
    this.#notes.length = 0;
    try {
      const plan = await planRestore(directory, { atMs }, job);
      await withScratch(undefined, async (scratch) => {
        const state = await ReplayedState.of(plan, { directory, identities: [], job, scratch });
        await (await state.snapshot(plan)).writeTo(sink).finally(() => state.close());
      });
    } catch (error) {
      if (error instanceof ProgramError) return error.code;
      throw error;
    }
    const { model } = await contentOf(
      await openSnapshotSource(new SystemCrypto(), Readable.from(sink.pieces)),
    );
    return { model, isWarned: this.#notes.some((note) => note.includes("clock")) };
  }

  /** The values that the cluster's history gives for a time; undefined if it refuses. */
  async read(atMs: number): Promise<Record<string, string> | undefined> {
    const { client, ended } = this.#world;
    try {
      const { items } = await ended(client.range({ at: new Date(atMs) }));
      return Object.fromEntries(items.map(({ key, record }) => [keyText(key), keyText(record.value)]));
    } catch (error) {
      if (hasCode(error, "bad_request") || hasCode(error, "compacted")) return undefined;
      throw error;
    }
  }

  async damages(): Promise<readonly string[]> {
    const { damages } = await verifyDirectory(
      { directory: this.directory(), identities: [], job: this.#job },
      true,
    );
    return damages.map(({ message }) => message);
  }

  directory(): BackupDirectory {
    return new BackupDirectory(PATH, new TrialDisk(this.#volume));
  }

  async #work(isBackedUp: boolean): Promise<void> {
    for (let left = this.#random.between(1, 2); left > 0; left--) await this.#write();
    if (isBackedUp) await this.#backUp();
  }

  /** Moves the leader's clock or all clocks, while the nodes run or while they are down. */
  async #jump(errorMs: number, outagesMs: readonly number[]): Promise<void> {
    const { cluster, client, ended, leader } = this.#world;
    const random = this.#random;
    this.#tool.jumpWallClock(random.pick(ERRORS_MS));
    if (errorMs !== 0 && cluster.members.length > 1 && random.isLucky(0.5))
      return leader().host.jumpWallClock(errorMs);
    if (random.isLucky(0.4)) return this.#setClocks(errorMs);
    for (const member of cluster.members) member.cutPower();
    await cluster.runFor(random.pick(outagesMs));
    this.#setClocks(errorMs);
    for (const member of cluster.members) member.start();
    await ended(client.delete("nothing", { timeoutMs: 30_000 }));
  }

  #setClocks(errorMs: number): void {
    for (const { host } of this.#world.cluster.members)
      host.jumpWallClock(this.#truth.wallMs() + errorMs - host.wallMs());
  }

  async #write(): Promise<void> {
    const { client, cluster, ended, leader } = this.#world;
    await ended(
      this.#random.pick([changeKey, changeKey, changePrincipal])(client, this.#model, this.#random),
    );
    await cluster.runFor(300);
    const [trueMs, shownMs] = [this.#trueMs(), leader().host.wallMs()];
    const errorMs = Math.round((shownMs - trueMs) / 10_000) * 10_000;
    this.#latestMs = Math.max(this.#latestMs, errorMs > 0 ? shownMs : 0);
    this.samples.push({ trueMs, errorMs, model: structuredClone(this.#model), isSafe: false });
    await cluster.runFor(300);
  }

  async #backUp(): Promise<void> {
    const { client, ended } = this.#world;
    const writer = await BackupWriter.open(PATH, new TrialDisk(this.#volume));
    const settings = { recipients: [], fullEveryMs: this.#random.pick([1, DAY_MS, DAY_MS]), keep: KEEP };
    const context = {
      client,
      timeoutMs: 10_000,
      clock: this.#tool,
      job: this.#job,
      writer,
      backupId: 1,
      settings,
    };
    // A run that follows lives through the jumps.
    if (this.#cycles === undefined || this.#random.isLucky(0.5)) this.#cycles = new Cycles(context);
    const { removed, thinned, last } = await ended(this.#cycles.next());
    if (removed.length + thinned.length > 0)
      assert.fail(`fresh generations were thinned: ${[...removed, ...thinned]}`);
    for (const sample of this.samples.slice(this.#soundFrom))
      sample.isSafe ||= sample.trueMs <= last.until_ms;
  }

  #trueMs(): number {
    return Math.floor(this.#truth.wallMs());
  }
}

/** TTLs are left out, because the time between a change and its time is unknown under a wrong clock. */
function isSame(left: Model, right: Model): boolean {
  return isDeepStrictEqual([left.keys, left.principals], [right.keys, right.principals]);
}

const counts = { restored: 0, refused: 0, read: 0 };

for (let seed = 1; seed <= SEEDS; seed++) {
  t.test(
    `seed ${seed}: no point in time is lost or mistaken while the clocks jump`,
    { timeout: 300_000 },
    async (t) => {
      const trial = new ClockTrial(seed, seed % 3 === 0 ? 3 : 1);
      const random = new SeededRandom(seed);
      await trial.run([ERRORS_MS[seed % ERRORS_MS.length] ?? 0, random.pick(ERRORS_MS)]);
      const { samples } = trial;
      const { spans } = contentsOf(trial.directory());
      const faults: string[] = [];
      for (const [at, { trueMs, errorMs, model, isSafe }] of samples.entries()) {
        const found = await trial.restored(trueMs);
        counts[typeof found === "string" ? "refused" : "restored"]++;
        const isOffered =
          spans.filter(({ fromMs, untilMs }) => fromMs <= trueMs && trueMs <= untilMs).length === 1;
        if (typeof found !== "string" && !isSame(found.model, model)) faults.push(`${at}: another state`);
        if (typeof found === "string" && (isSafe || isOffered)) faults.push(`${at}: ${found}`);

        const values = await trial.read(trueMs);
        const wanted = Object.fromEntries(Object.entries(model.keys).map(([key, { value }]) => [key, value]));
        if (values !== undefined) counts.read++;
        if (values !== undefined && !isDeepStrictEqual(values, wanted)) faults.push(`${at}: another history`);

        // The time that the wrong clock showed is in no true point in time, so it may give only its own state, with a warning.
        const shown = errorMs === 0 ? "right" : await trial.restored(trueMs + errorMs);
        if (typeof shown !== "string" && !(shown.isWarned && isSame(shown.model, model)))
          faults.push(`${at}: a wrong time passes`);
      }
      t.same(faults, []);
      const last = await trial.restored();
      t.ok(
        typeof last !== "string" && isSame(last.model, samples.at(-1)?.model ?? emptyModel()),
        "the last point in time",
      );
      t.same(await trial.damages(), []);
    },
  );
}

t.test("the seeds have both restored and refused many points in time", async (t) => {
  t.comment(JSON.stringify(counts));
  t.ok(counts.restored > 5 * SEEDS && counts.refused > SEEDS && counts.read > 3 * SEEDS);
});
