import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { present } from "../../../../../src/core/base/assert.ts";
import { FORMAT_VERSION } from "../../../../../src/node/storage/format/schema.ts";
import { BACKUP_FORMAT } from "../../../../../src/tools/backup/format/backup-record.ts";
import { encodeBlock } from "../../../../../src/tools/backup/format/change-file.ts";
import type { BackupFixture } from "./backup-fixture.ts";

/** `kvadm backup verify`, and how the other commands treat the files that it rejects. */
export function verifyCases(t: Test, fixture: BackupFixture): void {
  const { root, backup, filesIn, copy, forge, restored } = fixture;

  t.test("verify names each damaged or missing file, and a restore fails or warns", async (t) => {
    const files = filesIn("main");
    const whole = (await restored("@/main")).keys;
    for (const file of files) {
      for (const harm of ["damaged", "missing"]) {
        copy("main", "harmed");
        const path = join(root, "harmed", file);
        const bytes = fs.statSync(path).size === 0 ? Buffer.alloc(1) : fs.readFileSync(path);
        bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
        if (harm === "missing") fs.rmSync(path);
        else fs.writeFileSync(path, bytes);
        const verified = await backup("verify @/harmed --hashes-only -o json");
        t.same(
          [verified.status, JSON.parse(verified.stdout).damaged],
          [7, [{ file: path, flaw: `is ${harm}` }]],
        );
        if (!file.startsWith("000002") || file.endsWith(".snap")) continue;
        t.match(await backup("restore @/harmed --out @/none.snap"), {
          status: 7,
          stderr: `${file}' is ${harm}`,
        });
      }
    }
    t.notOk(fs.existsSync(join(root, "none.snap")));
    copy("main", "harmed");
    fs.rmSync(
      join(
        root,
        "harmed",
        present(
          files.findLast((file) => file.endsWith(".snap")),
          "a full backup",
        ),
      ),
    );
    t.match(await backup("restore @/harmed --out @/out.snap --force"), {
      stderr: /snap' is missing, so an earlier/,
    });
    t.strictSame((await restored("@/harmed")).keys, whole);
    t.match(await backup("run --to @/harmed"), {
      status: 0,
      stderr: /has a gap, because .*snap' is missing/,
    });
    copy("main", "harmed");
    fs.rmSync(join(root, "harmed", files.at(-2) ?? ""));
    const [, reached] = /cover changes up to (\S+)/.exec((await backup("verify @/harmed")).stdout) ?? [];
    t.match(
      (await restored(`@/harmed --at ${reached}`)).result,
      { keys: 2 },
      "the point in time that verify offers",
    );
    copy("main", "harmed");
    fs.rmSync(join(root, "harmed", files[0]?.split("/")[0] ?? ""), { recursive: true });
    for (const verb of ["verify", "ls"])
      t.match(
        await backup(`${verb} @/harmed`),
        { status: 0, stdout: /old generation 000001-\w+ was removed/ },
        verb,
      );
    t.match(await backup("changes @/harmed"), { status: 0, stdout: /^2 +delete/m });
    copy("main", "harmed");
    await backup("run --to @/harmed --full-every 1ms");
    fs.rmSync(join(root, "harmed", files.at(-1)?.split("/")[0] ?? ""), { recursive: true });
    t.match(await backup("verify @/harmed"), { status: 7, stdout: /000002-\w+' is missing/ });
  });

  t.test("verify detects wrong changes that have valid hashes", async (t) => {
    const forged = async (key: string) => {
      copy("main", "forged");
      const put = {
        value: Buffer.from("wrong"),
        createRevision: 1,
        version: 1,
        leaseId: 0,
        timeLeftMs: undefined,
      };
      const block = encodeBlock({
        side: [],
        changes: [{ key: Buffer.from(key), revision: 1, timeMs: 1, author: undefined, put }],
      });
      forge("forged", 3, (record, file) => {
        fs.appendFileSync(file, block);
        return { ...record, sha256: createHash("sha256").update(fs.readFileSync(file)).digest("hex") };
      });
      return backup("verify @/forged");
    };
    t.match(await forged("start"), {
      status: 7,
      stdout: /snap' differs from the state restored from 000001-\w+/,
    });
    t.match(await forged("other"), { status: 7, stdout: /restores to 3 keys, but the cluster had 2/ });
  });

  t.test("intact files that do not form a chain are reported, and not restored", async (t) => {
    copy("main", "forged");
    forge("forged", 2, (record) => ({ ...record, from: record.to }));
    const flaw = /2\.changes' does not continue the file before it/;
    for (const line of ["ls @/forged", "verify @/forged --hashes-only"])
      t.match(await backup(line), { status: 7, stdout: flaw }, line);
    const [generation] = fs.readdirSync(join(root, "forged"));
    t.match(await backup(`restore @/forged --folder ${generation} --out @/none.snap`), {
      status: 7,
      stderr: flaw,
    });
    t.notOk(fs.existsSync(join(root, "none.snap")));
  });

  t.test("a backup written by a later version is neither read nor continued", async (t) => {
    await backup("run --to @/later");
    forge("later", 1, (record) => ({ ...record, format: BACKUP_FORMAT + 1 }));
    const files = filesIn("later");
    for (const line of [
      "run --to @/later",
      "verify @/later --hashes-only",
      "restore @/later --out @/none.snap",
    ])
      t.match(await backup(line), { status: 8, stderr: /has format .* use the version that wrote it/ }, line);
    t.strictSame(filesIn("later"), files);
  });

  t.test("a full backup in a later format is refused, but not reported as damaged", async (t) => {
    const formatOffset = 12;
    await backup("run --to @/later-copy");
    forge("later-copy", 0, (record, file) => {
      const bytes = fs.readFileSync(file);
      bytes.writeUInt32BE(FORMAT_VERSION + 1, formatOffset);
      fs.writeFileSync(file, bytes);
      return { ...record, sha256: createHash("sha256").update(bytes).digest("hex") };
    });
    const stderr = /\.snap': the snapshot has format .* the version that wrote it/;
    for (const line of ["verify @/later-copy", "restore @/later-copy --out @/none.snap"])
      t.match(await backup(line), { status: 8, stderr }, line);
    t.notOk(fs.existsSync(join(root, "none.snap")));
  });
}
