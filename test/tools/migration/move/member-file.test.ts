import t from "tap";
import { newestOf } from "../../../../src/tools/migration/move/member-file.ts";

const offers = (...all: readonly (readonly [raftIndex: number, logIndex: number, wasKilled?: boolean])[]) =>
  new Map(
    all.map(([raftIndex, logIndex, wasKilled = false], at) => [
      `n${at + 1}`,
      { raftIndex, logIndex, wasKilled },
    ]),
  );

t.test("the file with the highest index wins, and among equals the first", async (t) => {
  t.equal(newestOf(offers([7, 7], [9, 9], [9, 9])), "n2");
});

t.test("after a kill, no entry that a majority has may lie beyond the newest file", async (t) => {
  t.throws(() => newestOf(offers([7, 9, true], [7, 9], [6, 6])), /killed on n1, and its logs reach index 9/);
  t.equal(
    newestOf(offers([7, 9, true], [7, 7], [6, 6])),
    "n1",
    "an entry of one member was never acknowledged",
  );
  t.equal(newestOf(offers([7, 9, true], [9, 9], [6, 6])), "n2");
  t.equal(
    newestOf(offers([7, 9], [7, 9], [7, 9])),
    "n1",
    "members that stop in order save what they have acknowledged",
  );
});
