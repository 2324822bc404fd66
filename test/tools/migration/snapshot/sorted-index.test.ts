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
      await index.set(Buffer.alloc(30_000, "k").fill(byte, 0, 1), isDelete ? undefined : [step]);
      if (isDelete) model.delete(byte);
      else model.set(byte, step);
    }
    t.ok(scratch.bytes > 0, "runs were written");
    const found = [];
    for await (const [key, [step]] of index.entries()) found.push([key[0], step]);
    t.same(
      found,
      [...model].sort(([one], [other]) => one - other),
    );
  }),
);
