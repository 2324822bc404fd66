import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { Decrypter, generateIdentity, identityToRecipient } from "age-encryption";
import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { BackupDirectory, recordName } from "../../../src/tools/backup/format/backup-directory.ts";
import { encodeRecord } from "../../../src/tools/backup/format/backup-record.ts";
import { confinedDisk } from "../../../src/tools/backup/run/confined-disk.ts";
import { startCluster } from "../../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../../framework/scope.ts";

const top = tempDirectory(t);
const cluster = await startCluster(t, { nodes: 1 });
const [owner, stranger] = [await generateIdentity(), await generateIdentity()];
const [toOwner, toStranger] = [await identityToRecipient(owner), await identityToRecipient(stranger)];
const kvadm = cluster.kvadmLine;

/** Writes a key and a value that contain `word`, and backs them up. Returns the newest record. */
async function backUp(path: string, word: string, options = `--encrypt-to ${toOwner}`) {
  await cluster.kvcli("put", `secret-key-${word}`, `secret-value-${word}`);
  const { status, stderr } = await kvadm(`backup run --to ${path} ${options}`);
  if (status !== 0) throw new Error(stderr);
  return present(
    new BackupDirectory(path).newestRecord(() => undefined),
    "a run writes a record",
  );
}

/** Everything that the holder of a private key learns from a directory. */
async function seenBy(identity: string, path: string): Promise<string> {
  const decrypter = new Decrypter();
  decrypter.addIdentity(identity);
  let seen = "";
  for (const name of fs.readdirSync(path, { recursive: true, encoding: "utf8" })) {
    const bytes = name.includes(".") ? fs.readFileSync(join(path, name)) : Buffer.alloc(0);
    seen += `${name}${Buffer.from(await decrypter.decrypt(bytes).catch(() => bytes))}`;
  }
  return seen;
}

t.test("the reader of an encrypted backup sees no key or value", async (t) => {
  const path = join(top, "read");
  for (const word of ["full", "incremental"]) await backUp(path, word);
  t.notOk((await seenBy(stranger, path)).includes("secret-"), "nothing is readable without the private key");
  for (const word of ["key-full", "value-full", "key-incremental", "value-incremental"])
    t.ok((await seenBy(owner, path)).includes(word), word);
  t.equal(new BackupDirectory(path).generations.length, 1, "an untouched generation continues");
});

t.test("an edited record neither adds a recipient nor turns encryption off", async (t) => {
  for (const recipients of [[toOwner, toStranger], []])
    for (const indexes of [[1], [0, 1]]) {
      const word = `edit-${recipients.length}-${indexes.length}`;
      const path = join(top, word);
      const { folder: generation } = await backUp(path, "before");
      const directory = new BackupDirectory(path);
      for (const index of indexes) {
        const record = directory.record(generation, index);
        fs.renameSync(directory.pathOf(record), directory.pathOf({ ...record, recipients }));
        fs.writeFileSync(join(path, generation, recordName(index)), encodeRecord({ ...record, recipients }));
      }
      await backUp(path, word);
      t.notOk((await seenBy(stranger, path)).includes("secret-"), "the editor reads nothing");
      t.ok((await seenBy(owner, path)).includes(word), "the backup goes on");
      if (indexes.length > 1) continue;
      fs.writeFileSync(`${path}.id`, owner, { mode: 0o600 });
      const { stdout, stderr } = await kvadm(`backup verify ${path} --identity ${path}.id`);
      t.match(stdout + stderr, "a record was edited");
    }
});

t.test("a run neither extends nor prunes a generation behind a link", async (t) => {
  const [path, outside] = [join(top, "linked"), join(top, "outside")];
  await backUp(path, "a", "--keep 1ms");
  const { folder: generation } = await backUp(path, "b", "--keep 1ms");
  fs.renameSync(join(path, generation), outside);
  fs.symlinkSync(outside, join(path, generation));
  fs.writeFileSync(join(outside, "00000009.changes.part"), "");
  const before = fs.readdirSync(outside);
  for (const options of [
    "--keep 1ms",
    "--full-every 1ms",
    "--full-every 1ms --keep-daily 0 --keep-weekly 0",
  ]) {
    await backUp(path, "c", options);
    t.same(fs.readdirSync(outside), before, "files outside the backup are untouched");
  }
  fs.symlinkSync(path, `${path}-alias`);
  await t.resolves(backUp(`${path}-alias`, "d", "--keep 1d"), "the operator's own link is followed");
});

t.test("a link or pipe that appears during a run is not used", async (t) => {
  const path = t.testdir({ generation: {}, victim: "intact" });
  const [file, victim] = [join(path, "generation/file"), join(path, "victim")];
  const disk = confinedDisk(path, path);
  for (const link of [fs.symlinkSync, fs.linkSync]) {
    link(victim, file);
    disk.overwrite(file, [Buffer.from("new")]);
    fs.rmSync(file);
  }
  fs.symlinkSync(victim, file);
  await t.rejects(disk.append(file, Buffer.from("more")));
  fs.symlinkSync(path, join(path, "link"));
  await t.rejects(disk.append(join(path, "link/victim"), Buffer.from("more")));
  t.throws(() => disk.overwrite(join(path, "link/victim"), []));
  t.equal(fs.readFileSync(victim, "utf8"), "intact");
  execFileSync("mkfifo", [join(path, "pipe")]);
  t.throws(() => disk.read(join(path, "pipe")), /not a regular file/);
});
