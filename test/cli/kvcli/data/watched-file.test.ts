import { execFileSync } from "node:child_process";
import {
  chmodSync,
  lchownSync,
  linkSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { writeWatched } from "../../../../src/cli/kvcli/data/watched-file.ts";
import { present } from "../../../../src/core/base/assert.ts";
import { WholeFile } from "../../../../src/system/files/whole-file.ts";
import { libc } from "../../../../src/system/io/kernel/libc.ts";
import { tempDirectory } from "../../../framework/scope.ts";

const NEW = Buffer.from("new");
const ACL = "system.posix_acl_access";
/** user::rw-, user:1000:r--, group::---, mask::r--, other::--- */
const ONE_READER = "0200000001000600ffffffff02000400e803000004000000ffffffff10000400ffffffff20000000ffffffff";
const calls = present(libc().attributes, "the tests run on Linux");

function setAttribute(path: string, name: string, hex: string): number {
  return calls.set(path, name, Buffer.from(hex, "hex"), hex.length / 2, 0);
}

function attribute(path: string, name: string): string | undefined {
  const value = Buffer.alloc(256);
  const bytes = calls.get(path, name, value, value.length);
  return bytes < 0 ? undefined : value.toString("hex", 0, bytes);
}

function oldFile(directory: string): string {
  const file = join(directory, "file");
  writeFileSync(file, "old", { mode: 0o640 });
  return file;
}

t.test("a file keeps its ACL and extended attributes", async (t) => {
  const file = oldFile(tempDirectory(t));
  t.equal(setAttribute(file, ACL, ONE_READER), 0);
  // Before Linux 6.6, tmpfs has no user attributes.
  const note = setAttribute(file, "user.note", "00ff") === 0 ? "00ff" : undefined;
  await writeWatched(file, NEW);
  t.same([readFileSync(file), attribute(file, ACL), attribute(file, "user.note")], [NEW, ONE_READER, note]);
});

t.test("a file does not gain the default ACL of its directory", async (t) => {
  const directory = tempDirectory(t);
  const file = oldFile(directory);
  t.equal(setAttribute(directory, "system.posix_acl_default", ONE_READER), 0);
  await writeWatched(file, NEW);
  t.equal(attribute(file, ACL), undefined);
});

t.test("a file with a hard link is not replaced", async (t) => {
  const file = oldFile(tempDirectory(t));
  linkSync(file, `${file}.link`);
  await t.rejects(writeWatched(file, NEW), /would lose its hard links/);
});

t.test("a file whose ACL cannot be kept is not replaced", async (t) => {
  const file = oldFile(tempDirectory(t));
  t.equal(setAttribute(file, ACL, ONE_READER), 0);
  t.capture(calls, "set", () => -1);
  await t.rejects(writeWatched(file, NEW), /would lose its ACL/);
  t.same([readFileSync(file, "utf8"), attribute(file, ACL)], ["old", ONE_READER]);
});

t.test("a link to a missing file stays a link, and a pipe stays a pipe", async (t) => {
  const directory = tempDirectory(t);
  const [link, pipe] = [join(directory, "link"), join(directory, "pipe")];
  symlinkSync("missing", link);
  await writeWatched(link, NEW);
  t.same([readlinkSync(link), readFileSync(link)], ["missing", NEW]);
  execFileSync("mkfifo", [pipe]);
  t.same(await Promise.all([readFile(pipe), writeWatched(pipe, NEW)]), [NEW, undefined]);
  t.ok(statSync(pipe).isFIFO());
});

t.test("a link into a missing directory is an error, and stays a link", async (t) => {
  const link = join(tempDirectory(t), "link");
  symlinkSync("missing/file", link);
  await t.rejects(writeWatched(link, NEW));
  t.equal(readlinkSync(link), "missing/file");
});

t.test("a file keeps a mode that is open to all users", async (t) => {
  const file = oldFile(tempDirectory(t));
  chmodSync(file, 0o755);
  await writeWatched(file, NEW);
  t.equal(statSync(file).mode & 0o777, 0o755);
});

t.test(
  "another user's link is not followed, to a file or a device",
  { skip: process.getuid?.() !== 0 && "needs root" },
  async (t) => {
    const directory = tempDirectory(t);
    const file = oldFile(directory);
    for (const [name, target] of Object.entries({ "to-file": file, "to-device": "/dev/null" })) {
      symlinkSync(target, join(directory, name));
      lchownSync(join(directory, name), 65_534, 65_534);
      await t.rejects(writeWatched(join(directory, name), NEW), /not followed/, name);
    }
    t.equal(readFileSync(file, "utf8"), "old");
  },
);

t.test("a private file of kvadm keeps its ACL too", async (t) => {
  const file = oldFile(tempDirectory(t));
  t.equal(setAttribute(file, ACL, ONE_READER), 0);
  await WholeFile.save(file, NEW, true);
  t.equal(attribute(file, ACL), ONE_READER);
});
