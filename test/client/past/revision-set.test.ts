import t from "tap";
import { RevisionSet } from "../../../src/client/past/revision-set.ts";

t.test("revisions join into spans in any order, and each group keeps its own", async (t) => {
  const set = new RevisionSet();
  for (const revision of [44, 42, 43, 47]) set.add(0, revision);
  set.add(2, 45);
  t.equal(set.text, "42-44,47,2=45");
  const read = RevisionSet.parse(`${set.text}`);
  t.strictSame(
    [41, 42, 43, 44, 45, 46, 47].filter((one) => read.has(0, one)),
    [42, 43, 44, 47],
  );
  t.ok(read.has(2, 45));
});

t.test("a set that had to drop revisions has no text", async (t) => {
  const set = new RevisionSet();
  for (const start of [0, 1]) for (let revision = start; revision < 4100; revision += 2) set.add(0, revision);
  t.equal(set.text, undefined);
});
