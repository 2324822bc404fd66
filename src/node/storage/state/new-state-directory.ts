import { join } from "node:path";
import { present } from "../../../core/base/assert.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import type { GroupDeps } from "../deps.ts";
import type { Environment } from "../disk.ts";
import { decodeReceipt, RECEIPT_REMOVAL, type Receipt } from "../format/receipt.ts";
import { isIntact } from "../format/record.ts";
import { RECEIPT_KEY, STATE_DIRECTORY_PATTERN, STATE_TABLES, stateDirectoryName } from "../format/schema.ts";
import { STREAM_START, type StreamProgress } from "../format/snapshot-chunks.ts";
import { rowCounts } from "../format/state-mark.ts";
import type { SnapshotManifest } from "../snapshot.ts";
import { SideEnvironment } from "../snapshots/side-environment.ts";
import type { SnapshotUse } from "../snapshots/snapshot-directory.ts";
import type { BuildStep, NewState } from "../snapshots/state-build.ts";
import { writeChunks } from "./built-rows.ts";
import { LazyThread } from "./lazy-thread.ts";
import { markOperations } from "./state-directory.ts";

/** A state's pages take up to twice the size of its rows. */
const BUILT_FACTOR = 2;

/** A `state-N` being built from a snapshot. The log does not point to it yet. */
export class NewStateDirectory implements NewState {
  readonly number: number;
  readonly files: SideEnvironment;
  readonly #deps: GroupDeps;
  #thread: LazyThread | undefined;

  /** Unless `opened` is given, removes anything at the path. Nothing is on disk until the first rows are written. */
  constructor(number: number, deps: GroupDeps, opened?: Environment) {
    const path = join(deps.dataDirectory, stateDirectoryName(number));
    const create = async (): Promise<Environment> => {
      await deps.disk.removeInBackground(path);
      deps.disk.makeDirectory(path);
      return deps.disk.createEnvironment(path, STATE_TABLES);
    };
    this.number = number;
    this.#deps = deps;
    this.files = new SideEnvironment(deps, "state", path, opened ? Promise.resolve(opened) : create());
  }

  stepChunks(): number {
    return this.#thread?.opened === undefined ? 1 : this.#deps.disk.sizes.buildChunks;
  }

  write(step: BuildStep, done: (progress: StreamProgress | undefined) => void): void {
    if (this.files.fits(step.chunks.reduce((sum, { length }) => sum + BUILT_FACTOR * length, 0)))
      this.#build(step, done);
  }

  finish(manifest: SnapshotManifest, done: (isSound: boolean) => void): void {
    this.#build({ progress: STREAM_START, chunks: [] }, (progress) =>
      progress === undefined ? done(false) : this.#writeMark(manifest, done),
    );
  }

  /** Each commit is a separate job, so that flushes can interleave and a slow disk does not appear hung. */
  #build(step: BuildStep | undefined, done: (progress: StreamProgress | undefined) => void): void {
    const { crypto, disk, openStateThread, onPath } = this.#deps;
    const chunks = step?.chunks ?? [];
    this.files.run(
      async (environment) => {
        this.#thread ??= new LazyThread(environment.options, openStateThread);
        const thread = await this.#thread.open(chunks.some(({ length }) => length >= disk.sizes.chunkBytes));
        if (thread === undefined) {
          const whole = present(step, "only a thread takes a step in parts");
          return writeChunks({ crypto, environment }, whole, (operations) => environment.commit(operations));
        }
        onPath?.("build-in-thread");
        return thread.run("build", step, chunks);
      },
      (result) => (result === "more" ? this.#build(undefined, done) : done(result)),
    );
  }

  #writeMark(manifest: SnapshotManifest, done: (isSound: boolean) => void): void {
    const { files } = this;
    files.finish(
      async (environment) => {
        await this.#thread?.close();
        await environment.commit([RECEIPT_REMOVAL, ...markOperations(this.#deps, manifest)]);
      },
      () =>
        done(
          Object.entries(rowCounts(manifest)).every(([table, rows]) => files.opened?.rows(table) === rows),
        ),
    );
  }

  async close(): Promise<void> {
    const environment = await this.files.take();
    await this.#thread?.close();
    await environment?.close();
  }

  async remove(): Promise<void> {
    await this.close();
    await this.files.remove();
  }
}

/** A partially received state left by an earlier process. */
export interface UnfinishedState extends Receipt {
  readonly state: NewStateDirectory;
}

/** Opens the newest one that is intact and ahead of this node. */
export async function openUnfinishedState(
  deps: GroupDeps,
  use: SnapshotUse & { readonly stateNumber: number },
): Promise<UnfinishedState | undefined> {
  const numbers = deps.disk
    .list(deps.dataDirectory)
    .flatMap((name) => STATE_DIRECTORY_PATTERN.exec(name)?.slice(1).map(Number) ?? [])
    .filter((number) => number !== use.stateNumber);
  for (const number of numbers.sort((left, right) => right - left)) {
    const found = await openWithReceipt(number, deps);
    if (found === undefined) continue;
    // A draft has no cluster id, but only the member that generated its id will offer it again.
    const { clusterId } = found.manifest ?? use;
    if (equalBytes(clusterId, use.clusterId) && found.outline.watermarkMin > use.learned) return found;
    await found.state.close();
  }
  return undefined;
}

async function openWithReceipt(number: number, deps: GroupDeps): Promise<UnfinishedState | undefined> {
  const { crypto, disk } = deps;
  const path = join(deps.dataDirectory, stateDirectoryName(number));
  if (disk.lacksKey(path, "meta", RECEIPT_KEY)) return undefined;
  let environment: Environment | undefined;
  try {
    const pages = disk.checkEnvironment(path, (key, value) => isIntact(crypto, key, value));
    if (pages?.kind === "damaged") return undefined;
    environment = disk.openEnvironment({ path, tables: STATE_TABLES, mode: "write" });
    const receipt = decodeReceipt(crypto, environment.get("meta", RECEIPT_KEY));
    if (receipt !== undefined) return { ...receipt, state: new NewStateDirectory(number, deps, environment) };
  } catch {
    // Whatever the error, the snapshot can be fetched again.
  }
  await environment?.close();
  return undefined;
}
