import { ProgramError } from "../../../core/base/program-error.ts";
import { isGenerationName } from "../format/series.ts";

/** File sizes by path. */
export type Listing = ReadonlyMap<string, number>;

/** The remote is up, but denies access, so a retry will not help. */
export class RemoteRefusal extends ProgramError {
  constructor(message: string) {
    super(message, { reason: "local", code: "remote" });
  }
}

/** Rethrows anything but an expected failure, such as an abort. */
export function asFailure(error: unknown): ProgramError {
  if (error instanceof ProgramError) return error;
  throw error;
}

/**
 * Off-site storage. Paths have the form `GENERATION/FILE`. No operation is atomic: it handles its files in any order, and
 * may leave truncated ones if it fails. Files that do not exist are skipped. Failures are ProgramErrors.
 */
export interface Remote {
  /** Its address without credentials. */
  readonly name: string;
  /** The files of one generation, or of all. */
  list(generation: string | undefined, signal: AbortSignal): Promise<Listing>;
  /** The names of all generations, without listing their files. */
  generations(signal: AbortSignal): Promise<readonly string[]>;
  /** Reads the first byte of each file, to prove that it can be downloaded. */
  probe(paths: readonly string[], signal: AbortSignal): Promise<void>;
  /** Looks up single files, at a cost that does not depend on how many others there are. */
  find(paths: readonly string[], signal: AbortSignal): Promise<Listing>;
  /** Downloads files without storing them, and returns those that differ from the backup directory's. */
  differing(paths: readonly string[], signal: AbortSignal): Promise<readonly string[]>;
  /** Copies files from the backup directory, and replaces any that exist. */
  upload(paths: readonly string[], signal: AbortSignal): Promise<void>;
  /** Creates an empty file. */
  touch(path: string, signal: AbortSignal): Promise<void>;
  remove(paths: readonly string[], signal: AbortSignal): Promise<void>;
  /** Removes an empty generation, if the storage has directories. */
  removeGeneration(generation: string, signal: AbortSignal): Promise<void>;
  /** Copies files to the same paths below a temporary directory. One that fails does not stop the others. */
  download(
    paths: readonly string[],
    to: string,
    signal: AbortSignal,
    onBytes?: (bytes: number) => void,
  ): Promise<void>;
  /** For small files. It fails after a fixed time, and the caller continues with those that are missing. */
  downloadSync(paths: readonly string[], to: string): void;
}

/** Splits a listing by generation. The results are keyed by file name. */
export function byGeneration(listing: Listing): ReadonlyMap<string, Listing> {
  const generations = new Map<string, Map<string, number>>();
  for (const [path, bytes] of listing) {
    const [generation = "", file = "", ...deeper] = path.split("/");
    if (!isGenerationName(generation) || !/^\.?\w[\w.-]*$/.test(file) || deeper.length > 0) continue;
    generations.getOrInsert(generation, new Map()).set(file, bytes);
  }
  return generations;
}
