import t from "tap";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { RowOperation } from "../../../src/node/storage/format/record.ts";
import { undoKey } from "../../../src/node/storage/format/schema.ts";
import { withTrees } from "../../../src/node/storage/lmdb/lmdb-check.ts";
import { createEnvironment, LmdbEnvironment } from "../../../src/node/storage/lmdb/lmdb-environment.ts";
import { pageCensus } from "../../framework/storage/page-census.ts";
import { scratch } from "../../framework/storage/scratch.ts";

t.setTimeout(300_000);

const KEYS = 4000;
const BYTES = new Uint8Array(200_000);
/** With lmdb's default for keeping free pages, the first of these ends the process in `mdb_freelist_save`. */
const SEEDS = [28, 29, 30];

const rowOf = (key: number, bytes = 1500): RowOperation => ({
  table: "keys",
  key: undoKey(key),
  value: BYTES.subarray(0, bytes),
});

/** Commits scattered rows several times under one pinned reader, as the pieces of a flush do. */
function writePieces(environment: LmdbEnvironment, random: SeededRandom): void {
  const pinned = environment.pin("keys", undoKey(0));
  for (let left = 1 + random.below(6); left > 0; left--) {
    const hasLarge = random.isLucky(1 / 3);
    const draw = (_: unknown, at: number) =>
      rowOf(random.below(KEYS), hasLarge && at % 50 === 0 ? random.below(BYTES.length) : undefined);
    environment.commitNow(Array.from({ length: random.pick([1, 20, 100, 1200]) }, draw));
  }
  environment.unpin(pinned);
}

for (const seed of SEEDS)
  t.test(
    `each page stays either free or in use over commits under a pinned reader, seed ${seed}`,
    async (t) => {
      const [path, random] = [scratch(t), new SeededRandom(seed)];
      const made = await createEnvironment(path, ["keys"]);
      made.commitNow(Array.from({ length: KEYS }, (_, key) => rowOf(key)));
      await made.close();
      for (let start = 0; start < 3; start++) {
        const environment = new LmdbEnvironment({
          path,
          tables: ["keys"],
          mode: "write",
          unsafeNoSync: true,
        });
        for (let left = 1 + random.below(2); left > 0; left--) writePieces(environment, random);
        await environment.close();
        t.same(pageCensus(path), { claimedTwice: 0, lost: 0 });
      }
    },
  );

for (const method of ["commit", "commitNow"] as const)
  t.test(`the tree of free pages stays small while each ${method} frees pages`, async (t) => {
    const [path, commits, rows] = [scratch(t), 100, 150];
    await (await createEnvironment(path, ["keys"])).close();
    const environment = new LmdbEnvironment({ path, tables: ["keys"], mode: "write", unsafeNoSync: true });
    const rowsOf = (commit: number) =>
      Array.from({ length: rows }, (_, at) => rowOf(at + commit * rows, 4000));
    for (let commit = 0; commit < commits; commit++) environment.commitNow(rowsOf(commit));
    for (let commit = 0; commit < commits; commit++)
      await environment[method](rowsOf(commit).map((row) => ({ ...row, value: undefined })));
    t.equal(environment.rows("keys"), 0);
    await environment.close();
    const leaves = withTrees(path, (_, [free]) => free.leaves);
    t.ok(leaves <= 12, `${leaves} leaves`);
    t.same(pageCensus(path), { claimedTwice: 0, lost: 0 });
  });
