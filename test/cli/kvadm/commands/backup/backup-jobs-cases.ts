import * as fs from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { present } from "../../../../../src/core/base/assert.ts";
import { BackupDirectory, recordName } from "../../../../../src/tools/backup/format/backup-directory.ts";
import { encodeRecord } from "../../../../../src/tools/backup/format/backup-record.ts";
import { runAt } from "../../../../framework/processes/run-at.ts";
import type { BackupFixture } from "./backup-fixture.ts";

/** Directories with the generations of several jobs. The cluster's history must reach back to `@/main`. */
export function jobsCases(t: Test, fixture: BackupFixture): void {
  const { root, cluster, client, backup, restoreKeys, json, filesIn, copy, restored, liveKeys } = fixture;

  t.test("every command reports a foreign generation, and a run neither stops nor removes it", async (t) => {
    copy("main", "mixed");
    const directory = new BackupDirectory(join(root, "mixed"));
    const [oldest = "", own = ""] = directory.generations.map(({ name }) => name);
    const [generation, full] = ["000009-20260101T000000Z", directory.record(oldest, 0)];
    const record = { ...full, folder: generation, cluster_id: "ab".repeat(32) };
    fs.cpSync(directory.pathOf(full), directory.pathOf(record));
    fs.writeFileSync(join(directory.path, generation, recordName(0)), encodeRecord(record));
    const both = new RegExp(
      `${generation}: cluster abab.*${own}: cluster ${full.cluster_id.slice(0, 8)}`,
      "s",
    );
    for (const line of ["ls @/mixed", "verify @/mixed"])
      t.match(await backup(line), { status: 7, stdout: both }, line);
    t.match(await backup("restore @/mixed --out @/none.snap"), { status: 5, stderr: both });
    t.match(await backup("changes @/mixed"), { status: 0, stderr: /unrelated or diverged histories/ });
    t.match(await restoreKeys("start --from @/mixed --yes"), { status: 5, stderr: both });
    t.strictSame((await restored(`@/mixed --folder ${generation}`)).keys, { start: "" });
    const run = await json("run --to @/mixed --full-every 1ms --keep 1ms --keep-daily 0 --keep-weekly 0");
    t.match(run, { folder: /^000010-/, removed: [oldest] });
    t.match(await json("ls @/mixed"), {
      histories: [{ folders: [generation] }, { folders: [own, run.folder] }],
    });
    const encrypted = { ...record, recipients: ["age1other"] };
    fs.renameSync(directory.pathOf(record), directory.pathOf(encrypted));
    fs.writeFileSync(join(directory.path, generation, recordName(0)), encodeRecord(encrypted));
    t.match(await backup("verify @/mixed"), { status: 7, stdout: /cluster abab/ }, "it needs no foreign key");
  });

  t.test(
    "with two jobs of one cluster, a restore has the latest write, and each change counts once",
    async (t) => {
      copy("main", "jobs");
      await backup("run --to @/second-job");
      await client.put("jobs/both", "");
      await backup("run --to @/jobs");
      await client.put("jobs/second", "");
      await backup("run --to @/second-job");
      fs.cpSync(join(root, "second-job"), join(root, "jobs"), { recursive: true });
      const keys = await liveKeys();
      const count = Object.keys(keys).length;
      t.strictSame((await restored("@/jobs")).keys, keys);
      t.match(await json("verify @/jobs"), {
        restored_keys: count,
        histories: [{ state: "superseded" }, { state: "newest" }],
      });
      t.match(await json("changes @/jobs --prefix jobs/"), { authors: [{ count: 2 }] });
      t.match(
        (await backup("ls @/second-job")).stdout,
        new RegExp(`Z +${count} +2 `),
        "ls shows the latest key count",
      );
    },
  );

  t.test("if one job's backup is damaged, the error suggests the other job's", async (t) => {
    copy("jobs", "harmed");
    const [other, newest] = new BackupDirectory(join(root, "harmed")).series;
    const generation = present(newest, "two jobs").newest.name;
    fs.writeFileSync(join(root, "harmed", generation, "00000001.changes"), "damaged");
    const refusal = async (options = "") =>
      JSON.parse((await backup(`restore @/harmed --out @/none.snap -o json${options}`)).stderr).error;
    const { folder: intact, until_ms } = present(other?.last, "it has records");
    t.match(await refusal(), { folder: intact, at: new Date(until_ms).toISOString() });
    t.match(
      await refusal(` --folder ${generation}`),
      { folder: generation },
      "a selected generation is kept",
    );
  });

  t.test(
    "after an interrupted copy, the error suggests a command that restores the last complete point",
    async (t) => {
      const files = filesIn("second-job");
      for (const lost of [files.slice(-1), files.slice(-2, -1)]) {
        copy("second-job", "harmed");
        for (const file of lost) fs.rmSync(join(root, "harmed", file));
        const { status, stderr } = await backup("restore @/harmed --out @/out.snap --force");
        const words = /with: kvadm (.*)/.exec(stderr)?.[1]?.split(" ") ?? [];
        const { until } = (await json("ls @/harmed")).spans.at(-1);
        t.equal(status, 7);
        t.match(await runAt(cluster, KVADM, words), { status: 0, stdout: `as of ${until}` });
      }
    },
  );
}
