import { ROOT_GROUP, slot } from "../../../src/core/base/ids.ts";
import { openDataDirectory } from "../../../src/node/storage/data-directory.ts";
import { DataDirectoryError } from "../../../src/node/storage/directory/data-directory-error.ts";
import type { Storage } from "../../../src/node/storage/storage.ts";
import { comparable, deps, FatalError } from "../../framework/storage/storage-fixture.ts";

/**
 * Opens damaged copies of a directory, and prints what became of each: `offline-child.js WHOLE COPY...`. It is
 * a process of its own, because LMDB may end it by a signal.
 *
 *     harmless                     everything reads as in the whole directory
 *     found                        what differs is not shown, or a daemon would have ended
 *     damaged amnesia newer_format the directory is not opened
 *     wrong                        something is shown that was never written
 */
interface Content {
  readonly log: string;
  /** Indexed by slot. */
  readonly entries: readonly string[];
  /** Undefined when another state, or none, has taken its place. */
  readonly state: string | undefined;
  readonly chunks: readonly string[];
}

const [whole = "", ...copies] = process.argv.slice(2);
const right = await contentOf(whole);
for (const copy of copies) process.stdout.write(`${copy} ${await verdict(copy)}\n`);
process.exit(0);

async function verdict(copy: string): Promise<string> {
  try {
    const found = await contentOf(copy);
    if (found.log !== right.log) return "wrong marks of the log";
    const entry = found.entries.findIndex((text, at) => text !== right.entries[at] && text !== "damaged");
    if (entry >= 0) return `wrong entry ${entry}: ${found.entries[entry]}`;
    if (found.state !== undefined && found.state !== right.state) return "wrong state";
    const isChunkWrong = found.chunks.some((text, at) => text !== right.chunks[at] && text !== "none");
    if (isChunkWrong) return "wrong chunk";
    return JSON.stringify(found) === JSON.stringify(right) ? "harmless" : "found";
  } catch (error) {
    if (error instanceof FatalError) return "found";
    return error instanceof DataDirectoryError ? error.code : `error ${String(error)}`;
  }
}

async function contentOf(directory: string): Promise<Content> {
  let isReplaced = false;
  const onStateLost = (): void => {
    isReplaced = true;
  };
  const storage = await openDataDirectory(directory, { ...deps, onStateLost });
  try {
    return { ...logOf(storage), state: isReplaced ? undefined : stateOf(storage), chunks: chunksOf(storage) };
  } finally {
    await storage.close();
  }
}

function logOf(storage: Storage): Pick<Content, "log" | "entries"> {
  const { promised, acceptedMax, firstKept, learned, digest, end, damaged } = storage.recoverLog(ROOT_GROUP);
  const reader = storage.logReader(ROOT_GROUP);
  const lost = new Set<number>(damaged);
  const entries: string[] = [];
  for (let at = firstKept as number; at < end; at++) {
    const read = lost.has(at) ? "damaged" : reader.read(slot(at));
    entries.push(read === "damaged" ? read : JSON.stringify(comparable(read) ?? "empty"));
  }
  return { log: JSON.stringify([promised, acceptedMax, firstKept, learned, digest, end]), entries };
}

function stateOf(storage: Storage): string {
  const state = storage.state(ROOT_GROUP);
  const { watermark, meta, digest } = state.recovered;
  const rows = [...state.range(new Uint8Array(0), undefined)].map((row) => comparable(row));
  const changes = [...state.eventRows(0)].map((row) => comparable(row));
  const executed = [...state.recovered.executed()].map((row) => comparable(row));
  return JSON.stringify([watermark, comparable(meta), digest, rows, changes, executed]);
}

function chunksOf(storage: Storage): readonly string[] {
  const snapshots = storage.snapshots(ROOT_GROUP);
  const count = snapshots.latest?.chunks ?? 0;
  return Array.from({ length: count }, (_, index) => {
    const chunk = snapshots.readChunk(index);
    return chunk === undefined ? "none" : Buffer.from(chunk).toString("base64");
  });
}
