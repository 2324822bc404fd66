import { fork } from "node:child_process";
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { closeSync, fdatasyncSync, mkdirSync, openSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextPass } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Clock } from "../../src/core/base/seams.ts";
import { SYSTEM_DISK } from "../../src/node/storage/lmdb/system-disk.ts";
import { JournalFile } from "../../src/node/storage/log/journal-file.ts";
import { commitSectors, FIRST_POSITION } from "../../src/node/storage/log/journal-layout.ts";
import { SIZES } from "../../src/node/storage/sizes.ts";
import { requireEngine } from "../../src/system/io/lmdb-engine.ts";
import { SystemClock } from "../../src/system/io/system-clock.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";
import { scratchDirectory } from "../../test/framework/processes/processes.ts";

export const ECHO_PROGRAM = fileURLToPath(new URL("./udp-echo.js", import.meta.url));
/** About a put's datagram: a key of 16 bytes, a value of 256 and what is around them. */
const DATAGRAM_BYTES = 320;
const PAGE_BYTES = 4096;
const FILE_PAGES = 4096;
const RECORD_BYTES = 256;
const RECORD_KEYS = 10_000;
/** Measured for this long each: enough for a steady median. */
const SECONDS = 0.5;

/** Times of one step, in microseconds. */
export interface StepTimes {
  readonly p50Us: number;
  readonly p99Us: number;
}

/** This machine's times for the steps that no design can leave out, one at a time. */
export interface Floor {
  /** A datagram to another process and back. */
  readonly udpRoundTrip: StepTimes;
  /** Four KiB into a file that already has that length, made durable. */
  readonly fdatasync: StepTimes;
  /** One record in kvd's journal: a synchronous write in another thread. */
  readonly journalCommit: StepTimes;
  /** One record into each of three journals at once, as three nodes on one disk write it. */
  readonly journalCommitThree: StepTimes;
  /** One record in a durable LMDB transaction. */
  readonly lmdbCommit: StepTimes;
  /** 64 records in one. */
  readonly lmdbCommit64: StepTimes;
}

/** Measures on the disk that the nodes use. */
export async function measureFloor(): Promise<Floor> {
  const [directory, clock] = [scratchDirectory(), new SystemClock()];
  return {
    udpRoundTrip: await udpRoundTrip(clock),
    fdatasync: await fdatasync(directory, clock),
    journalCommit: await journalCommit(directory, clock, 1),
    journalCommitThree: await journalCommit(directory, clock, 3),
    lmdbCommit: await lmdbCommit(directory, clock, 1),
    lmdbCommit64: await lmdbCommit(directory, clock, 64),
  };
}

async function repeat(clock: Clock, step: () => Promise<void>): Promise<StepTimes> {
  const timesMs: number[] = [];
  const endMs = clock.nowMs() + SECONDS * 1000;
  for (let nowMs = clock.nowMs(); nowMs < endMs;) {
    await step();
    const doneMs = clock.nowMs();
    timesMs.push(doneMs - nowMs);
    nowMs = doneMs;
  }
  timesMs.sort((left, right) => left - right);
  const us = (share: number): number =>
    Number(((timesMs[Math.floor(timesMs.length * share)] ?? 0) * 1000).toFixed(1));
  return { p50Us: us(0.5), p99Us: us(0.99) };
}

async function udpRoundTrip(clock: Clock): Promise<StepTimes> {
  const echo = fork(ECHO_PROGRAM);
  try {
    const [port] = (await once(echo, "message")) as [number];
    const socket = createSocket("udp4");
    try {
      socket.connect(port, "127.0.0.1");
      await once(socket, "connect");
      return await repeat(clock, () => askEcho(socket));
    } finally {
      socket.close();
    }
  } finally {
    echo.kill();
  }
}

const datagram = Buffer.alloc(DATAGRAM_BYTES, 1);

function askEcho(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    socket.once("message", () => resolve());
    socket.send(datagram);
  });
}

async function fdatasync(directory: string, clock: Clock): Promise<StepTimes> {
  const path = join(directory, "floor-file");
  const page = Buffer.alloc(PAGE_BYTES, 1);
  const file = openSync(path, "w");
  try {
    for (let index = 0; index < FILE_PAGES; index++) writeSync(file, page);
    fdatasyncSync(file);
    let next = 0;
    return await repeat(clock, async () => {
      writeSync(file, page, 0, PAGE_BYTES, (next % FILE_PAGES) * PAGE_BYTES);
      fdatasyncSync(file);
      next += 1;
      // Now and then, so that this process still hears of signals.
      if (next % 1000 === 0) await nextPass();
    });
  } finally {
    closeSync(file);
    rmSync(path);
  }
}

async function journalCommit(directory: string, clock: Clock, copies: number): Promise<StepTimes> {
  const root = join(directory, "floor-journal");
  const journals = Array.from({ length: copies }, (_, copy) => {
    const path = join(root, `${copy}`);
    mkdirSync(path, { recursive: true });
    return new JournalFile(
      { path },
      { crypto: new SystemCrypto(), salt: 0, ringSectors: SIZES.ringSectors },
      SYSTEM_DISK,
    );
  });
  const rows = [{ table: "entries", key: Buffer.alloc(8), value: Buffer.alloc(RECORD_BYTES, 1) }];
  let position = FIRST_POSITION;
  const commit = (journal: JournalFile): Promise<void> =>
    new Promise((resolve, reject) =>
      journal.write(position, rows, (error) => (error ? reject(error) : resolve())),
    );
  try {
    return await repeat(clock, async () => {
      await Promise.all(journals.map(commit));
      position += commitSectors(rows);
    });
  } finally {
    for (const journal of journals) journal.close();
    rmSync(root, { recursive: true });
  }
}

async function lmdbCommit(directory: string, clock: Clock, records: number): Promise<StepTimes> {
  const path = join(directory, "floor-lmdb");
  // Without overlapping syncs a put's promise means that its transaction is on the disk.
  const root = requireEngine().open({ path, overlappingSync: false, maxDbs: 1 });
  const table = root.openDB<Uint8Array, Buffer>("records", { encoding: "binary", keyEncoding: "binary" });
  let next = 0;
  const putNext = (): Promise<boolean> => {
    const key = Buffer.alloc(8);
    key.writeUInt32BE(next++ % RECORD_KEYS, 4);
    return table.put(key, Buffer.alloc(RECORD_BYTES, next));
  };
  try {
    return await repeat(clock, async () => {
      for (let record = 1; record < records; record++) void putNext();
      await putNext();
    });
  } finally {
    await root.close();
    rmSync(path, { recursive: true });
  }
}
