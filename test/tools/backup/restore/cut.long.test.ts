// Each group has one sequential writer, so the test knows the order of its log. Whatever the clocks do, a restore either
// refuses a time, or has a prefix of each log.
import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { ProgramError } from "../../../../src/core/base/program-error.ts";
import { pause } from "../../../../src/core/calls/pause.ts";
import { textBytes } from "../../../../src/core/kv/key-text.ts";
import { EMPTY_MAP, ownerOf } from "../../../../src/core/kv/shards/map.ts";
import { Volume } from "../../../../src/lab/disk/volume.ts";
import type { Host } from "../../../../src/lab/world/host.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { BackupDirectory } from "../../../../src/tools/backup/format/backup-directory.ts";
import { decodeRecord, encodeRecord } from "../../../../src/tools/backup/format/backup-record.ts";
import { verifyDirectory } from "../../../../src/tools/backup/restore/verification.ts";
import { BackupWriter } from "../../../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../../../src/tools/backup/run/cycles.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { QUIET_JOB as job, TrialDisk } from "../../../framework/storage/trial-disk.ts";
import { type Model, restoredFrom } from "../trial-model.ts";

/** For a longer run: `BACKUP_SEEDS=100 node build/test/tools/backup/restore/cut.long.test.js`. */
const SEEDS = Number(process.env["BACKUP_SEEDS"] ?? 2);
t.setTimeout(SEEDS * 120_000);
const PATH = "/backup";
const HOUR_MS = 3_600_000;
const CYCLES = 3;
/** Below and above the limits at which a backup stops believing a group's clock, and the root group's. */
const SKEWS_MS = [3_000, 8_000, -8_000, 63_000, -63_000];

/** What one request does: the new TTL in hours by key, or undefined for a delete. Leases have the key `lease ID`. */
type Step = Readonly<Record<string, number | undefined>>;

/** Shows the records as releases up to 0.12.0 wrote them. */
class OldRecordsDisk extends TrialDisk {
  override read(path: string): Uint8Array {
    const bytes = super.read(path);
    const record = path.endsWith(".json") ? decodeRecord(Buffer.from(bytes).toString(), path) : undefined;
    return record ? encodeRecord({ ...record, cut: undefined, clock_ahead: undefined }) : bytes;
  }
}

class CutTrial {
  readonly volume = new Volume();
  readonly logs = new Map<number, Step[]>([[ROOT_GROUP, []]]);
  /** Each cycle's time, and how many steps of each log were acknowledged before it began. */
  readonly cycles: { readonly untilMs: number; readonly counts: ReadonlyMap<number, number> }[] = [];
  readonly #random: SeededRandom;
  readonly #world: ReturnType<typeof virtualCluster>;
  readonly #host: Host;
  #map = EMPTY_MAP;
  #serial = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.#world = virtualCluster(3, seed);
    this.#host = this.#world.cluster.newHost("backup");
    this.#host.start(() => undefined);
    this.#setClocks();
  }

  async run(isSharded: boolean, skewMs: number): Promise<void> {
    const { cluster, client, ended } = this.#world;
    await ended(client.delete("nothing"));
    if (isSharded) this.#map = await ended(client.shards.spread("m/", 2).then(() => client.shards.settled()));
    for (const { id } of this.#map.groups) this.logs.set(id, []);
    await this.#backUp();
    this.#skew(skewMs, isSharded);
    for (let cycle = 0; cycle < CYCLES; cycle++) {
      await this.#writeDuring(pause(this.#host, 800));
      // The other clocks then pass the timestamps of these writes while the backup copies them.
      await cluster.runFor(cycle === 0 ? Math.abs(skewMs) - 600 : this.#random.below(3_000));
      await this.#backUp();
      if (this.#random.isLucky(0.5)) this.#skew(this.#random.pick(SKEWS_MS), this.#random.isLucky(0.5));
    }
  }

  /** The length of the longest prefix of a group's log that gives this state, or -1. */
  prefixIn({ keys, keyHours, leaseHours }: Model, group: number): number {
    const wanted = new Map<string, number>([
      ...Object.keys(keys).map((key) => [key, keyHours[key] ?? 0] as const),
      ...Object.entries(leaseHours).map(([id, hours]) => [`lease ${id}`, hours] as const),
    ]);
    const differing = new Set([...wanted.keys()].filter((key) => this.#groupOf(key) === group));
    let length = differing.size === 0 ? 0 : -1;
    for (const [at, step] of (this.logs.get(group) ?? []).entries()) {
      for (const [key, hours] of Object.entries(step))
        if (wanted.get(key) === hours) differing.delete(key);
        else differing.add(key);
      if (differing.size === 0) length = at + 1;
    }
    return length;
  }

  #groupOf(key: string): number {
    return ownerOf(this.#map, textBytes(key));
  }

  #setClocks(): void {
    for (const { host } of this.#world.cluster.members)
      host.jumpWallClock(this.#host.wallMs() - host.wallMs());
  }

  /** Steps all clocks back to the right time, and then that of the root group's leader, or of the other members. */
  #skew(byMs: number, isOfOthers: boolean): void {
    const { cluster, leader } = this.#world;
    this.#setClocks();
    for (const member of cluster.members)
      if ((member !== leader()) === isOfOthers) member.host.jumpWallClock(byMs);
  }

  async #backUp(): Promise<void> {
    const [{ client }, clock, random] = [this.#world, this.#host, this.#random];
    const counts = new Map([...this.logs].map(([group, { length }]) => [group, length]));
    const writer = await BackupWriter.open(PATH, new TrialDisk(this.volume));
    // Writes continue between a cycle's reading of the clocks and its copy of the changes.
    const addChanges = writer.addChanges.bind(writer);
    writer.addChanges = (...given) => pause(clock, random.between(100, 250)).then(() => addChanges(...given));
    const settings = { recipients: [], fullEveryMs: random.pick([1, HOUR_MS, HOUR_MS]), keep: {} };
    const cycle = new Cycles({ client, timeoutMs: 10_000, clock, job, writer, backupId: 1, settings }).next();
    await this.#writeDuring(cycle);
    this.cycles.push({ untilMs: (await cycle).last.until_ms, counts });
  }

  async #writeDuring(work: Promise<unknown>): Promise<void> {
    let [isWorking, isWriting] = [true, true];
    const writers = [...this.logs].map(async ([group, log]) => {
      while (isWorking) {
        log.push(await this.#write(group, log));
        await pause(this.#host, this.#random.below(30));
      }
    });
    void Promise.allSettled([work]).then(async () => {
      isWorking = false;
      await Promise.allSettled(writers);
      isWriting = false;
    });
    // Groups are joined on the real disk, so virtual time must not run away meanwhile.
    while (isWriting) {
      await this.#world.cluster.runFor(20);
      if (this.logs.size > 1) await sleep(1);
    }
    await Promise.all([work, ...writers]);
  }

  async #write(group: number, log: readonly Step[]): Promise<Step> {
    const { client } = this.#world;
    const kind = this.#random.pick(["put", "put", "delete", "touch", "pair", "lease"]);
    const [old = "", oldHours] = Object.entries(log.at(-1) ?? {})[0] ?? [];
    if (kind === "delete" && oldHours === 0) return client.delete(old).then(() => ({ [old]: undefined }));
    if (kind === "touch" && oldHours === 0) return client.touch(old, HOUR_MS).then(() => ({ [old]: 1 }));
    const serial = ++this.#serial;
    if (kind === "lease" && group === ROOT_GROUP)
      return client.grantLease({ leaseId: serial, ttlMs: HOUR_MS }).then(() => ({ [`lease ${serial}`]: 1 }));
    // The root group's keys are on both sides of the sharded prefix.
    const [low, high] = [`a/${serial}`, `z/${serial}`];
    if (kind === "pair" && group === ROOT_GROUP) {
      await client.txn({ do: [low, high].map((key) => ({ put: key, value: "" })) });
      return { [low]: 0, [high]: 0 };
    }
    let key = group === ROOT_GROUP ? this.#random.pick([low, high]) : `m/${serial}`;
    while (this.#groupOf(key) !== group) key = `m/${++this.#serial}`;
    return client.put(key, "").then(() => ({ [key]: 0 }));
  }
}

/** Each record's time, and times shortly after and long before it. */
function timesIn(directory: BackupDirectory): readonly number[] {
  const ends = directory.generations.flatMap((one) =>
    [...directory.records(one)].map(({ until_ms }) => until_ms),
  );
  return [...new Set(ends.flatMap((ms) => [ms - 400, ms, ms + 20]))];
}

const counts = { restored: 0, ahead: 0 };

for (let seed = 1; seed <= SEEDS; seed++) {
  const isSharded = seed % 2 === 0;
  t.test(
    `seed ${seed}: a restore is a prefix of each log, ${isSharded ? "with" : "without"} shards`,
    async (t) => {
      const trial = new CutTrial(seed);
      // The first two seeds have the skews that left a hole in 0.12.0.
      await trial.run(isSharded, [63_000, 8_000][seed - 1] ?? new SeededRandom(seed).pick(SKEWS_MS));
      const faults: string[] = [];
      for (const Disk of [TrialDisk, OldRecordsDisk]) {
        const directory = new BackupDirectory(PATH, new Disk(trial.volume));
        for (const atMs of [undefined, ...timesIn(directory)]) {
          const restored = await restoredFrom(directory, { atMs }).catch((error: unknown) => {
            if (atMs === undefined || !(error instanceof ProgramError)) throw error;
          });
          if (restored === undefined) continue;
          counts.restored++;
          const cycle = trial.cycles.findLast(({ untilMs }) => untilMs === restored.atMs);
          for (const group of trial.logs.keys()) {
            const [length, place] = [
              trial.prefixIn(restored.model, group),
              `${Disk.name}, group ${group} at ${atMs}`,
            ];
            if (length < 0) faults.push(`${place}: no prefix`);
            else if (length < (cycle?.counts.get(group) ?? 0))
              faults.push(`${place}: lacks acknowledged writes`);
          }
        }
        const { damages, restoredKeys } = await verifyDirectory({ directory, identities: [], job }, true);
        const { keys } = (await restoredFrom(directory, {})).model;
        t.same([damages, restoredKeys], [[], Object.keys(keys).length], "verify restores the same state");
        counts.ahead += directory.generations.filter(({ last }) => last?.clock_ahead).length;
      }
      t.same(faults, []);
    },
  );
}

t.test("the seeds have restored many times, also with a clock that was ahead", async (t) => {
  t.comment(JSON.stringify(counts));
  t.ok(counts.restored > 10 * SEEDS && counts.ahead >= 2);
});
