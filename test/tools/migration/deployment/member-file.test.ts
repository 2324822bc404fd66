import t from "tap";
import { choiceOf, entriesOf } from "../../../../src/tools/migration/deployment/member-file.ts";

const chosen = (...all: readonly (readonly [raftIndex: number, logIndex: number, logTerm: number])[]) =>
  choiceOf(
    new Map(
      all.map(([raftIndex, logIndex, logTerm], at) => [`n${at + 1}`, { raftIndex, logIndex, logTerm }]),
    ),
  );

t.test("the file with the highest index wins, and among equals the first", async (t) => {
  t.match(chosen([7, 7, 0], [9, 9, 0], [9, 9, 0]), { file: "n2", raftIndex: 9 });
});

t.test("the entries that a majority has come from the log that would win an election", async (t) => {
  t.match(chosen([6, 6, 0], [7, 9, 2], [7, 12, 2]), { log: "n3", raftIndex: 7, lastIndex: 9 });
  t.match(
    chosen([7, 12, 2], [7, 9, 3], [7, 9, 3]),
    { log: "n2", lastIndex: 9 },
    "a deposed leader's are void",
  );
  t.match(chosen([7, 9, 2], [7, 7, 0], [6, 6, 0]), { lastIndex: 7 }, "one member acknowledges nothing");
});

t.test("a log that lacks one of these entries is refused", async (t) => {
  const choice = { file: "n1", log: "n2", raftIndex: 7, lastIndex: 9 };
  const logOf = (...indexes: number[]) => Buffer.from(JSON.stringify(indexes.map((index) => [index, 2, ""])));
  t.strictSame(
    entriesOf(logOf(7, 8, 9, 10), choice).map(({ index }) => index),
    [8, 9],
  );
  t.throws(() => entriesOf(logOf(9, 10), choice), /writes may be missing/);
});
