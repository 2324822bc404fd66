import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import t from "tap";
import { replaceTokenFile, waitingToken } from "../../../src/cli/kvadm/secrets/token-file.ts";
import { KVADM } from "../../../src/cli/kvadm.ts";
import { WholeFile } from "../../../src/system/files/whole-file.ts";
import { formatToken, newToken } from "../../../src/system/io/principal-token.ts";
import { runWith } from "../../framework/processes/run-at.ts";
import { tempDirectory } from "../../framework/scope.ts";

const USER = 54_321;
const AS_ROOT = { skip: process.getuid?.() !== 0 && "needs root" };
const dir = tempDirectory(t);
const save = (path: string) => WholeFile.save(path, Buffer.from("new"), true);
const textOf = (path: string) => fs.readFileSync(path, "utf8");

function oldFile(name: string, mode = 0o600): string {
  fs.writeFileSync(join(dir, name), "old");
  fs.chmodSync(join(dir, name), mode);
  return join(dir, name);
}

function linkTo(target: string, name: string): string {
  fs.symlinkSync(target, join(dir, name));
  return join(dir, name);
}

t.test("a link is followed, and only a private mode is kept", async (t) => {
  for (const [mode, kept] of [
    [0o640, 0o640],
    [0o400, 0o400],
    [0o644, 0o600],
  ]) {
    const file = oldFile(`file-${mode}`, mode);
    await save(linkTo(linkTo(`file-${mode}`, `near-${mode}`), `far-${mode}`));
    t.same([textOf(file), fs.statSync(file).mode & 0o777], ["new", kept]);
  }
  await save(linkTo("missing", "dangling"));
  t.equal(textOf(join(dir, "missing")), "new");
});

t.test("only a regular file is replaced", async (t) => {
  const pipe = join(dir, "pipe");
  execFileSync("mkfifo", [pipe]);
  const descriptor = fs.openSync(oldFile("open"), "r");
  t.teardown(() => fs.closeSync(descriptor));
  const links = [
    linkTo(pipe, "to-pipe"),
    linkTo("loop", "loop"),
    linkTo(`/proc/self/fd/${descriptor}`, "fd"),
  ];
  for (const path of [pipe, dir, ...links]) await t.rejects(save(path), /not a regular file/, path);
});

t.test("the owner and the group are kept, and an interrupted rotation resumes", AS_ROOT, async (t) => {
  const file = oldFile("owned", 0o640);
  fs.chownSync(file, USER, USER + 1);
  await save(file);
  const waiting = await replaceTokenFile(file, formatToken(newToken("app", 2)));
  t.equal(waitingToken(file, "app")?.id, "app");
  await waiting.keep();
  t.has(fs.statSync(file), { uid: USER, gid: USER + 1, mode: 0o100640 });
  await WholeFile.save(file, Buffer.from("own"), "afresh");
  t.has(fs.statSync(file), { uid: 0, mode: 0o100600 });
});

t.test("what another user could have planted is refused", AS_ROOT, async (t) => {
  const secret = oldFile("secret");
  for (const name of ["home", "shared"]) fs.mkdirSync(join(dir, name));
  fs.chownSync(join(dir, "home"), USER, USER);
  fs.chmodSync(join(dir, "shared"), 0o1777);
  const [planted, movable] = [linkTo(secret, "shared/link"), linkTo(secret, "home/link")];
  fs.lchownSync(planted, USER, USER);
  for (const path of [planted, movable, linkTo(movable, "indirect")])
    await t.rejects(save(path), /not followed/, path);
  t.equal(textOf(secret), "old");
  const [bait, own] = [oldFile("shared/file"), oldFile("home/file")];
  for (const path of [bait, own]) fs.chownSync(path, USER, USER);
  await t.rejects(save(bait), /belongs to another user/);
  await save(linkTo(own, "shared/roots-link"));
  t.same([textOf(own), fs.statSync(own).uid], ["new", USER]);
});

t.test("another user's link to a directory leads only where that user can write", AS_ROOT, async (t) => {
  for (const name of ["roots", "service", "service/release"]) fs.mkdirSync(join(dir, name), 0o755);
  const [outward, current] = [linkTo("../roots", "service/conf.d"), linkTo("release", "service/current")];
  for (const path of [join(dir, "service"), join(dir, "service/release"), outward, current])
    fs.lchownSync(path, USER, USER);
  await t.rejects(save(join(outward, "file")), /not followed/);
  const lines = [
    `backup run -E 127.0.0.1:1 --to ${outward}`,
    `backup run -E 127.0.0.1:1 --to ${outward}/new/backup`,
    `cluster new a=10.0.0.1 --out ${outward}/secrets`,
    `cluster new a=127.0.0.1:7401 -f ${outward}/cluster.yaml`,
  ];
  for (const line of lines) t.match((await runWith(KVADM, line.split(" "), {})).stderr, /not followed/, line);
  t.same(fs.readdirSync(join(dir, "roots")), []);
  await save(join(current, "file"));
  t.equal(textOf(join(current, "file")), "new");
  fs.mkdirSync(join(current, "backup"), 0o700);
  await t.resolves(save(join(current, "backup/file")), "root's directory in there");
});
