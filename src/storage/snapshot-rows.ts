import { concatBytes } from "../base/bytes.ts";
import type { GroupId } from "../base/ids.ts";
import { GROUP_ZERO } from "../base/ids.ts";
import type { Crypto } from "../base/seams.ts";
import type { LmdbEnvironment, ReadTransaction } from "./lmdb-environment.ts";
import { groupKey } from "./schema.ts";
import type { StoredRow } from "./snapshot-chunks.ts";
import { type WalkStart, type WalkStep, walkStep } from "./snapshot-writer.ts";
import { isSoundRow } from "./stored-row.ts";
import { ValueReferences } from "./value-references.ts";

/** A step in a thread holds up only the commits of states, so it may be longer than a turn. */
const THREAD_TURNS = 16;

/** Reads and verifies the rows of a state as a snapshot has them. Throws when one is damaged. */
export function* snapshotRows(
  crypto: Crypto,
  environment: LmdbEnvironment,
  at: ReadTransaction,
  { table, after }: WalkStart,
): Generator<StoredRow> {
  const damaged = (reason: string): never => {
    throw new Error(reason);
  };
  const references = new ValueReferences(crypto, (name, key) => environment.peek(name, key, at), damaged);
  const start = after === undefined ? groupKey(GROUP_ZERO) : concatBytes([after, new Uint8Array(1)]);
  for (const { key, value } of environment.range(
    table,
    { start, end: groupKey((GROUP_ZERO + 1) as GroupId) },
    at,
  )) {
    const row = references.whole({ table, key, value });
    yield isSoundRow(crypto, row) ? row : damaged("a record fails its checks");
  }
}

/** A step over the latest commit, for the state's thread. */
export function walkLatest(crypto: Crypto, environment: LmdbEnvironment, start: WalkStart): WalkStep {
  const latest = environment.pin("meta", groupKey(GROUP_ZERO));
  try {
    return walkStep(snapshotRows(crypto, environment, latest, start), THREAD_TURNS);
  } finally {
    environment.unpin(latest);
  }
}
