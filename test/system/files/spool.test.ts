import { readdirSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import t from "tap";
import { withRereadable } from "../../../src/system/files/spool.ts";
import { withDirectory } from "../../framework/clusters/with-cluster.ts";

t.test("a stream reads the same each time, and leaves no file with a name", (t) =>
  withDirectory(async (directory) => {
    t.intercept(process, "env", { value: { ...process.env, TMPDIR: directory } });
    async function* pieces(): AsyncGenerator<Uint8Array> {
      for (const piece of ["one ", "two ", "three ", "4"]) yield Buffer.from(piece);
    }
    for (const memoryBytesMax of [0, 9, 100])
      await withRereadable(
        pieces(),
        async (read) => {
          for (let pass = 0; pass < 3; pass++) t.equal(String(await buffer(read())), "one two three 4");
          t.same(readdirSync(directory), []);
        },
        memoryBytesMax,
      );
  }),
);
