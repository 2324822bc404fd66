// One server of the skeleton. Arguments: its port, and for the leader that of its follower.

import { mkdirSync, writeFileSync } from "node:fs";
import { makeRecord, RECORD_TYPE, type RowOperation } from "../../src/node/storage/format/record.ts";
import { SYSTEM_DISK } from "../../src/node/storage/lmdb/system-disk.ts";
import { JournalFile } from "../../src/node/storage/log/journal-file.ts";
import { commitSectors, FIRST_POSITION } from "../../src/node/storage/log/journal-layout.ts";
import { SIZES } from "../../src/node/storage/sizes.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";
import { DEFAULT_LOAD } from "../load/load.ts";
import { batchOf, KIND, openLink } from "./link.ts";

const KEY = Uint8Array.of(1);

const [port, follower] = process.argv.slice(2).map(Number) as [number, number?];
const crypto = new SystemCrypto();
mkdirSync(`log-${port}`);
/** The whole log: nothing moves on to LMDB, and the ring needs no truncation. */
const journal = new JournalFile(
  { path: `log-${port}` },
  { crypto, salt: 0, ringSectors: SIZES.ringSectors },
  SYSTEM_DISK,
);
/** Loopback keeps the order, so the follower answers the oldest batch first. */
const unanswered: (() => void)[] = [];
const waiting: { readonly row: RowOperation; readonly done: () => void }[] = [];
let position = FIRST_POSITION;
let isWriting = false;

function commit(batch: Uint8Array, done: () => void): void {
  const value = makeRecord(crypto, RECORD_TYPE.entryHead, KEY, batch);
  waiting.push({ row: { table: "entries", key: KEY, value }, done });
  if (!isWriting) writeWaiting();
}

function writeWaiting(): void {
  const rows = waiting.map(({ row }) => row);
  while (commitSectors(rows) > SIZES.commitSectorsMax) rows.pop();
  isWriting = rows.length > 0;
  if (!isWriting) return;
  journal.write(position, rows, (error) => {
    if (error !== undefined) throw error;
    position += commitSectors(rows);
    for (const { done } of waiting.splice(0, rows.length)) done();
    writeWaiting();
  });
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
  if (isPut) commit(batch, vote);
  else vote();
});
writeFileSync(`ready-${port}`, "");
