import { LayoutError } from "../../base/layout.ts";
import type { Crypto } from "../../base/seams.ts";
import { ROW_TABLES, readChunk, readRevision } from "../format/schema.ts";
import type { StreamProgress } from "../format/snapshot-chunks.ts";
import { decodeStoredRow } from "../format/stored-row.ts";
import type { SnapshotManifest } from "../snapshot.ts";
import { type BuildStep, joinChunks, type NewState, StateBuild } from "../snapshots/state-build.ts";
import { type MemorySnapshot, MemoryState } from "./memory-disk.ts";

/** Builds a state in memory from a snapshot's rows. */
export class MemoryStateBuild {
  readonly #crypto: Crypto;
  readonly #state = new MemoryState();

  constructor(crypto: Crypto) {
    this.#crypto = crypto;
  }

  /** Undefined when a chunk is damaged. */
  write(step: BuildStep): StreamProgress | undefined {
    const joined = joinChunks(this.#crypto, step);
    for (const row of joined?.rows ?? []) {
      if (row.table === "events" && row.value === undefined) this.#removeChanges(row.key);
      else this.#state.write(decodeStoredRow(this.#crypto, row));
    }
    return joined?.progress;
  }

  /** Undefined when the number of rows differs from the manifest's. */
  finish(manifest: SnapshotManifest): MemoryState | undefined {
    const state = this.#state;
    const { machine, counts } = manifest;
    state.setMark(manifest);
    const isSound =
      state.keys.length === machine.keyCount &&
      state.leases.size === machine.leaseCount &&
      state.expiries.size === machine.expiryCount &&
      state.principals.size === machine.principalCount &&
      state.events.length === counts.eventRows &&
      state.tombstones.size === counts.tombstones;
    return isSound ? state : undefined;
  }

  #removeChanges(key: Uint8Array): void {
    const [revision, part] = [readRevision(key), readChunk(key)];
    const { events } = this.#state;
    const at = events.findIndex((row) => row.revision === revision && row.part === part);
    if (at < 0) throw new LayoutError("the snapshot removes a row of changes that does not exist");
    events.splice(at, 1);
  }
}

/** The state that a snapshot holds; undefined when the snapshot is damaged. */
export function restoreState(crypto: Crypto, { manifest, chunks }: MemorySnapshot): MemoryState | undefined {
  const build = new MemoryStateBuild(crypto);
  let built: MemoryState | undefined;
  const state: NewState = {
    passes: [ROW_TABLES],
    stepChunks: () => manifest.chunks,
    write: (step, done) => done(build.write(step)),
    finish: (_manifest, done) => {
      built = build.finish(manifest);
      done(built !== undefined);
    },
  };
  let isSound = false;
  new StateBuild({
    timers: { soon: (action) => action() },
    manifest,
    readChunk: (index) => chunks.get(index),
    state,
    onEnd: (result) => {
      isSound = result;
    },
  });
  return isSound ? built : undefined;
}
