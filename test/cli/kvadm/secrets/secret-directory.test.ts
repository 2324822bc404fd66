import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { writeSecretDirectory } from "../../../../src/cli/kvadm/secrets/secret-directory.ts";

const dir = mkdtempSync(join(tmpdir(), "kvd-secret-directory-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));
const FILES = new Map([
  ["a", "one"],
  ["b", "two"],
]);
const modeOf = (path: string) => statSync(path).mode & 0o777;

t.test("the directory and its files are for their owner only", async (t) => {
  const path = join(dir, "some", "where");
  await writeSecretDirectory(path, FILES);
  t.same(readdirSync(path), [".gitignore", "a", "b"]);
  t.equal(readFileSync(join(path, "b"), "utf8"), "two");
  t.same([modeOf(path), modeOf(join(path, "a"))], [0o700, 0o600]);
});

t.test("an empty directory is taken, and nothing is ever written over", async (t) => {
  const path = join(dir, "there");
  mkdirSync(path, { mode: 0o755 });
  await writeSecretDirectory(path, FILES);
  t.equal(modeOf(path), 0o700);
  await t.rejects(writeSecretDirectory(path, FILES), {
    code: "exists",
    message: /is not empty \(a\)/,
  });
  writeFileSync(join(dir, "file"), "");
  await t.rejects(writeSecretDirectory(join(dir, "file"), FILES), { code: "file" });
  await t.rejects(writeSecretDirectory(join(dir, "file", "below"), FILES), { code: "file" });
  t.same(readdirSync(dir).sort(), ["file", "some", "there"], "and nothing is left lying about");
});
