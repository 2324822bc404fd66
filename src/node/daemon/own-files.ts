// An open file outlives its name, so a node whose files were deleted or replaced goes on acknowledging writes, and fails
// only at its next start. This check compares what that start would find with what the node is using.

import { accessSync, type BigIntStats, constants, statSync } from "node:fs";
import { join } from "node:path";
import { machineLimitOf } from "../../core/base/machine-limit.ts";
import type { NodeKeys } from "../runtime/base/node-keys.ts";
import { readNodeKeys } from "../settings/directory-security.ts";
import { formatNodeKeys } from "../settings/node-keys-text.ts";
import { writeSecrets } from "../storage/directory/text-files.ts";
import { SECRETS_FILE } from "../storage/format/schema.ts";
import type { OpenFile, Storage } from "../storage/storage.ts";

/** Watches the files that a node needs for a restart: its log, its states and its keys. */
export class OwnFiles {
  readonly #directory: string;
  #storage: Pick<Storage, "openFiles"> | undefined;
  /** By handle, so that a file that the node itself has replaced starts afresh. */
  readonly #seen = new WeakMap<object, BigIntStats>();
  #keysText: string | undefined;
  /** Identifies the last version of the key file that had the right content. */
  #verifiedKeys: string | undefined;

  constructor(directory: string, keys: NodeKeys | undefined) {
    this.#directory = directory;
    this.#keysText = keys && formatNodeKeys(keys);
  }

  /** Call as soon as the storage is open, while its paths still lead to its files. */
  watch(storage: Pick<Storage, "openFiles">): void {
    this.#storage = storage;
    this.loss();
  }

  saveKeys(keys: NodeKeys): void {
    const text = formatNodeKeys(keys);
    writeSecrets(this.#directory, text);
    this.#keysText = text;
  }

  /** What happened to the first file that is lost. Undefined if all are in place. */
  loss(): string | undefined {
    const keysPath = join(this.#directory, SECRETS_FILE);
    return [
      ...(this.#storage?.openFiles() ?? []).map((file) => lossOf(file.path, () => this.#isInUse(file))),
      lossOf(keysPath, () => this.#hasKeys(keysPath)),
      lossOf(this.#directory, () => {
        accessSync(this.#directory, constants.R_OK | constants.W_OK);
        return true;
      }),
    ].find((loss) => loss !== undefined);
  }

  /** These files never shrink, so a smaller one was truncated or overwritten. */
  #isInUse({ path, handle }: OpenFile): boolean {
    const now = statSync(path, { bigint: true });
    const before = this.#seen.get(handle) ?? now;
    if (now.dev !== before.dev || now.ino !== before.ino || now.size < before.size) return false;
    this.#seen.set(handle, now);
    accessSync(path, constants.R_OK | constants.W_OK);
    return true;
  }

  /** The file is not kept open, so a copy is as good as the original. */
  #hasKeys(path: string): boolean {
    if (this.#keysText === undefined) return true;
    const stats = statSync(path);
    const version = `${stats.ino} ${stats.size} ${stats.mode} ${stats.ctimeMs}`;
    if (version === this.#verifiedKeys) return true;
    const isSame = stats.isFile() && formatNodeKeys(readNodeKeys(path)) === this.#keysText;
    if (isSame) this.#verifiedKeys = version;
    return isSame;
  }
}

function lossOf(path: string, isSame: () => boolean): string | undefined {
  try {
    return isSame() ? undefined : `${path} was replaced`;
  } catch (error) {
    if (machineLimitOf(error) !== undefined) return undefined;
    const { code } = error as NodeJS.ErrnoException;
    return code === "ENOENT"
      ? `${path} was deleted or moved`
      : `${path} is damaged, or has the wrong permissions`;
  }
}
