import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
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

t.test("an open file that a share keeps under a hidden name is removed at the exit", async (t) => {
  const directory = t.testdir();
  const { unlinkSync } = fs;
  const setUnlink = (unlink: typeof unlinkSync): void => {
    Object.assign(fs, { unlinkSync: unlink });
    syncBuiltinESMExports();
  };
  t.teardown(() => setUnlink(unlinkSync));
  setUnlink((path) => fs.renameSync(path, `${path}.hidden`));
  const listeners = process.rawListeners("exit");
  await withScratch(join(directory, "out"), async (path) => fs.writeFileSync(join(path, "open"), ""));
  t.equal(fs.readdirSync(directory).length, 1);
  setUnlink(unlinkSync);
  for (const listener of process.rawListeners("exit")) if (!listeners.includes(listener)) listener(0);
  t.same(fs.readdirSync(directory), []);
});
