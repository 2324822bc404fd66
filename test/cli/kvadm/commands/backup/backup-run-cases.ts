import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import type { Test } from "tap";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { present } from "../../../../../src/core/base/assert.ts";
import { SYSTEM_BACKUP_DISK } from "../../../../../src/tools/backup/disk.ts";
import { BackupDirectory, recordName } from "../../../../../src/tools/backup/format/backup-directory.ts";
import { encodeRecord } from "../../../../../src/tools/backup/format/backup-record.ts";
import { blocksIn } from "../../../../../src/tools/backup/format/change-file.ts";
import { copyChanges } from "../../../../../src/tools/backup/run/change-feed.ts";
import { CycleTimes } from "../../../../../src/tools/backup/run/clocks.ts";
import { runAt } from "../../../../framework/processes/run-at.ts";
import { REPOSITORY } from "../../../../framework/repository.ts";
import { until } from "../../../../framework/until.ts";
import { type BackupFixture, HOUR_MS, mark } from "./backup-fixture.ts";

/** `kvadm backup run`. No key may have changed since `@/main` was saved. */
export function runCases(t: Test, fixture: BackupFixture): void {
  const { root, cluster, client, wordsOf, backup, json, filesIn, copy, forge, restored, liveKeys } = fixture;

  t.test("a run does not build on a truncated or modified file", async (t) => {
    const harms = [(bytes: Buffer) => bytes.subarray(0, -2), (bytes: Buffer) => bytes.reverse()];
    for (const end of ["0.snap", "1.json", "2.changes"]) {
      for (const harm of harms) {
        copy("main", "harmed");
        const path = join(root, "harmed", filesIn("main").findLast((file) => file.endsWith(end)) ?? "");
        fs.writeFileSync(path, harm(fs.readFileSync(path)));
        if (harm === harms[0])
          t.match(await backup("ls @/harmed"), { status: 7, stdout: `${end}' is damaged` });
        t.match(await backup("run --to @/harmed"), {
          status: 0,
          stdout: /a full backup/,
          stderr: `${end}' is damaged`,
        });
      }
    }
    t.strictSame((await restored("@/harmed")).keys, await liveKeys());
  });

  t.test("the directory stores its retention policy, and a run lists what it removes", async (t) => {
    copy("main", "kept");
    t.match(await json("run --to @/kept --keep 1ms --keep-daily 0 --keep-weekly 1"), {
      removed: { length: 0 },
    });
    t.match(await backup("run --to @/kept --full-every 1ms"), {
      stdout: /kept only the full backup of 000001-/,
    });
    t.match(await backup("run --to @/kept --full-every 1ms --keep-weekly 0"), { stdout: /removed 000001-/ });
  });

  t.test("a backup over its size limit loses its oldest generations, but never the newest", async (t) => {
    const generations = () => fs.readdirSync(join(root, "small")).map((name) => Number.parseInt(name, 10));
    for (const _ of [1, 2]) await backup("run --to @/small --full-every 1ms --keep-size 100%");
    t.strictSame(generations(), [1, 2]);
    t.match(await backup("run --to @/small --keep-size 1"), {
      stderr: /removed 000001-.*\n.*the newest generation alone/,
    });
    t.strictSame(generations(), [2]);
    t.match(await backup("verify @/small"), { status: 0 });
    t.match(await backup("run --to @/small --keep-size 120%"), { status: 2, stderr: /must be a size/ });
  });

  t.test("a URL is refused with advice", async (t) => {
    const refusal = { status: 2, stderr: /'s3:\/\/b' is a URL.*rclone/ };
    for (const line of ["run --to s3://b", "ls s3://b", "ls s3://id:se/cret@b?signature=1"])
      t.match(await runAt(cluster, KVADM, ["backup", ...line.split(" ")]), refusal);
  });

  t.test(
    "a run that is killed at any point leaves a valid backup, which the next run continues",
    async (t) => {
      const thinning = "--full-every 1ms --keep 1ms --keep-daily 1 --keep-weekly 0";
      copy("main", "killed");
      await backup("run --to @/killed --full-every 1ms");
      const images: string[] = [];
      let lastFiles = "";
      const keepImage = (): void => {
        const files = filesIn("killed")
          .map((file) => `${file} ${fs.statSync(join(root, "killed", file)).size > 0}`)
          .join();
        if (files !== lastFiles) copy("killed", `image-${images.push(`image-${images.length}`) - 1}`);
        lastFiles = files;
      };
      t.match(await withFileCalls(keepImage, () => backup(`run --to @/killed ${thinning}`)), { status: 0 });
      t.ok(images.length >= 20, `${images.length} states of the directory`);
      t.match(
        await json("ls @/killed"),
        { folders: { length: 3 }, spans: { length: 2 } },
        "one generation is gone, one is thinned",
      );
      for (const image of images) {
        t.match(await backup(`verify @/${image} --hashes-only`), { status: 0 }, image);
        t.match(await backup(`run --to @/${image}`), { status: 0, stderr: /^$/ }, image);
        t.same(
          filesIn(image).filter((file) => file.includes(".part")),
          [],
        );
        t.match(await backup(`verify @/${image} --hashes-only`), { status: 0 }, image);
      }
    },
  );

  t.test("a run fails if the disk fills up at any point, and leaves a valid backup", async (t) => {
    for (let allowed = 0; ; allowed++) {
      copy("main", "full");
      let calls = 0;
      const fill = (name: string): void => {
        if ((name === "append" || name === "overwrite") && calls++ >= allowed)
          throw Object.assign(new Error("no space"), { code: "ENOSPC" });
      };
      const ended = await withFileCalls(fill, () => backup("run --to @/full --full-every 1ms"));
      t.match(await backup("verify @/full --hashes-only"), { status: 0 });
      t.same(
        filesIn("full").filter((file) => file.includes(".part")),
        [],
      );
      if (calls <= allowed)
        return void t.ok(allowed > 5 && ended.status === 0, `the run needs ${allowed} writes`);
      t.match(ended, { status: 9, stderr: /cannot write .*ENOSPC/ });
    }
  });

  t.test("a continuous backup survives a node restart, and locks out a second run", async (t) => {
    copy("main", "followed");
    const words = wordsOf(
      `backup run --to @/followed --follow --every 50ms -E ${cluster.endpoints().join()}`,
    );
    const follower = spawn(process.execPath, [join(REPOSITORY, "bin", "kvadm"), ...words], { stdio: "pipe" });
    t.teardown(() => void follower.kill("SIGKILL"));
    await Promise.race([once(follower.stdout, "data"), once(follower, "exit")]);
    t.match(await backup("run --to @/followed"), { status: 8, stderr: /another backup is running/ });
    await cluster.restart("n1");
    await client.put("followed", "");
    await until("the put is saved", async () => (await json("ls @/followed")).folders[1].changes === 6);
    follower.kill("SIGKILL");
    await once(follower, "exit");
    t.match(await backup("run --to @/followed"), { status: 0, stdout: /^\S+ 0 changes saved/ });
    t.strictSame((await restored("@/followed")).keys, await liveKeys());
  });

  t.test("a run refuses another cluster's directory", async (t) => {
    copy("followed", "foreign");
    const directory = new BackupDirectory(join(root, "foreign"));
    const record = present(directory.newestRecord(t.error), "it has records");
    fs.writeFileSync(
      directory.pathOf(record).replace(".changes", ".json"),
      encodeRecord({ ...record, cluster_id: "00" }),
    );
    const files = filesIn("foreign");
    t.match(await backup("run --to @/foreign"), { status: 8, stderr: /another cluster/ });
    t.same(filesIn("foreign"), files);
    for (const { name, count } of directory.generations)
      for (const index of [0, count - 1]) {
        const foreign = { ...directory.record(name, index), cluster_id: "00" };
        fs.writeFileSync(join(directory.path, name, recordName(index)), encodeRecord(foreign));
      }
    t.match(await backup("run --to @/foreign --keep-size 1"), { status: 8 });
    t.same(filesIn("foreign"), files, "a size limit removes nothing of it");
  });

  t.test("after fast clocks are set back, a new full backup has correct times", async (t) => {
    await backup("run --to @/ahead");
    forge("ahead", 1, (record) => ({ ...record, until_ms: record.until_ms + HOUR_MS }));
    t.match(await json("run --to @/ahead"), { full_copy: { reason: /set back/ } });
    await client.put("after-correction", "");
    const time = await mark();
    t.match(await json("run --to @/ahead"), { full_copy: null });
    t.strictSame((await restored(`@/ahead --at ${time}`)).keys, await liveKeys());
  });

  t.test("a change with a future timestamp gets the time of its backup cycle", async (t) => {
    const { revision } = await client.put("future", "");
    const begunMs = Date.now() - HOUR_MS;
    const last = present(new BackupDirectory(join(root, "main")).newestRecord(t.error), "it has records");
    const cycle = { until_ms: begunMs, cluster_time_ms: begunMs, cut: revision + 1 };
    const job = {
      signal: new AbortController().signal,
      onProgress: () => undefined,
      onNote: (note: string) => t.fail(note),
    };
    const blocks: Uint8Array[] = [];
    const write = async (block: Uint8Array) => void blocks.push(block);
    await copyChanges(revision, revision + 1, {
      client,
      job,
      write,
      corrected: new CycleTimes({ ...last, ...cycle }, cycle, 0, () => 0).corrected,
    });
    t.match((await blocksIn(Readable.from(blocks)).next()).value, {
      changes: [{ revision, timeMs: begunMs }],
    });
  });

  t.test("a restore to the time of a full backup includes the writes made during that backup", async (t) => {
    const { append } = SYSTEM_BACKUP_DISK;
    t.teardown(() => void Object.assign(SYSTEM_BACKUP_DISK, { append }));
    SYSTEM_BACKUP_DISK.append = async (path, bytes) => {
      if (path.includes(".snap")) await client.put("meanwhile", "written");
      return append(path, bytes);
    };
    // A smaller backup would fit in the write buffer, and reach the disk only after it is complete.
    await client.put("ballast", new Uint8Array(2 ** 20));
    await backup("run --to @/busy");
    await client.delete("ballast");
    const [{ from }] = (await json("ls @/busy")).spans;
    t.equal((await restored(`@/busy --at ${from}`)).keys["meanwhile"], "written");
    for (const file of filesIn("busy").slice(2)) fs.rmSync(join(root, "busy", file));
    t.match(await json("ls @/busy"), { spans: [{ from, exact: false }] });
    t.match(await backup(`restore @/busy --at ${from} --out @/out.snap --force`), {
      status: 0,
      stderr: /may be missing/,
    });
  });

  t.test(
    "root continues its own backup in another user's directory, and gives no file to that user",
    { skip: process.getuid?.() !== 0 && "needs root" },
    async (t) => {
      t.match(await backup("run --to @/owned"), { status: 0, stderr: /^$/ });
      fs.chownSync(join(root, "owned"), 1234, 1234);
      t.match(await backup("run --to @/owned --full-every 1ms"), { status: 0, stderr: /^$/ });
      const names = fs.readdirSync(join(root, "owned"), { recursive: true, encoding: "utf8" });
      t.same(new Set(names.map((name) => fs.statSync(join(root, "owned", name)).uid)), new Set([0]));
    },
  );
}

/** Runs `act`, and calls `before` ahead of each of its calls that changes a file. */
async function withFileCalls<Result>(
  before: (name: string) => void,
  act: () => Promise<Result>,
): Promise<Result> {
  const original = { ...SYSTEM_BACKUP_DISK };
  for (const name of [
    "makeDirectory",
    "overwrite",
    "append",
    "rename",
    "syncInBackground",
    "removeInBackground",
  ] as const) {
    const watched = (...args: unknown[]) => {
      before(name);
      return Reflect.apply(original[name], undefined, args);
    };
    Object.assign(SYSTEM_BACKUP_DISK, { [name]: watched });
  }
  try {
    return await act();
  } finally {
    Object.assign(SYSTEM_BACKUP_DISK, original);
  }
}
