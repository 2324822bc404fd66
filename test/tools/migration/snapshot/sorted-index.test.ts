import { tmpdir } from "node:os";
import t from "tap";
import { ScratchFile } from "../../../../src/tools/migration/snapshot/scratch-file.ts";
import { SortedIndex } from "../../../../src/tools/migration/snapshot/sorted-index.ts";

t.test("each key has its last value, also when the entries fill several runs", (t) =>
  ScratchFile.during(tmpdir(), async (scratch) => {
    const index = new SortedIndex<[number]>(scratch, new AbortController().signal);
    const model = new Map<number, number>();
    for (let step = 0; step < 700; step++) {
      const [byte, isDelete] = [(step * 37) % 256, step % 5 === 0];
      index.set(String.fromCharCode(byte).padEnd(30_000, "k"), isDelete ? undefined : [step]);
      await index.spill();
      if (isDelete) model.delete(byte);
      else model.set(byte, step);
    }
    t.ok(scratch.bytes > 0, "runs were written");
    const found = [];
    for await (const page of index.pages())
      for (const [key, [step]] of page) found.push([key.charCodeAt(0), step]);
    t.same(
      found,
      [...model].sort(([one], [other]) => one - other),
    );
  }),
);
