import { closeSync, openSync, readFileSync, writeSync } from "node:fs";
import { dirname, join } from "node:path";
import t, { type Test } from "tap";
import { ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { openDataDirectory } from "../../../src/node/storage/data-directory.ts";
import { STATE_TABLES } from "../../../src/node/storage/format/schema.ts";
import { LmdbEnvironment } from "../../../src/node/storage/lmdb/lmdb-environment.ts";
import type { GroupState } from "../../../src/node/storage/state/group-state.ts";
import { PinnedState } from "../../../src/node/storage/state/pinned-state.ts";
import { codeOf, initialised } from "../../framework/storage/scratch.ts";
import {
  bytesOf,
  deps,
  entryWrite,
  FatalError,
  flush,
  flushOf,
  keyRow,
  learned,
  pattern,
  promise,
  record,
  write,
} from "../../framework/storage/storage-fixture.ts";

const PAGE_BYTES = 4096;
/** The gaps between them let a flipped name stay in order. */
const NAMES = Array.from({ length: 120 }, (_, at) => `name/${String(at * 4).padStart(3, "0")}/x`);

async function filled(t: Test) {
  const path = await initialised(t);
  const storage = await openDataDirectory(path, deps);
  await write(storage, promise(1), entryWrite(1, pattern(9)), entryWrite(2, pattern(9)), learned(3));
  const rows = NAMES.map((name) => keyRow(bytesOf(name), record(pattern(40))));
  await flush(storage.state(ROOT_GROUP), flushOf(1, 2, rows, NAMES.length));
  return { path, storage, file: join(path, "state-1", "data.mdb") };
}

/** Changes the file in place, so that a process that maps it sees the change. A second call undoes it. */
function flip(file: string, offset: number, bit: number): void {
  const byte = (readFileSync(file)[offset] ?? 0) ^ (1 << bit);
  const descriptor = openSync(file, "r+");
  writeSync(descriptor, Uint8Array.of(byte), 0, 1, offset);
  closeSync(descriptor);
}

function placesOf(file: string, text: string): number[] {
  const bytes = readFileSync(file);
  const places: number[] = [];
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) places.push(at);
  return places;
}

/** The gets, ranges and counts that give a wrong answer, and the number of those that end the process. */
function misreads(state: PinnedState): { wrong: string[]; refused: number } {
  const found = { wrong: [] as string[], refused: 0 };
  const judge = (what: string, isRight: () => boolean): void => {
    try {
      if (!isRight()) found.wrong.push(what);
    } catch (error) {
      if (!(error instanceof FatalError)) throw error;
      found.refused++;
    }
  };
  for (const [at, name] of NAMES.entries()) {
    judge(`get ${name}`, () => state.head(bytesOf(name)) !== undefined);
    const range = () => [...state.range(bytesOf(name), bytesOf(`${NAMES[at + 1] ?? name}!`))];
    judge(`range from ${name}`, () => range().length === NAMES.slice(at, at + 2).length);
    const interval = { start: bytesOf(name), end: bytesOf(NAMES[at + 5] ?? "z") };
    for (const keysMax of at % 4 === 0 ? [3, 9] : []) {
      const keys = NAMES.slice(at, at + Math.min(5, keysMax)).length;
      judge(`count from ${name}`, () => state.countStored(interval, keysMax).keys === keys);
    }
  }
  return found;
}

t.test("a bit that flips in a key of a running node never gives a wrong answer", async (t) => {
  const { storage, file } = await filled(t);
  const { mark } = storage.state(ROOT_GROUP) as GroupState;
  await storage.close();
  const environment = new LmdbEnvironment({ path: dirname(file), tables: STATE_TABLES, mode: "write" });
  t.teardown(() => environment.close());
  // A node would sync a note of the damage at each refusal.
  const state = new PinnedState({ environment, crypto: deps.crypto }, mark, deps.fatal);
  t.same(misreads(state), { wrong: [], refused: 0 });
  const bytes = readFileSync(file);
  const isInBranch = (at: number): boolean => bytes.readUint16LE(at - (at % PAGE_BYTES) + 18) === 1;
  const inBranch = placesOf(file, "name/").find(isInBranch) ?? Number.NaN;
  const inLeaves = [0, 20, 119].flatMap((at) => placesOf(file, NAMES[at] ?? ""));
  for (const place of [inBranch, ...inLeaves]) {
    // Before the name stand its length and its group.
    for (const [offset, bit] of [
      [-6, 1],
      [-1, 0],
      [0, 1],
      [0, 4],
      [6, 0],
      [7, 0],
      [9, 3],
    ] as const) {
      flip(file, place + offset, bit);
      const { wrong, refused } = misreads(state);
      t.same(wrong, [], `byte ${offset} of the key at ${place}, bit ${bit}`);
      if (place !== inBranch) t.ok(refused > 0);
      flip(file, place + offset, bit);
    }
  }
});

t.test("a start finds a flipped bit in a key that stays in order, and rebuilds the state", async (t) => {
  const { path, storage, file } = await filled(t);
  await storage.close();
  for (const place of placesOf(file, "name/080/x")) flip(file, place + 9, 0);
  const reasons: string[] = [];
  const again = await openDataDirectory(path, {
    ...deps,
    onStateLost: (reason) => void reasons.push(reason),
  });
  t.match(reasons, [/has a record with a checksum mismatch/]);
  await again.close();
});

for (const [what, offset, bit, reason] of [
  ["whose keys LMDB would compare backwards", 5 + 4, 1, /has a table of an unknown type/],
  ["that lacks one of its rows", 5 + 32, 0, /is incomplete/],
  ["that is marked as another kind of value", -4, 2, /has a value of an unknown type/],
] as const)
  t.test(`a start finds a table ${what}`, async (t) => {
    const { path, storage, file } = await filled(t);
    await storage.close();
    for (const place of placesOf(file, "keys\0")) flip(file, place + offset, bit);
    const reasons: string[] = [];
    const again = await openDataDirectory(path, {
      ...deps,
      onStateLost: (reason) => void reasons.push(reason),
    });
    t.match(reasons, [reason]);
    await again.close();
  });

t.test("a log does not forget a member whose record has a damaged key", async (t) => {
  const { path, storage } = await filled(t);
  const peer = { node: storage.identity.node, incarnation: new Uint8Array(16), startCount: 1 };
  await new Promise<void>((resolve) => storage.writeLog([{ kind: "peer", peer }], resolve));
  await storage.close();
  const file = join(path, "log", "data.mdb");
  for (const place of placesOf(file, "peer-")) flip(file, place + 1, 1);
  t.equal(await codeOf(t, openDataDirectory(path, deps)), "amnesia");
});

t.test("the scrub finds damage that no read meets", async (t) => {
  const inValue = (file: string) => placesOf(file, "name/080/x").map((place) => [place + 60, 0] as const);
  // The page then counts one row less.
  const inCount = (file: string) => {
    const bytes = readFileSync(file);
    return placesOf(file, NAMES.at(-1) ?? "").flatMap((place) => {
      const at = place - (place % PAGE_BYTES) + 20;
      const changed = bytes.readUint8(at) ^ (bytes.readUint8(at) - 2);
      return [0, 1, 2, 3, 4, 5, 6, 7].filter((bit) => (changed >> bit) & 1).map((bit) => [at, bit] as const);
    });
  };
  for (const [damage, why] of [
    [inValue, /a record failed verification/],
    [inCount, /it holds 119 keys instead of 120/],
  ] as const) {
    const { storage, file } = await filled(t);
    const { scrub } = storage.state(ROOT_GROUP) as GroupState;
    scrub.hurry();
    while (scrub.isHurrying) await new Promise(setImmediate);
    for (const [offset, bit] of damage(file)) flip(file, offset, bit);
    scrub.tick(0);
    t.throws(() => scrub.tick(1000), why);
    await storage.close();
  }
});
