import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { Client } from "../../../src/client/client.ts";
import { present } from "../../../src/core/base/assert.ts";
import type { Job } from "../../../src/core/base/job.ts";
import { ProgramError } from "../../../src/core/base/program-error.ts";
import type { AuditEntry } from "../../../src/core/kv/audit/entry.ts";
import { VOLUME_BYTES, Volume } from "../../../src/lab/disk/volume.ts";
import { DATA_DIRECTORY } from "../../../src/lab/world/member-disk.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { initDataDirectory } from "../../../src/node/storage/data-directory.ts";
import { restoredState } from "../../../src/node/storage/state/initial-state.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { BackupDirectory } from "../../../src/tools/backup/format/backup-directory.ts";
import { contentsOf, type Span } from "../../../src/tools/backup/restore/contents.ts";
import { BackupWriter } from "../../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../../src/tools/backup/run/cycles.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";
import { TrialDisk } from "../../framework/storage/trial-disk.ts";
import { changeBoth, emptyModel, type Model, restoredFrom } from "./trial-model.ts";

const PATH = "/backup";
const KEEP = { ms: 20_000, days: 1, weeks: 0 };
const FAULTS = [
  "kill",
  "full disk",
  "cut file",
  "lost file",
  "oldest generation removed",
  "restart",
  "long pause",
  "made anew",
  "restored",
  "set back",
] as const;
type Fault = (typeof FAULTS)[number];

const crypto = new SystemCrypto();

/** The cluster got this state between two wall-clock times, and kept it until the next change. */
interface Period {
  readonly askedMs: number;
  readonly answeredMs: number;
  readonly model: Model;
  /** The audit trail of that cluster, as it was last seen. */
  readonly trail: { entries: readonly AuditEntry[] };
}

/**
 * Backs up a simulated node under writes and faults. Every point in time that the backup offers must restore to the model.
 * All clusters of a trial have the same id, so only their histories tell them apart.
 */
export class BackupTrial {
  readonly #seed: number;
  readonly #random: SeededRandom;
  readonly #count: (event: string) => void;
  readonly #volume = new Volume();
  readonly #periods: Period[] = [];
  readonly #job: Job;
  #world: ReturnType<typeof virtualCluster>;
  #model = emptyModel();
  #trail: Period["trail"] = { entries: [] };
  #revisionMax = 0;
  /** What the last run has reached, unless a gap was told or a file was harmed since. */
  #reachedMs: number | undefined;

  constructor(seed: number, count: (event: string) => void) {
    this.#seed = seed;
    this.#random = new SeededRandom(seed);
    this.#count = count;
    this.#world = virtualCluster(1, seed);
    // The revisions of a restored cluster rise with the clock only from 2024 on.
    this.#world.node(1).host.jumpWallClock(Date.UTC(2030, 0) - this.#wallMs());
    const onNote = (message: string): void => {
      if (message.includes("has a gap")) this.#reachedMs = undefined;
    };
    this.#job = { signal: new AbortController().signal, onProgress: () => undefined, onNote };
  }

  /** Rejects with an AssertionError. */
  async run(): Promise<void> {
    await this.#replaceCluster(undefined, emptyModel());
    await this.#backUp();
    for (const left = new Set(FAULTS); left.size > 0;) {
      const fault = this.#random.pick([...left]);
      left.delete(fault);
      await this.#write();
      await this.#cause(fault);
      await this.#write();
      await this.#backUp();
      if (left.size % 4 === 0) await this.#checkOffer();
    }
    // A random file is often one that no offered point in time needs. The last point in time always needs the newest full copy.
    const { name, files } = present(this.#directory().generations.at(-1), "the backup has a generation");
    for (const file of files) if (file.endsWith(".snap")) this.#harmFile("cut file", name, file);
    const offered = this.#spans().at(-1);
    if (offered !== undefined) await this.#check(offered.untilMs);
    await this.#backUp();
  }

  async #cause(fault: Fault): Promise<void> {
    const { cluster, node } = this.#world;
    switch (fault) {
      case "kill":
      case "full disk":
        return this.#backUp(fault);
      case "cut file":
      case "lost file":
      case "oldest generation removed":
        return this.#harm(fault);
      case "restart":
        node(1).cutPower();
        return node(1).start();
      case "long pause":
        return cluster.runFor(25_000);
      case "made anew":
        return this.#replaceCluster(undefined, emptyModel());
      case "restored":
        return this.#restoreCluster();
      case "set back": {
        const [{ volume }, model] = [node(1).storage.copy(), structuredClone(this.#model)];
        await this.#write();
        await this.#backUp();
        return this.#replaceCluster(volume, model);
      }
    }
  }

  #harm(fault: Fault): void {
    const { generations } = this.#directory();
    const { name, files } = this.#random.pick(generations.slice(-2));
    if (fault === "oldest generation removed")
      return this.#harmedDisk().remove(`${PATH}/${generations[0]?.name}`);
    if (files.size > 0) this.#harmFile(fault, name, this.#random.pick([...files]));
  }

  /** After any harm, the backup need not reach as far as before. */
  #harmedDisk(): TrialDisk {
    this.#reachedMs = undefined;
    return new TrialDisk(this.#volume);
  }

  #harmFile(fault: Fault, name: string, file: string): void {
    const [disk, path] = [this.#harmedDisk(), `${PATH}/${name}/${file}`];
    const bytes = disk.read(path);
    disk.remove(path);
    if (fault === "cut file") disk.overwrite(path, [bytes.subarray(0, this.#random.below(bytes.length))]);
    disk.sync(`${PATH}/${name}`);
  }

  async #restoreCluster(): Promise<void> {
    const atMs = this.#random.pick(this.#offeredPoints());
    const { open, model } = await restoredFrom(this.#directory(), { atMs });
    const { identity } = this.#world.node(1).disk;
    const volume = new Volume();
    const initialState = restoredState(await open(), identity.genesis, crypto);
    await initDataDirectory(DATA_DIRECTORY, identity, crypto, { disk: new TrialDisk(volume), initialState });
    // The second restore has the same snapshot as the first, and must still get higher revisions.
    for (const copy of [new Volume(volume.root.copy()), volume]) {
      const revisionMax = this.#revisionMax;
      await this.#replaceCluster(copy, structuredClone(model));
      assert.ok(this.#revisionMax > revisionMax, "a restore never lets the revision fall");
    }
  }

  /** Goes on ten seconds later with a node on this disk, or on an empty one. */
  async #replaceCluster(volume: Volume | undefined, model: Model): Promise<void> {
    const askedMs = this.#wallMs() + 10_000;
    this.#readTrail();
    const { cluster, ended, node, leader } = virtualCluster(1, this.#seed);
    // A disk that was set back knows the requests of earlier clients, so this one needs another id.
    const host = cluster.newHost("c2");
    host.start(() => undefined);
    const client = new Client(
      { endpoints: [node(1).address] },
      { ...cluster.seams(host), random: this.#random.fork() },
    );
    this.#world = { cluster, client, ended, node, leader };
    node(1).host.jumpWallClock(askedMs - this.#wallMs());
    node(1).storage.replace({ volume });
    const { revision } = await ended(client.get("k0"));
    this.#revisionMax = Math.max(this.#revisionMax, revision);
    await ended(client.delete("nothing"));
    [this.#model, this.#trail] = [model, { entries: [] }];
    this.#record(askedMs);
  }

  /** Makes changes until `isDone`, by default a few. */
  #write(isDone = () => this.#random.isLucky(0.4), pauseMsMax = 500): Promise<void> {
    const writing = async (): Promise<void> => {
      while (!isDone()) {
        const askedMs = this.#wallMs();
        await changeBoth(this.#world.client, this.#model, this.#random);
        this.#record(askedMs);
        await this.#pause(this.#random.between(3, pauseMsMax));
      }
    };
    return this.#world.ended(writing());
  }

  async #backUp(fault?: Fault): Promise<void> {
    const startMs = this.#wallMs();
    if (fault === "full disk")
      this.#volume.capacityBytes = this.#volume.root.bytes + this.#random.between(3000, 9000);
    const cycle = this.#cycle(fault === "kill" ? this.#random.below(30) : Number.POSITIVE_INFINITY);
    let isOver = false;
    const outcome = Promise.allSettled([cycle]).finally(() => {
      isOver = true;
    });
    if (this.#random.isLucky(0.7)) await this.#write(() => isOver, 80);
    const [result] = await this.#world.ended(outcome);
    this.#volume.capacityBytes = VOLUME_BYTES;
    if (result.status === "rejected") {
      if (fault === undefined || !(result.reason instanceof ProgramError)) throw result.reason;
      this.#count(`run ended by ${fault}`);
      return this.#check(this.#spans().at(-1)?.untilMs);
    }
    for (const _ of result.value.removed) this.#count("generation removed");
    for (const _ of result.value.thinned) this.#count("generation thinned");
    this.#volume.root.cutPower(this.#random);
    const { fromMs = 0, untilMs = 0 } = this.#spans().at(-1) ?? {};
    assert.ok(untilMs >= startMs, "a run that succeeds has saved all up to its start");
    assert.ok(fromMs <= Math.max(this.#reachedMs ?? fromMs, untilMs - KEEP.ms), "a gap is told");
    this.#reachedMs = untilMs;
    await this.#check(undefined);
  }

  async #cycle(changesLeft: number) {
    const { client, node } = this.#world;
    const wait = () => this.#pause(this.#random.below(10));
    const writer = await BackupWriter.open(PATH, new TrialDisk(this.#volume, { wait, changesLeft }));
    const settings = { recipients: [], fullEveryMs: this.#random.pick([1, 60_000, 60_000]), keep: KEEP };
    return new Cycles({
      client,
      timeoutMs: 10_000,
      clock: node(1).host,
      job: this.#job,
      writer,
      settings,
      backupId: 1,
    }).next();
  }

  async #checkOffer(): Promise<void> {
    for (const atMs of this.#offeredPoints()) await this.#check(atMs);
  }

  /** The ends of each span, and a point in time for each state between them. */
  #offeredPoints(): readonly number[] {
    return this.#spans().flatMap(({ fromMs, untilMs }) => [
      fromMs,
      ...this.#periods.map(({ answeredMs }) => answeredMs).filter((ms) => ms > fromMs && ms < untilMs),
      untilMs,
    ]);
  }

  /** Compares a point in time, by default the last one. A change that was under way at that time may be in it or not. */
  async #check(wantedMs: number | undefined): Promise<void> {
    this.#readTrail();
    const { atMs, model, audit } = await restoredFrom(this.#directory(), { atMs: wantedMs });
    const certain = present(
      this.#periods.findLast(({ answeredMs }) => answeredMs <= atMs),
      "a cluster ran",
    );
    const possible = this.#periods.findLast(({ askedMs }) => askedMs <= atMs);
    if (!isDeepStrictEqual(model, possible?.model)) assert.deepEqual(model, certain.model);
    assert.deepEqual(
      audit,
      certain.trail.entries.filter(({ wallMs }) => wallMs <= atMs),
    );
    this.#count("point in time restored");
  }

  #record(askedMs: number): void {
    this.#periods.push({
      askedMs,
      answeredMs: this.#wallMs(),
      model: structuredClone(this.#model),
      trail: this.#trail,
    });
    this.#revisionMax = Math.max(this.#revisionMax, this.#world.node(1).status()?.revision ?? 0);
  }

  #readTrail(): void {
    this.#trail.entries = this.#world.node(1).groups[0]?.state.machine.audit.newestFirst() ?? [];
  }

  #spans(): readonly Span[] {
    return contentsOf(this.#directory()).spans.filter(({ isExact }) => isExact);
  }

  #directory(): BackupDirectory {
    return new BackupDirectory(PATH, new TrialDisk(this.#volume));
  }

  #wallMs(): number {
    return Math.floor(this.#world.node(1).host.wallMs());
  }

  #pause(ms: number): Promise<void> {
    const { scheduler } = this.#world.cluster;
    return new Promise((resolve) =>
      scheduler.after(ms, () => {
        scheduler.notePromises();
        resolve();
      }),
    );
  }
}
