import t from "tap";
import { compareBytes } from "../../../../src/core/base/bytes.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { EnvironmentFile } from "../../../../src/lab/disk/environment-file.ts";
import { SimulatedEnvironment } from "../../../../src/lab/disk/simulated-environment.ts";
import { STATE_TABLES, userKey } from "../../../../src/node/storage/format/schema.ts";
import { stateOperation } from "../../../../src/node/storage/format/state-operation.ts";
import type { StateMark } from "../../../../src/node/storage/snapshot.ts";
import { PinnedState } from "../../../../src/node/storage/state/pinned-state.ts";
import { text } from "../../../framework/fixtures/test-state.ts";
import { crypto } from "../../../framework/storage/storage-fixture.ts";

const DISK = { wait: async () => undefined, beginWrite: () => undefined, onUnsynced: () => undefined };
const OLD = Array.from({ length: 15 }, (_, index) => `k${110 + 10 * index}`);

class Damaged extends Error {}

/** Version 0 is a delete. */
function operationOf([name, version]: readonly [string, number]) {
  const record = { value: text("v"), createRevision: 1, modRevision: version, version, leaseId: 0 };
  const key = text(name);
  return stateOperation(crypto, ROOT_GROUP, { table: "keys", key, record: version > 0 ? record : undefined });
}

/** Flips a bit in the key of one row, writes the changes, and says what a reader of all keys gets. */
function outcomeOf(changes: readonly (readonly [string, number])[], flip?: { row: number; bit: number }) {
  const file = new EnvironmentFile(STATE_TABLES);
  const environment = new SimulatedEnvironment({ path: "", tables: STATE_TABLES, mode: "write" }, file, DISK);
  const versions = new Map(OLD.map((name) => [name, 1]));
  environment.commitNow([...versions].map(operationOf));
  const row = flip && file.latest?.table("keys").rows[flip.row];
  if (flip && row) file.flip(row, "key", flip.bit);
  environment.commitNow(changes.map(operationOf));
  const added = changes
    .filter(([name]) => !versions.has(name))
    .map(([name]) => userKey(ROOT_GROUP, text(name)));
  for (const [name, version] of changes) versions.set(name, version);
  const keyCount = [...versions.values()].filter((version) => version > 0).length;
  const mark = { machine: { keyCount }, counts: { eventRows: 0, tombstones: 0 } } as StateMark;
  const state = new PinnedState({ environment, crypto }, mark, () => {
    throw new Damaged();
  });
  const unlessDamaged = (read: () => string): string => {
    try {
      return read();
    } catch (error) {
      if (error instanceof Damaged) return "refused";
      throw error;
    }
  };
  return unlessDamaged(() => {
    state.verifyWrites("keys", added.sort(compareBytes));
    const answers = [...versions].map(([name, version]) =>
      unlessDamaged(() => ((state.get(text(name))?.version ?? 0) === version ? "true" : "wrong")),
    );
    return ["wrong", "refused"].find((answer) => answers.includes(answer)) ?? "true";
  });
}

const CHANGES: Record<string, readonly (readonly [string, number])[]> = {
  "new keys between the old ones": OLD.map((name) => [`${name}x`, 1]),
  "a run of new keys at the end": OLD.map((name) => [`l${name}`, 1]),
  "a run of new keys at the start": OLD.map((name) => [`j${name}`, 1]),
  "new keys that end in the smallest bytes": ["k150\0", "k150\0\0", "k150\x01", "\0"].map((name) => [
    name,
    1,
  ]),
  overwrites: OLD.filter((_, index) => index % 3 === 0).map((name) => [name, 2]),
  deletes: OLD.filter((_, index) => index % 3 === 1).map((name) => [name, 0]),
};

for (const [what, changes] of Object.entries(CHANGES)) {
  t.test(`${what}: after a damaged key has sent them astray, no answer is wrong`, async (t) => {
    t.equal(outcomeOf(changes), "true", "a sound state passes");
    // The bits of the first letter move a key to either end of the table.
    const flips = OLD.flatMap((_, row) => [32, 33, 34, 35, 36].map((bit) => ({ row, bit })));
    t.same(
      flips.filter((flip) => outcomeOf(changes, flip) === "wrong"),
      [],
    );
  });
}
