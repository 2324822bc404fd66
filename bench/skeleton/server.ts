import { LOG_ROW_BYTES_MAX } from "../../src/base/limits.ts";

// One server of the skeleton. Arguments: its port, and for the leader that of its follower.

import { writeFileSync } from "node:fs";
import { createEnvironment, type RowOperation } from "../../src/storage/lmdb-environment.ts";
import { DEFAULT_LOAD } from "../load/load.ts";
import { batchOf, KIND, openLink } from "./link.ts";

/** The log is a ring, so it needs no truncation. */
const ROWS = 1024;

const [port, follower] = process.argv.slice(2).map(Number) as [number, number?];
const log = await createEnvironment(`log-${port}`, ["entries"]);
/** Loopback keeps the order, so the follower answers the oldest batch first. */
const unanswered: (() => void)[] = [];
let nextRow = 0;

function commit(batch: Uint8Array): Promise<unknown> {
  const rows: RowOperation[] = [];
  for (let at = 0; at < batch.length; at += LOG_ROW_BYTES_MAX) {
    nextRow = (nextRow + 1) % ROWS;
    rows.push({
      table: "entries",
      key: Uint8Array.of(1, nextRow >> 8, nextRow),
      value: batch.subarray(at, at + LOG_ROW_BYTES_MAX),
    });
  }
  return log.commit(rows);
}

const send = await openLink(port, (batch, from) => {
  if (from === follower) return unanswered.shift()?.();
  const [kind = 0, count = 0] = batch;
  const isPut = kind === KIND.put;
  let votesLeft = follower === undefined ? 1 : 2;
  const vote = (): void => {
    if (--votesLeft === 0) send(from, batchOf(kind, count, isPut ? 0 : DEFAULT_LOAD.valueBytes));
  };
  if (follower !== undefined) {
    unanswered.push(vote);
    send(follower, isPut ? batch : batchOf(kind, 0, 0));
  }
  if (isPut) void commit(batch).then(vote);
  else vote();
});
writeFileSync(`ready-${port}`, "");
