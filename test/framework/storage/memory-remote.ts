import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { equalBytes } from "../../../src/core/base/bytes.ts";
import { type Listing, type Remote, RemoteRefusal } from "../../../src/tools/backup/remote/remote.ts";

/** A remote whose uploads are not atomic, and which handles each batch in reverse order. */
export class MemoryRemote implements Remote {
  readonly name = "memory:backup";
  /** How many files were listed or looked up. */
  listed = 0;
  readonly downloaded: string[] = [];
  /** Such files are listed, but cannot be read. */
  isArchived = (_path: string): boolean => false;
  readonly #files: Map<string, Uint8Array>;
  readonly #readLocal: (path: string) => Uint8Array;
  readonly #step: () => void | Promise<void>;

  /** `step` runs before each change, and may throw to interrupt the operation. */
  constructor(
    files: Map<string, Uint8Array>,
    readLocal: (path: string) => Uint8Array,
    step: () => void | Promise<void> = () => undefined,
  ) {
    this.#files = files;
    this.#readLocal = readLocal;
    this.#step = step;
  }

  list(generation: string | undefined): Promise<Listing> {
    return this.find(
      [...this.#files.keys()].filter((path) => generation === undefined || dirname(path) === generation),
    );
  }

  async generations(): Promise<readonly string[]> {
    return [...new Set([...this.#files.keys()].map(dirname))];
  }

  async probe(paths: readonly string[]): Promise<void> {
    if (paths.some(this.isArchived)) throw new RemoteRefusal("archived");
  }

  async find(paths: readonly string[]): Promise<Listing> {
    this.listed += paths.length;
    return new Map(this.#existing(paths).map(([path, bytes]) => [path, bytes.length]));
  }

  async differing(paths: readonly string[]): Promise<readonly string[]> {
    await this.probe(paths);
    return this.#existing(paths).flatMap(([path, bytes]) =>
      equalBytes(bytes, this.#readLocal(path)) ? [] : path,
    );
  }

  async upload(paths: readonly string[]): Promise<void> {
    for (const path of paths.toReversed()) {
      let bytes: Uint8Array;
      try {
        bytes = this.#readLocal(path);
      } catch {
        continue;
      }
      await this.#put(path, bytes.subarray(0, bytes.length >> 1));
      await this.#put(path, bytes);
    }
  }

  touch(path: string): Promise<void> {
    return this.#put(path, new Uint8Array());
  }

  async remove(paths: readonly string[]): Promise<void> {
    for (const path of paths.toReversed()) {
      await this.#step();
      this.#files.delete(path);
    }
  }

  async removeGeneration(): Promise<void> {}

  async download(paths: readonly string[], to: string): Promise<void> {
    this.downloadSync(paths, to);
  }

  downloadSync(paths: readonly string[], to: string): void {
    for (const [path, bytes] of this.#existing(paths)) {
      if (this.isArchived(path)) continue;
      this.downloaded.push(path);
      mkdirSync(dirname(join(to, path)), { recursive: true });
      writeFileSync(join(to, path), bytes);
    }
    if (paths.some(this.isArchived)) throw new RemoteRefusal("archived");
  }

  async #put(path: string, bytes: Uint8Array): Promise<void> {
    await this.#step();
    this.#files.set(path, bytes);
  }

  #existing(paths: readonly string[]): readonly (readonly [string, Uint8Array])[] {
    return paths.flatMap((path) => {
      const bytes = this.#files.get(path);
      return bytes === undefined ? [] : [[path, bytes] as const];
    });
  }
}
