import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import type { Test } from "tap";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { present } from "../../../../../src/core/base/assert.ts";
import { runAt } from "../../../../framework/processes/run-at.ts";
import type { BackupFixture } from "./backup-fixture.ts";

/** `--encrypt-to` and `--identity`, in every command that has them. */
export function encryptionCases(t: Test, fixture: BackupFixture): void {
  const { root, cluster, client, wordsOf, backup, restoreKeys, filesIn, restored, liveKeys } = fixture;

  t.test("the wrong half of a key pair is refused, and a private key is not printed", async (t) => {
    const identity = await generateX25519Identity();
    const refused = await backup(`run --to @/unmade --encrypt-to ${identity}`);
    t.match(refused, { status: 2, stderr: /expects age public keys/ });
    t.notMatch(refused.stderr, identity);
    t.notOk(fs.existsSync(join(root, "unmade")));
    for (const key of [await identityToRecipient(identity), identity.slice(0, -1)]) {
      fs.writeFileSync(join(root, "no-key"), key, { mode: 0o600 });
      t.match(await backup("verify @/main --identity @/no-key"), {
        status: 2,
        stderr: /has no valid private key/,
      });
    }
  });

  t.test(
    "an encrypted backup is written with the public key, and read only with the private one",
    async (t) => {
      const identity = await generateX25519Identity();
      fs.writeFileSync(join(root, "key"), `# a comment\n${identity}\n`);
      fs.writeFileSync(join(root, "other-key"), await generateX25519Identity());
      const run = `run --to @/secret --encrypt-to ${await identityToRecipient(identity)}`;
      for (const key of ["secret/copied", "secret/changed"]) {
        await client.put(key, "x".repeat(100_000));
        t.match(await backup(run), { status: 0, stderr: /^$/ });
      }
      for (const file of filesIn("secret"))
        t.notOk(fs.readFileSync(join(root, "secret", file)).includes("secret/"), file);
      t.strictSame((await restored("@/secret --identity @/key")).keys, await liveKeys());
      await client.delete("secret/changed");
      t.match(await restoreKeys("--prefix secret/ --from @/secret --identity @/key --yes"), {
        stdout: /^restored: 1 put/m,
      });
      t.match(await backup("verify @/secret --identity @/key"), {
        status: 0,
        stdout: /latest state was restored/,
      });
      t.match(await backup("verify @/secret --hashes-only"), { status: 0, stdout: /was not restored/ });
      t.match(await backup("verify @/secret"), { status: 2, stderr: /--identity/ });
      t.match(await backup("verify @/secret --identity @/other-key"), {
        status: 2,
        stderr: /no key in --identity can decrypt/,
      });
      t.match(await backup("run --to @/secret"), { status: 2, stderr: /is encrypted: pass --encrypt-to/ });
      const mistaken = await backup(`run --to @/secret --encrypt-to ${identity}`);
      t.same([mistaken.status, mistaken.stderr.includes(identity)], [2, false]);
      const file = present(
        filesIn("secret").find((name) => name.endsWith(".snap.age")),
        "a full backup",
      );
      t.match(await runAt(cluster, KVADM, wordsOf(`snapshot verify @/secret/${file}`)), {
        status: 7,
        stderr: /is encrypted with age: pipe it/,
      });
      const skip = spawnSync("age", ["--version"]).status === 0 ? false : "age is needed (Debian: age)";
      await t.test("the program age opens the files", { skip }, async (t) => {
        execFileSync("age", wordsOf(`-d -i @/key -o @/opened.snap @/secret/${file}`));
        t.match(await runAt(cluster, KVADM, wordsOf("snapshot verify @/opened.snap")), { status: 0 });
      });
    },
  );
}
