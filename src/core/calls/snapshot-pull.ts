import { failure, KvdError } from "../base/errors.ts";
import type { Slot } from "../base/ids.ts";
import { CHUNKS_ASKED_MAX } from "../base/limits.ts";
import type { Timers } from "../base/seams.ts";
import { pause } from "./pause.ts";
import type { AnswerTo, Question } from "./question.ts";

/** Polling interval while the node creates a snapshot. */
const MAKING_MS = 200;

/** How recent a snapshot must be. Meeting either bound is enough. */
export interface SnapshotAge {
  /** The snapshot includes every slot below this one. */
  readonly least: Slot;
  /** Also accepts a snapshot that includes all changes older than this, in cluster time. */
  readonly maxAgeMs?: number;
}

/** A snapshot stored on a node. */
export interface PulledSnapshot {
  /** In the storage encoding. */
  readonly manifest: Uint8Array;
  /** The name of the node serving the snapshot. */
  readonly servedBy: string;
  /** Yields the sealed chunks in order, with only a few in memory. The caller verifies them. */
  chunks(): AsyncGenerator<Uint8Array, void, undefined>;
  /**
   * Pins the snapshot for another 30 s, even after all chunks have been read. They can then be reread until `release`.
   */
  keep(): Promise<void>;
  /** Lets the node replace the snapshot, if the caller does not need its chunks. */
  release(): Promise<void>;
}

/** Sends a request to the node that has the snapshot. */
type Ask<Kind extends "snapshot" | "chunk"> = (
  question: Question<Kind>,
) => Promise<{ readonly body: AnswerTo<Kind>; readonly servedBy: string }>;

/** Asks a node for an existing or new snapshot. */
export async function pullSnapshot(
  ask: Ask<"snapshot"> & Ask<"chunk">,
  { least, maxAgeMs = 0 }: SnapshotAge,
  timers: Timers,
): Promise<PulledSnapshot> {
  for (;;) {
    const { body, servedBy } = await ask({ kind: "snapshot", least, maxAgeMs });
    if (body.offered !== undefined) {
      const { manifest, hash, chunks } = body.offered;
      return { manifest, servedBy, ...readerOf(chunks, (index) => askChunk(ask, hash, index)) };
    }
    await pause(timers, MAKING_MS);
  }
}

/** Requesting the last chunk allows the node to replace the snapshot. Requesting any other chunk makes the node keep it. */
function readerOf(
  count: number,
  ask: (index: number) => Promise<Uint8Array>,
): Pick<PulledSnapshot, "chunks" | "keep" | "release"> {
  let last: Uint8Array | undefined;
  const chunkAt = async (index: number) => (index === count - 1 && last) || ask(index);
  return {
    chunks: () => inOrder(count, chunkAt),
    keep: async () => {
      if (count > 0) [last] = await Promise.all([chunkAt(count - 1), count > 1 && ask(0)]);
    },
    release: () => ask(Math.max(0, count - 1)).then(ignore, ignore),
  };
}

async function askChunk(ask: Ask<"chunk">, hash: Uint8Array, index: number): Promise<Uint8Array> {
  const { content } = (await ask({ kind: "chunk", hash, index })).body;
  if (content !== undefined) return content;
  const message = "the snapshot was replaced or found to be damaged during the download; try again";
  throw new KvdError(failure("unavailable", "not_applied", message));
}

async function* inOrder(
  count: number,
  ask: (index: number) => Promise<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  const asked: Promise<Uint8Array>[] = [];
  for (let next = 0; next < count || asked.length > 0;) {
    while (next < count && asked.length < CHUNKS_ASKED_MAX) {
      const chunk = ask(next++);
      // Avoids an unhandled rejection if the consumer stops early.
      chunk.catch(ignore);
      asked.push(chunk);
    }
    const first = asked.shift();
    if (first !== undefined) yield await first;
  }
}

function ignore(): void {}
