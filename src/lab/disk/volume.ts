import type { Random } from "../../core/base/seams.ts";
import { SECTOR_BYTES } from "../../node/storage/log/journal-layout.ts";
import { EnvironmentFile, flipBit } from "./environment-file.ts";

export const VOLUME_BYTES = 2 ** 40;

type DirectoryEntry = Directory | PlainFile | EnvironmentFile;

/** A regular file. */
export class PlainFile {
  cached = new Uint8Array(0);
  #durable = new Uint8Array(0);
  /** The offset of the last write. */
  lastOffset = 0;

  get bytes(): number {
    return this.cached.length;
  }

  write(bytes: Uint8Array, offset: number): void {
    this.cached = withLength(this.cached, offset + bytes.length);
    this.cached.set(bytes, offset);
    this.lastOffset = offset;
  }

  sync(start = 0, end = this.bytes): void {
    this.#durable = withLength(this.#durable, Math.min(end, this.bytes));
    this.#durable.set(this.cached.subarray(start, end), start);
  }

  /** Keeps none, some or all of the sectors that are not synced. */
  cutPower(random: Random): void {
    const keptOfFour = random.below(5);
    for (let at = 0; at < this.bytes; at += SECTOR_BYTES)
      if (random.below(4) < keptOfFour) this.sync(at, at + SECTOR_BYTES);
    this.cached = this.#durable.slice();
  }

  copy(): PlainFile {
    const copy = new PlainFile();
    copy.write(this.cached, 0);
    copy.sync();
    return copy;
  }

  flip(bit: number): void {
    for (const bytes of [this.cached, this.#durable]) flipBit(bytes, bit);
  }
}

/** A directory of files and subdirectories. */
export class Directory {
  entries = new Map<string, DirectoryEntry>();
  #durable = new Map<string, DirectoryEntry>();

  get bytes(): number {
    let bytes = 0;
    for (const entry of this.entries.values()) bytes += entry.bytes;
    return bytes;
  }

  sync(): void {
    this.#durable = new Map(this.entries);
  }

  /** Deletes the contents first, like `rm -r`, so a power failure may restore any part of them. */
  remove(name: string): void {
    const entry = this.entries.get(name);
    if (entry instanceof Directory) for (const inner of [...entry.entries.keys()]) entry.remove(inner);
    this.entries.delete(name);
  }

  cutPower(random: Random): void {
    for (const name of new Set([...this.entries.keys(), ...this.#durable.keys()])) {
      const entry = (random.below(2) === 0 ? this.entries : this.#durable).get(name);
      entry?.cutPower(random);
      if (entry === undefined) this.entries.delete(name);
      else this.entries.set(name, entry);
    }
    this.sync();
  }

  copy(): Directory {
    const copy = new Directory();
    for (const [name, entry] of this.entries) copy.entries.set(name, entry.copy());
    copy.sync();
    return copy;
  }

  /** All environments below this directory, each with its path. */
  *environments(path = ""): Generator<readonly [path: string, file: EnvironmentFile]> {
    for (const [name, entry] of this.entries) {
      if (entry instanceof EnvironmentFile) yield [path, entry];
      else if (entry instanceof Directory) yield* entry.environments(`${path}/${name}`);
    }
  }
}

/** A file system. */
export class Volume {
  readonly root: Directory;
  /** The capacity not used by other processes. */
  capacityBytes = VOLUME_BYTES;

  constructor(root = new Directory()) {
    this.root = root;
  }

  get freeBytes(): number {
    return Math.max(0, this.capacityBytes - this.root.bytes);
  }

  /** `path` is absolute. */
  find(path: string): DirectoryEntry | undefined {
    let entry: DirectoryEntry | undefined = this.root;
    for (const name of path.split("/"))
      if (name !== "") entry = entry instanceof Directory ? entry.entries.get(name) : undefined;
    return entry;
  }
}

function withLength(bytes: Uint8Array<ArrayBuffer>, lengthMin: number): Uint8Array<ArrayBuffer> {
  if (bytes.length >= lengthMin) return bytes;
  const longer = new Uint8Array(lengthMin);
  longer.set(bytes);
  return longer;
}
