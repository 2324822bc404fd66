import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { WholeFile } from "../../../src/system/files/whole-file.ts";

const dir = mkdtempSync(join(tmpdir(), "kvd-whole-file-test-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));
const path = join(dir, "file");
const BYTES = Buffer.from("content");

t.test("a file gets its name only when complete, and only its owner can read it", async (t) => {
  const file = await WholeFile.create(path, false);
  await file.write(BYTES);
  await file.write(BYTES);
  t.notOk(readdirSync(dir).includes("file"));
  await file.finish();
  await file[Symbol.asyncDispose]();
  t.same(readdirSync(dir), ["file"]);
  t.equal(readFileSync(path, "utf8"), "contentcontent");
  t.equal(statSync(path).mode & 0o777, 0o600);
});

t.test("an abandoned write leaves no file, and keeps the old one", async (t) => {
  const file = await WholeFile.create(path, true);
  await file.write(BYTES);
  await file[Symbol.asyncDispose]();
  t.same(readdirSync(dir), ["file"]);
  t.equal(readFileSync(path, "utf8"), "contentcontent");
});

t.test("a file is replaced only on request, even if it appears during the write", async (t) => {
  await t.rejects(WholeFile.create(path, false), { reason: "local", code: "file_exists" });
  const replacing = await WholeFile.create(path, true);
  await replacing.write(BYTES);
  await replacing.finish();
  t.equal(readFileSync(path, "utf8"), "content");
  const late = join(dir, "late");
  const file = await WholeFile.create(late, false);
  writeFileSync(late, "another's");
  await t.rejects(file.finish(), { code: "file_exists" });
  await file[Symbol.asyncDispose]();
  t.equal(readFileSync(late, "utf8"), "another's");
  t.same(readdirSync(dir), ["file", "late"]);
});

t.test("a place that cannot be written to is named", async (t) => {
  await t.rejects(WholeFile.create(join(dir, "none", "file"), false), {
    reason: "local",
    message: /cannot write '.*none\/file': ENOENT/,
  });
});

t.test("the start can be rewritten while it is still buffered", async (t) => {
  const file = await WholeFile.create(path, true);
  await file.write(BYTES);
  await file.rewriteStart(Buffer.from("CON"));
  await file.write(BYTES);
  await file.finish();
  t.equal(readFileSync(path, "utf8"), "CONtentcontent");
});

t.test("the next run removes what killed ones left, even under its own pid", async (t) => {
  const directory = t.testdir();
  const gone = spawnSync("true").pid;
  const kept = [`file.${process.ppid}-0a0b0c.part`, `other.${gone}.part`];
  for (const name of [...kept, `file.${process.pid}.part`, `file.${gone}-0a0b0c.part`])
    writeFileSync(join(directory, name), "");
  const killed = await WholeFile.create(join(directory, "file"), true);
  await WholeFile.save(join(directory, "file"), BYTES, true);
  t.same(readdirSync(directory), ["file", ...kept]);
  await t.rejects(killed.finish(), /ENOENT/, "a run that was taken for dead publishes nothing");
  t.equal(readFileSync(join(directory, "file"), "utf8"), "content");
});
