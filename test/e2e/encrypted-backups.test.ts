import { execFileSync, spawnSync } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import t from "tap";
import { BackupDirectory, recordName } from "../../src/tools/backup/format/backup-directory.ts";
import { encodeRecord } from "../../src/tools/backup/format/backup-record.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";

const skip = spawnSync("age", ["--version"]).status === 0 ? false : "age is needed (Debian: age)";

// Only the bundled programs use Node's cipher.
t.test(
  "the bundled kvadm and age read each other's files, and tampering is detected",
  { skip },
  async (t) => {
    const cwd = tempDirectory(t);
    const kvadm = (line: string) =>
      spawnSync(process.execPath, [join(REPOSITORY, "bin/kvadm"), ...line.split(" ")], {
        cwd,
        encoding: "utf8",
      });
    const age = (line: string, input: Buffer) =>
      execFileSync("age", line.split(" "), { cwd, input, maxBuffer: 2 ** 24 });
    const cluster = await startCluster(t, { nodes: 1 });
    const client = await cluster.client({ timeoutMs: 60_000 });
    const values = Array.from({ length: 7 }, () => randomBytes(100_000));
    for (const [index, value] of values.entries()) await client.put(`key/${index}`, value);
    const identity = await generateX25519Identity();
    const recipient = await identityToRecipient(identity);
    writeFileSync(join(cwd, "key"), identity);
    t.match(
      kvadm(
        `backup run --to backup --encrypt-to ${recipient} -E ${cluster.endpoints().join()} --timeout 60s`,
      ),
      { status: 0 },
    );

    const directory = new BackupDirectory(join(cwd, "backup"));
    const record = directory.record(directory.generations[0]?.name ?? "", 0);
    const plaintext = age("-d -i key", readFileSync(directory.pathOf(record)));
    const encrypted = age(`-r ${recipient}`, plaintext);
    /** The record gets the new hash, so that only decryption can find the damage. */
    const restore = (file: Buffer) => {
      const sha256 = createHash("sha256").update(file).digest("hex");
      writeFileSync(directory.pathOf(record), file);
      writeFileSync(join(directory.path, record.folder, recordName(0)), encodeRecord({ ...record, sha256 }));
      return kvadm("backup restore backup --identity key --out out.snap");
    };
    for (const at of [300_000, encrypted.length - 1]) {
      const tampered = Buffer.from(encrypted);
      tampered[at] = encrypted.readUInt8(at) ^ 1;
      t.match(restore(tampered), { status: 7, stderr: /failed authentication/ });
      t.strictSame(readdirSync(cwd).sort(), ["backup", "key"]);
    }
    t.match(restore(encrypted), { status: 0 });
    t.match(kvadm("snapshot verify out.snap"), { status: 0 });
    const restored = readFileSync(join(cwd, "out.snap"));
    t.ok(values.every((value) => restored.includes(value.subarray(0, 32))));
  },
);
