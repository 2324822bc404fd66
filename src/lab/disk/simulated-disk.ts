import { concatBytes, EMPTY_BYTES, equalBytes } from "../../core/base/bytes.ts";
import { newCopy } from "../../core/base/new-bytes.ts";
import { DataDirectoryError } from "../../node/storage/directory/data-directory-error.ts";
import {
  type Disk,
  type Environment,
  type EnvironmentOptions,
  type Lock,
  PAGE_BYTES,
  type RowCheck,
  type SectorFile,
} from "../../node/storage/disk.ts";
import { DATA_FILE } from "../../node/storage/format/schema.ts";
import type { Sizes } from "../../node/storage/sizes.ts";
import { EnvironmentFile, indexOf } from "./environment-file.ts";
import { SimulatedEnvironment } from "./simulated-environment.ts";
import { Directory, PlainFile, type Volume } from "./volume.ts";

/** A disk with less free space counts as full, matching the real implementation. */
const FULL_BYTES = 256 * 1024;

/** Controls disk latency and failures. */
export interface Drive {
  readonly sizes: Sizes;
  /** Calls `finish` in a separate iteration. The call may never happen. */
  later(finish: () => void, path?: string): void;
  /** The promise-based form of `later`. It may never resolve. */
  wait(path?: string): Promise<void>;
  /** Called before each disk modification. Throws if the process has exited or should be killed here. */
  onChange?(): void;
  /** Called when a commit is visible but not yet durable. Throws if the process should be killed here. */
  onUnsynced?(): void;
  onStrayWrite?(): void;
  /** Whether this write fails with an I/O error. */
  failsNow?(): boolean;
  /** The actual offset of a write to a file of this size. */
  landingOf?(offset: number, fileBytes: number): number;
}

/** One process's view of a volume. */
export class SimulatedDisk implements Disk {
  readonly sizes: Sizes;
  readonly #volume: Volume;
  readonly #drive: Drive;
  /** Whether a write has failed, for whatever reason. */
  hasFailed = false;

  constructor(volume: Volume, drive: Drive) {
    this.sizes = drive.sizes;
    this.#volume = volume;
    this.#drive = drive;
    // The readers of earlier processes are gone.
    for (const [, file] of volume.root.environments()) file.pins.length = 0;
  }

  exists(path: string): boolean {
    return this.#volume.find(path) !== undefined;
  }

  isDirectory(path: string): boolean {
    return this.#volume.find(path) instanceof Directory;
  }

  list(path: string): string[] {
    return [...this.#find(path, Directory).entries.keys()];
  }

  makeDirectory(path: string): void {
    if (this.exists(path)) throw systemError("EEXIST", path);
    this.#add(path, new Directory());
  }

  rename(from: string, to: string): void {
    this.#add(to, this.#volume.find(from) ?? this.#find(from, Directory));
    const [parent, name] = split(from);
    this.#find(parent, Directory).entries.delete(name);
  }

  remove(path: string): void {
    this.#drive.onChange?.();
    const [parent, name] = split(path);
    if (this.exists(path)) this.#find(parent, Directory).remove(name);
  }

  async removeInBackground(path: string): Promise<void> {
    await this.#drive.wait();
    this.remove(path);
  }

  sync(path: string): void {
    this.#drive.onChange?.();
    (this.#volume.find(path) ?? this.#find(path, Directory)).sync();
  }

  async syncInBackground(path: string): Promise<void> {
    await this.#drive.wait();
    this.sync(path);
  }

  read(path: string): Uint8Array {
    return this.#find(path, PlainFile).cached.slice();
  }

  overwrite(path: string, blocks: Iterable<Uint8Array>): void {
    if (!this.exists(path)) this.#add(path, new PlainFile());
    const file = this.#find(path, PlainFile);
    const bytes = concatBytes(Array.from(blocks, (block) => newCopy(block)));
    this.#grow(path, bytes.length - file.bytes);
    file.write(bytes, 0);
  }

  openSectors(path: string, { unsafeNoSync }: Pick<EnvironmentOptions, "unsafeNoSync">): SectorFile {
    const file = this.#find(path, PlainFile);
    const drive = this.#drive;
    const write: SectorFile["write"] = (bytes, offset, done) => {
      const start = drive.landingOf?.(offset, file.bytes - bytes.length) ?? offset;
      file.write(bytes, start);
      drive.later(() => {
        if (drive.failsNow?.() === true) return done(this.#failure("EIO", path));
        if (unsafeNoSync !== true) file.sync(start, start + bytes.length);
        done();
      }, path);
    };
    return { write, close: () => undefined };
  }

  freeBytes(): number {
    return this.#volume.freeBytes;
  }

  isFull(): boolean {
    return this.freeBytes() < FULL_BYTES;
  }

  async lock(): Promise<Lock> {
    return { release: async () => undefined, [Symbol.asyncDispose]: async () => undefined };
  }

  async createEnvironment(path: string, tables: readonly string[]): Promise<Environment> {
    return this.openEnvironment({ path, tables, mode: "create" });
  }

  checkEnvironment(directory: string, isSound?: RowCheck): undefined {
    const path = `${directory}/${DATA_FILE}`;
    if (!this.exists(path)) throw new DataDirectoryError("missing", `${path} is missing`);
    const why = this.#find(path, EnvironmentFile).damage(isSound);
    if (why !== undefined) throw new DataDirectoryError("damaged", `${path} ${why}: it is damaged`);
  }

  openEnvironment(options: EnvironmentOptions): Environment {
    const path = `${options.path}/${DATA_FILE}`;
    const drive = this.#drive;
    if (options.mode === "create") {
      if (!this.exists(options.path)) this.makeDirectory(options.path);
      this.#add(path, new EnvironmentFile(options.tables));
    }
    return new SimulatedEnvironment(options, this.#find(path, EnvironmentFile), {
      wait: () => drive.wait(options.path),
      onUnsynced: () => drive.onUnsynced?.(),
      onStrayWrite: () => drive.onStrayWrite?.(),
      beginWrite: (growthBytes) => {
        this.#grow(path, growthBytes);
        if (drive.failsNow?.() === true) throw this.#failure("EIO", path);
      },
    });
  }

  async moveEnvironment(from: string, to: string): Promise<() => Promise<void>> {
    await this.#drive.wait();
    this.rename(`${from}/${DATA_FILE}`, `${to}/${DATA_FILE}`);
    this.#drive.onUnsynced?.();
    return () => this.#drive.wait();
  }

  lacksKey(path: string, table: string, key: Uint8Array): boolean {
    const file = this.#volume.find(`${path}/${DATA_FILE}`);
    const rows = file instanceof EnvironmentFile ? file.latest?.table(table).rows : undefined;
    return rows !== undefined && !equalBytes(rows[indexOf(rows, key)]?.key ?? EMPTY_BYTES, key);
  }

  #add(path: string, entry: Directory | PlainFile | EnvironmentFile): void {
    const [parent, name] = split(path);
    this.#grow(path, PAGE_BYTES);
    this.#find(parent, Directory).entries.set(name, entry);
  }

  #grow(path: string, bytes: number): void {
    this.#drive.onChange?.();
    if (bytes > 0 && bytes > this.freeBytes()) throw this.#failure("ENOSPC", path);
  }

  #failure(code: string, path: string): Error {
    this.hasFailed = true;
    return systemError(code, path);
  }

  #find<Kind>(path: string, kind: abstract new (...parts: never[]) => Kind): Kind {
    const entry = this.#volume.find(path);
    if (entry instanceof kind) return entry;
    throw systemError("ENOENT", path);
  }
}

function split(path: string): readonly [parent: string, name: string] {
  const at = path.lastIndexOf("/");
  return [path.slice(0, at), path.slice(at + 1)];
}

function systemError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code, syscall: "simulated" });
}
