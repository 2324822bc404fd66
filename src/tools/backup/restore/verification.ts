import { join } from "node:path";
import { present } from "../../../core/base/assert.ts";
import { DEFAULT_PORT } from "../../../core/base/text/endpoint-text.ts";
import { planCluster } from "../../../node/settings/cluster-file.ts";
import { initDataDirectory } from "../../../node/storage/data-directory.ts";
import { dataDirectoryProblem } from "../../../node/storage/directory/data-directory-problem.ts";
import type { InitialIdentity } from "../../../node/storage/format/identity-record.ts";
import { restoredState } from "../../../node/storage/state/initial-state.ts";
import { withScratch } from "../../../system/files/scratch.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { asDamage, BackupDamage } from "../format/backup-directory.ts";
import type { BackupRecord } from "../format/backup-record.ts";
import { continues } from "../format/backup-record.ts";
import type { Reading } from "../format/file-content.ts";
import { newestOf } from "../format/histories.ts";
import type { Generation } from "../format/series.ts";
import { ReplayedState, type Replaying } from "./replayed-state.ts";
import { planRestore } from "./restore-plan.ts";

interface Verdict {
  readonly damages: readonly BackupDamage[];
  /** For damage that interrupts a series of changes: the time up to which the files before it reach. */
  readonly reachedMs: ReadonlyMap<BackupDamage, number>;
  /** The files whose hash matches. */
  readonly files: number;
  /** How many times a restored state was compared with a later full backup, or with the cluster's count of its keys. */
  readonly comparisons: number;
  /** The key count at the latest restore point, if that was restored to a data directory. */
  readonly restoredKeys: number | undefined;
}

/** Verifies a backup, and returns the listing that the verdict is about. Files that are pruned meanwhile are not damage. */
export function verifyDirectory(
  reading: Reading,
  restores: boolean,
): Promise<Verdict & Pick<Reading, "directory">> {
  return reading.directory.despitePruning((directory) =>
    withScratch(undefined, (scratch) => new Verification({ ...reading, directory, scratch }, restores).run()),
  );
}

/** A state, with the records from which it was built. */
interface Built {
  readonly state: ReplayedState;
  readonly full: BackupRecord;
}

/**
 * Reads every file of a backup in order. With `restores` it also replays them: where the changes of one generation lead to
 * the full backup of the next, both must give the same keys.
 */
class Verification {
  readonly #replaying: Replaying;
  readonly #restores: boolean;
  readonly #damages: BackupDamage[] = [];
  readonly #reachedMs = new Map<BackupDamage, number>();
  #files = 0;
  #comparisons = 0;
  /** Undefined after damage, until the next record. */
  #last: BackupRecord | undefined;
  /** Whether all files since the last full backup are intact. */
  #isWhole = false;
  /** From the newest full backup. Undefined after damage, until the next one. */
  #current: Built | undefined;
  /** From the full backup before it, until the two are compared. */
  #former: Built | undefined;

  constructor(replaying: Replaying, restores: boolean) {
    this.#replaying = replaying;
    this.#restores = restores;
  }

  async run(): Promise<Verdict> {
    try {
      const { generations, series } = this.#replaying.directory;
      for (const generation of generations) await this.#verifyGeneration(generation);
      const restoredKeys =
        newestOf(series).length === 1
          ? await this.#restoreLast().catch((error: unknown) => void this.#damages.push(asDamage(error)))
          : undefined;
      return {
        damages: this.#damages,
        reachedMs: this.#reachedMs,
        files: this.#files,
        comparisons: this.#comparisons,
        restoredKeys,
      };
    } finally {
      await this.#dropStates();
    }
  }

  async #verifyGeneration({ name, count, files }: Generation): Promise<void> {
    const { directory, job } = this.#replaying;
    if (files.size === 0) return this.#note(new BackupDamage(join(directory.path, name), "is missing"));
    for (let index = 0; index < count; index++) {
      job.onProgress(index / count, `${name}: ${index} of ${count} files verified`);
      try {
        await this.#verifyFile(directory.record(name, index));
      } catch (error) {
        if (!(error instanceof BackupDamage)) throw error;
        await this.#note(error);
      }
    }
  }

  async #verifyFile(record: BackupRecord): Promise<void> {
    const { directory, job } = this.#replaying;
    await directory.check(record, job.signal);
    if (record.index > 0 && this.#last && this.#last.recipients.join() !== record.recipients.join())
      throw new BackupDamage(
        directory.pathOf(record),
        "has different recipients than the file before it, so a record was edited",
      );
    this.#files++;
    if (this.#last !== undefined && !continues(this.#last, record)) {
      if (record.index > 0) throw directory.brokenChain(record);
      await this.#dropStates();
    }
    this.#last = record;
    this.#isWhole ||= record.index === 0;
    if (!this.#restores) return;
    if (record.index === 0) await this.#begin(record);
    else await this.#apply(record);
    if (this.#current === undefined || record.keys === undefined) return;
    const { keyCount } = this.#current.state;
    this.#isWhole &&= keyCount === record.keys;
    if (keyCount !== record.keys)
      throw new BackupDamage(
        directory.pathOf(record),
        `restores to ${keyCount} keys, but the cluster had ${record.keys}`,
      );
    this.#comparisons++;
  }

  async #begin(full: BackupRecord): Promise<void> {
    await this.#dropFormer();
    [this.#former, this.#current] = [this.#current, undefined];
    this.#current = {
      full,
      state: await ReplayedState.of({ full, changes: [], atMs: undefined }, this.#replaying),
    };
  }

  /** The first changes after a full backup extend past its end, so both states then represent the same point in time. */
  async #apply(record: BackupRecord): Promise<void> {
    const [current, former] = [this.#current, this.#former];
    await current?.state.apply(record);
    if (current === undefined || former === undefined) return;
    await former.state.apply(record);
    // Leases are excluded, because the side log omits brief renewals.
    const tables =
      former.full.side === undefined ? (["keys"] as const) : (["keys", "principals", "audit"] as const);
    if ((await former.state.digest(tables)) !== (await current.state.digest(tables))) {
      const path = this.#replaying.directory.pathOf(current.full);
      this.#damages.push(
        new BackupDamage(path, `differs from the state restored from ${former.full.folder}`),
      );
    }
    this.#comparisons++;
    await this.#dropFormer();
  }

  /** Restores the latest state, and creates a node's data directory from it. The comparisons have applied more than its cut. */
  async #restoreLast(): Promise<number | undefined> {
    const { directory, scratch, job } = this.#replaying;
    if (this.#current === undefined || this.#last === undefined) return undefined;
    await this.#dropStates();
    const plan = await planRestore(
      directory,
      { generation: this.#last.folder },
      { ...job, onNote: () => undefined },
    );
    const state = await ReplayedState.of(plan, this.#replaying);
    this.#current = { full: plan.full, state };
    const snapshot = await state.snapshot(plan);
    job.onProgress(undefined, "creating a data directory");
    const crypto = new SystemCrypto();
    const identity = trialIdentity();
    const initialState = restoredState(snapshot, identity.genesis, crypto);
    await initDataDirectory(join(scratch, "node"), identity, crypto, { initialState }).catch(
      (error: unknown) => {
        throw dataDirectoryProblem(error);
      },
    );
    return initialState.mark.machine.keyCount;
  }

  async #note(damage: BackupDamage): Promise<void> {
    this.#damages.push(damage);
    if (this.#last !== undefined && this.#isWhole) this.#reachedMs.set(damage, this.#last.until_ms);
    this.#isWhole = false;
    this.#last = undefined;
    await this.#dropStates();
  }

  async #dropFormer(): Promise<void> {
    const former = this.#former;
    this.#former = undefined;
    await former?.state.close();
  }

  async #dropStates(): Promise<void> {
    const states = [this.#former, this.#current];
    [this.#former, this.#current] = [undefined, undefined];
    for (const built of states) await built?.state.close();
  }
}

/** The only member of an unencrypted cluster, for a directory that is never started. */
function trialIdentity(): InitialIdentity {
  const member = { name: "n1", host: "127.0.0.1", port: DEFAULT_PORT };
  const { clusterId, genesis } = planCluster([member], new Uint8Array(32), new SystemCrypto());
  const node = present(genesis.members[0], "the cluster has one member").id;
  return { clusterId, genesis, node, incarnation: new Uint8Array(16).fill(1) };
}
