import { nodeId, ROOT_GROUP } from "../core/base/ids.ts";
import { keyText } from "../core/kv/key-text.ts";
import { PAGE_BYTES } from "../node/storage/disk.ts";
import { ROW_TABLES } from "../node/storage/format/schema.ts";
import { ALL_ROWS, PinnedState } from "../node/storage/state/pinned-state.ts";
import { asRolledBack } from "../node/storage/state/undo-rows.ts";
import type { Storage } from "../node/storage/storage.ts";
import { failureOfTrial } from "./bootstrap-trial.ts";
import type { Volume } from "./disk/volume.ts";
import { equalData } from "./oracles/equal-data.ts";
import { StateRows } from "./oracles/state-rows.ts";
import { demand } from "./oracles/violation.ts";
import { Trace } from "./trace.ts";
import { KEYS, StorageWork } from "./workload/storage-work.ts";
import type { CrashPoint } from "./world/crash-points.ts";
import { damageState, spoilJournal } from "./world/disk-damage.ts";
import { Host, ProcessKilled } from "./world/host.ts";
import { genesisOf } from "./world/member.ts";
import { MemberDisk } from "./world/member-disk.ts";
import { observeStorage } from "./world/observed-storage.ts";
import { Scheduler, type SeededRun } from "./world/scheduler.ts";
import { SeededRandom } from "./world/seeded-random.ts";
import { drawSizes } from "./world/swarm-plan.ts";

/** The number of successive processes, and the maximum run time of each. */
const PROCESSES = 12;
const PROCESS_MS_MAX = 300;
/** Time for some processes to finish their work. It is shorter than the storage's disk timeout. */
const ENDING_MS_MAX = 8000;
/** The probability of a kill at a crash point. It is highest when a flush is partially written. */
const KILL_CHANCES: Partial<Record<CrashPoint, number>> = { "piece-committed": 0.04, "rollback-step": 0.1 };
const KILL_CHANCE = 0.002;

/**
 * Runs the storage layer without a node, and kills it repeatedly. It targets cases that are rare in a cluster:
 * immediately overwritten entries, single-row pieces, and corruption of a partial flush.
 */
export class StorageTrial {
  readonly #options: SeededRun;
  readonly #random: SeededRandom;
  readonly #scheduler = new Scheduler();
  readonly #trace: Trace;
  readonly #host: Host;
  readonly #disk: MemberDisk;
  readonly #work: StorageWork;
  /** The storage of the latest process, once it is open. */
  #storage: Storage | undefined;
  #isRefused = false;

  constructor(options: SeededRun) {
    const { crypto } = options;
    const [random, scheduler] = [new SeededRandom(options.seed), this.#scheduler];
    const trace = new Trace(crypto, () => scheduler.nowMs);
    const onKilled = (how: string): void => trace.add("n1", "down", how);
    const host = new Host({ name: "n1", scheduler, random, clockRate: 1, onKilled });
    const pages = random.pick([0.1, 0.5, 4, 64]);
    const sizes = { ...drawSizes(random), piecePagesMin: pages, piecePagesMax: pages };
    const [clusterId, incarnation] = [random.bytes(32), random.bytes(16)];
    this.#options = options;
    this.#random = random;
    this.#trace = trace;
    this.#host = host;
    this.#disk = new MemberDisk(
      { clusterId, incarnation, node: nodeId(1), genesis: genesisOf(1, true) },
      { host, scheduler, trace, random, crypto, sizes, pass: (point) => this.#pass(point) },
    );
    this.#disk.powerCutChance = 0.5;
    this.#disk.pace = [0.05, random.pick([0.5, 5])];
    const isDamaged = (): boolean => this.#disk.isStateDamaged;
    this.#work = new StorageWork(this.#disk.record, { random, timers: host, crypto, isDamaged });
  }

  /** Returns the event counts. Rejects with the violated invariant and the tail of the trace. */
  async run(): Promise<ReadonlyMap<string, number>> {
    const [disk, random] = [this.#disk, this.#random];
    try {
      let earlier: Volume | undefined;
      for (let count = 0; count < PROCESSES && !this.#isRefused && disk.logDamage === undefined; count++) {
        // An interrupted startup may have left a journal identical to the next one's initial journal. Restoring it
        // would drop synced writes, which no storage can detect.
        if (this.#storage !== undefined) earlier = disk.copy().volume;
        // The "meta" table holds the undo rows.
        if (random.isLucky(0.3)) damageState(disk, random, random.pick(["meta", "meta", undefined]));
        await this.#runProcess();
      }
      // Do this last, because a startup that detects it rejects the disk permanently.
      if (!this.#isRefused && disk.logDamage === undefined) spoilJournal(disk, earlier, random);
      await this.#runProcess();
      return this.#trace.counts;
    } catch (thrown) {
      throw failureOfTrial(thrown, "storage", this.#trace);
    }
  }

  async #runProcess(): Promise<void> {
    const [host, scheduler] = [this.#host, this.#scheduler];
    this.#storage = undefined;
    host.start(() => this.#disk.open(this.#onOpened.bind(this), this.#onRefused.bind(this)));
    await scheduler.run(scheduler.nowMs + PROCESS_MS_MAX, this.#options.settle);
    if (this.#random.isLucky(0.3) && this.#storage !== undefined) {
      this.#work.isEnding = true;
      const isOver = (): boolean => host.state === "down" || this.#work.unfinished === 0;
      await scheduler.run(scheduler.nowMs + ENDING_MS_MAX, this.#options.settle, isOver);
      demand(
        isOver(),
        "I42 a storage ends its work",
        () => "a commit, a flush, a snapshot or a defragmentation hangs",
      );
    }
    host.kill();
    this.#disk.crash();
  }

  #onOpened(storage: Storage): void {
    const [disk, host, random] = [this.#disk, this.#host, this.#random];
    disk.note("started");
    const lost = disk.record.stateWatermark - storage.state(ROOT_GROUP).recovered.watermark;
    demand(
      lost <= 0 || disk.isStateDamaged,
      "I18 a flushed batch is durable",
      () => `${lost} slots are lost`,
    );
    disk.isStateDamaged = disk.environments().some(([, file]) => file.isDamaged);
    // DiskRecord has verified the log. Only other members could repair the slots that it reports as corrupted.
    if (disk.logDamage !== undefined) return;
    const pass = this.#pass.bind(this);
    observeStorage(storage, { pass, record: disk.record, mayBeDamaged: () => false, onLearned: () => {} });
    this.#storage = storage;
    this.#checkState(storage, 1);
    this.#work.begin(storage);
    const table = random.pick(["keys", "keys", "tombstones", "events", undefined]);
    host.after(random.below(PROCESS_MS_MAX), () => {
      if (random.isLucky(0.4)) damageState(disk, random, table);
      else if (random.isLucky(0.1)) disk.onMisdirected = (offset) => this.#misdirect(offset);
    });
  }

  /** Kills the process before a checkpoint masks the write. One block further, the next commit hides it. */
  #misdirect(offset: number): number | undefined {
    this.#host.after(this.#random.below(8), () => this.#host.kill());
    return this.#random.pick([offset + PAGE_BYTES, undefined]);
  }

  #onRefused(reason: string): never {
    this.#isRefused = true;
    throw new ProcessKilled(`refused: ${reason}`);
  }

  #pass(point: CrashPoint): void {
    const storage = this.#storage;
    if (this.#host.state === "down") throw new ProcessKilled("ended before");
    if (storage && point === "commit-unsynced") this.#checkLog(storage);
    if (storage && (point === "piece-committed" || point === "slice-committed")) this.#checkState(storage);
    if (this.#random.isLucky(KILL_CHANCES[point] ?? KILL_CHANCE))
      throw new ProcessKilled(`killed at ${point}`);
  }

  /** While a commit is in progress, each slot shows either its old entry or its new one. */
  #checkLog(storage: Storage): void {
    const { record } = this.#disk;
    const before = record.log(ROOT_GROUP);
    for (const [at, next] of record.logAtMost.entries) {
      if (at < before.summary.learned) continue;
      const entry = storage.logReader(ROOT_GROUP).read(at);
      const isWhole = equalData(entry, next) || equalData(entry, before.entries.get(at));
      demand(isWhole, "I16 a durable entry can be read", () => `slot ${at}`);
    }
  }

  /** This also holds for a corrupt state: a read may crash the process, but must not return wrong data. */
  #checkState(storage: Storage, walkChance = 0.1): void {
    const state = storage.state(ROOT_GROUP);
    const right = this.#work.rowsAt(this.#disk.record.stateWatermark);
    const key = this.#random.pick(KEYS);
    this.#compare(`the record of ${keyText(key)}`, state.get(key), right.get(key));
    // A full scan would detect corruption immediately, so most checks leave detection to later flushes.
    if (!this.#random.isLucky(walkChance)) return;
    this.#compare("a walk", retained(StateRows.of(state, right.watermark, right.meta)), retained(right));
    if (this.#disk.isStateDamaged || !(state instanceof PinnedState)) return;
    // An offline reader, such as a recovery, must not see a partial flush either.
    const offline = asRolledBack(this.#disk.openState(), this.#options.crypto);
    for (const name of ROW_TABLES)
      this.#compare(
        `offline ${name}`,
        [...offline.range(name, ALL_ROWS)],
        [...state.storedRows(name, undefined)],
      );
  }

  #compare(what: string, found: unknown, expected: unknown): void {
    const text = (): string => `${what} is wrong at watermark ${this.#disk.record.stateWatermark}`;
    demand(equalData(found, expected), "I18 a state matches its slots", text);
  }
}

/** Omits compacted data, because the state deletes it lazily. */
function retained(rows: StateRows): unknown {
  const { compacted } = rows.meta;
  const tombstones = [...rows.deleted].filter(([, revision]) => revision > compacted).sort();
  return [rows.keys, tombstones, rows.eventRows(compacted + 1), [...rows.executed.keys()]];
}
