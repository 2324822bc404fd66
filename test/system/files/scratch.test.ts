import { join } from "node:path";
import t from "tap";
import { withScratch } from "../../../src/system/files/scratch.ts";

t.test("the advice is to set TMPDIR only if that would help", async (t) => {
  const absent = join(t.testdir(), "absent");
  const before = process.env["TMPDIR"];
  process.env["TMPDIR"] = absent;
  t.teardown(() => {
    if (before === undefined) delete process.env["TMPDIR"];
    else process.env["TMPDIR"] = before;
  });
  await t.rejects(
    withScratch(undefined, async () => 0),
    /set TMPDIR/,
  );
  await t.rejects(
    withScratch(join(absent, "out"), async () => 0),
    /choose a writable location/,
  );
});
