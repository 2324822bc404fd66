import { randomUUID } from "node:crypto";
import { readSync } from "node:fs";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { join } from "node:path";
import { damaged } from "../../../node/storage/snapshots/snapshot-file.ts";
import { local } from "../../../system/files/whole-file.ts";
import type { ReadableFile } from "../bolt/bolt-reader.ts";

const WAITING_BYTES_MAX = 2 ** 20;

/** An unlinked temporary file, whose space is freed however the process exits. Writes reject with a ProgramError. */
export class ScratchFile implements ReadableFile {
  bytes = 0;
  readonly #directory: string;
  readonly #handle: FileHandle;
  readonly #waiting: Uint8Array[] = [];
  #writtenBytes = 0;

  private constructor(directory: string, handle: FileHandle) {
    this.#directory = directory;
    this.#handle = handle;
  }

  static create(directory: string): Promise<ScratchFile> {
    return local(directory, async () => {
      const path = join(directory, `scratch-${randomUUID()}`);
      const handle = await open(path, "wx+", 0o600);
      await unlink(path);
      return new ScratchFile(directory, handle);
    });
  }

  static async during<Value>(
    directory: string,
    use: (scratch: ScratchFile) => Promise<Value>,
  ): Promise<Value> {
    const scratch = await ScratchFile.create(directory);
    return use(scratch).finally(() => scratch.close());
  }

  /** Returns the offset of the bytes. They can be read after `flush`. */
  async append(bytes: Uint8Array): Promise<number> {
    const offset = this.bytes;
    this.#waiting.push(bytes);
    this.bytes += bytes.length;
    if (this.bytes - this.#writtenBytes >= WAITING_BYTES_MAX) await this.flush();
    return offset;
  }

  async flush(): Promise<void> {
    await local(this.#directory, () => this.#handle.writeFile(Buffer.concat(this.#waiting.splice(0))));
    this.#writtenBytes = this.bytes;
  }

  read(offset: number, length: number): Buffer {
    return this.readInto(offset, Buffer.allocUnsafe(length));
  }

  readInto<Target extends Uint8Array>(offset: number, target: Target): Target {
    return readAt(this.#handle, offset, target);
  }

  close(): Promise<void> {
    return this.#handle.close();
  }
}

/** Synchronous, because most reads are one small value in the page cache, and a thread would cost more than the read. */
export function readAt<Target extends Uint8Array>(
  { fd }: FileHandle,
  offset: number,
  target: Target,
): Target {
  if (readSync(fd, target, 0, target.length, offset) < target.length)
    throw damaged("it was truncated while being read");
  return target;
}
