import { dirname } from "node:path";
import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { localError } from "../../../../src/core/base/program-error.ts";
import { Volume } from "../../../../src/lab/disk/volume.ts";
import type { BackupRecord } from "../../../../src/tools/backup/format/backup-record.ts";
import { withRemoteBackup } from "../../../../src/tools/backup/remote/remote-backup.ts";
import { Uploader } from "../../../../src/tools/backup/remote/uploader.ts";
import { contentsOf } from "../../../../src/tools/backup/restore/contents.ts";
import { planRestore, restorePointMsOf } from "../../../../src/tools/backup/restore/restore-plan.ts";
import { BackupWriter } from "../../../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../../../src/tools/backup/run/cycles.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { MemoryRemote } from "../../../framework/storage/memory-remote.ts";
import { QUIET_JOB, TrialDisk } from "../../../framework/storage/trial-disk.ts";

type Files = Map<string, Uint8Array>;

const BRIEF = { ms: 1_000, days: 0, weeks: 0 };
const { cluster, client, ended, node } = virtualCluster(1);

/** A backup directory, and the job that writes and uploads it. */
async function newJob(files: Files, { owner = "a", keep = {}, volume = new Volume() } = {}) {
  const disk = new TrialDisk(volume);
  const writer = await BackupWriter.open("/backup", disk);
  const clock = node(1).host;
  const reported: (number | string)[] = [];
  const remoteOf = (to: Files, step?: () => void) =>
    new MemoryRemote(to, (path) => disk.read(`/backup/${path}`), step);
  const uploaderOf = (remote: MemoryRemote) =>
    new Uploader({
      remote,
      owner,
      clock,
      read: () => writer.read(),
      onCopied: async (ms, _, obstacle) => void reported.push(obstacle ?? ms),
    });
  /** With `full`, it starts a generation. */
  const save = async (full?: "full"): Promise<BackupRecord> => {
    await ended(client.put("k", "v"));
    await cluster.runFor(2_000);
    const settings = { recipients: [], fullEveryMs: 86_400_000, keep };
    const cycles = new Cycles({
      client,
      timeoutMs: 10_000,
      clock,
      job: QUIET_JOB,
      writer,
      settings,
      backupId: 1,
    });
    if (full) cycles.endGeneration(writer.read().generations.at(-1)?.name ?? "");
    return (await ended(cycles.next())).last;
  };
  const upload = (to = files, step?: () => void) => uploaderOf(remoteOf(to, step)).next(QUIET_JOB);
  const cycle = (full?: "full") => save(full).finally(upload);
  const copy = () => new Volume(volume.root.copy());
  return { disk, reported, remoteOf, uploaderOf, save, upload, cycle, copy };
}

const readOnly = (files: Files) => new MemoryRemote(files, () => new Uint8Array());
const generationsIn = (files: Files): string[] => [...new Set([...files.keys()].map(dirname))].sort();

/** The time that a restore reaches. Rejects if anything on the remote is damaged. */
function restoredMs(files: Files): Promise<number> {
  return withRemoteBackup(readOnly(files), QUIET_JOB, async (directory) => {
    for (const damage of contentsOf(directory).damages) throw damage;
    const plan = await planRestore(directory, {}, QUIET_JOB);
    for (const record of plan.changes) await directory.check(record, QUIET_JOB.signal);
    return restorePointMsOf(plan);
  });
}

function failingAfter(steps: number): () => void {
  return () => {
    if (steps-- <= 0) throw new Error("killed");
  };
}

t.test(
  "the remote is restorable wherever an upload or pruning is killed, and the next run completes it",
  async (t) => {
    const files: Files = new Map();
    const job = await newJob(files, { keep: { ...BRIEF, days: 1 } });
    for (const full of [undefined, undefined, "full", undefined] as const) await job.cycle(full);
    const before = await restoredMs(files);
    await job.save("full");
    await job.save("full");
    const last = await job.save();
    for (let steps = 0, isDone = false; !isDone; steps++) {
      const left = new Map(files);
      job.reported.length = 0;
      isDone = (await Promise.allSettled([job.upload(left, failingAfter(steps))]))[0].status === "fulfilled";
      t.ok(
        (await restoredMs(left)) >=
          Math.max(before, ...job.reported.filter((one) => typeof one === "number")),
        `killed after ${steps} steps`,
      );
      await job.upload(left);
      t.equal(await restoredMs(left), last.until_ms);
    }
    await job.upload();
    const local = job.disk
      .list("/backup")
      .flatMap((name) => job.disk.list(`/backup/${name}`).map((file) => `${name}/${file}`));
    t.same([...files.keys()].filter((path) => !path.includes("/.")).sort(), local.sort());
    t.match(generationsIn(files), [/^000001/, /^000003/, /^000004/]);
  },
);

t.test("a rolled-back directory overwrites nothing, even if the last upload was not committed", async (t) => {
  for (const isCommitted of [true, false]) {
    const files: Files = new Map();
    const job = await newJob(files);
    await job.cycle();
    const rolledBack = await newJob(files, { volume: job.copy() });
    await job.save();
    await Promise.allSettled([job.upload(files, isCommitted ? undefined : failingAfter(4))]);
    const before = new Map(files);
    await t.rejects(rolledBack.cycle(), { code: "in_use" });
    t.same(rolledBack.reported, []);
    const last = await rolledBack.cycle("full");
    t.ok([...before].every(([path, bytes]) => files.get(path) === bytes));
    t.equal(await restoredMs(files), last.until_ms);
  }
});

t.test("jobs that race for a generation's name never both write it", async (t) => {
  const files: Files = new Map();
  const one = await newJob(files);
  await one.save();
  const other = await newJob(files, { owner: "b", volume: one.copy() });
  await Promise.all([one, other].map((job) => t.rejects(job.upload(), { code: "in_use" })));
  await one.cycle("full");
  const last = await other.cycle("full");
  t.equal(await restoredMs(files), last.until_ms);
});

t.test(
  "other jobs' generations stay until their own retention has passed, and manual copies forever",
  async (t) => {
    const files: Files = new Map();
    const manual = await (await newJob(files, { keep: BRIEF })).cycle();
    for (const path of files.keys()) if (path.includes("/.")) files.delete(path);
    t.equal(await restoredMs(files), manual.until_ms);
    const lasting = await (await newJob(files)).cycle();
    const brief = await (await newJob(files, { keep: BRIEF })).cycle();
    const remaining = () =>
      [manual, lasting, brief].map(({ folder: generation }) => generationsIn(files).includes(generation));
    const second = await newJob(files, { keep: BRIEF });
    for (let cycle = 0; cycle < 3; cycle++) await second.cycle("full");
    t.same(remaining(), [true, true, true]);
    await cluster.runFor(21 * 60_000);
    const fresh = await newJob(files, { keep: BRIEF });
    await fresh.cycle();
    t.same(remaining(), [true, true, true], "an empty directory erases nothing");
    await fresh.cycle("full");
    t.same(remaining(), [true, true, false]);
  },
);

t.test("a restore finds the later writes of the job that won a generation's name", async (t) => {
  const files: Files = new Map();
  const winner = await newJob(files);
  await winner.cycle();
  await (await newJob(files, { owner: "b", volume: winner.copy() })).cycle("full");
  const last = await winner.cycle();
  t.equal(await restoredMs(files), last.until_ms);
});

t.test("a generation that was removed locally to free space stays on the remote", async (t) => {
  const files: Files = new Map();
  const job = await newJob(files);
  const { folder: generation } = await job.cycle();
  await job.cycle("full");
  job.disk.remove(`/backup/${generation}`);
  await job.cycle("full");
  t.equal(generationsIn(files).length, 3);
});

t.test("a lost file is reported as damage, and uploaded again", async (t) => {
  const files: Files = new Map();
  const job = await newJob(files);
  await job.cycle();
  const { folder: generation, until_ms } = await job.cycle();
  for (const stem of ["00000000.snap", "00000001.json", "00000002"]) {
    for (const path of files.keys()) if (path.startsWith(`${generation}/${stem}`)) files.delete(path);
    await t.rejects(restoredMs(files), { code: "damaged" });
    await job.upload();
    t.equal(await restoredMs(files), until_ms);
  }
});

t.test("a damaged local file is not reported as copied", async (t) => {
  const files: Files = new Map();
  const job = await newJob(files);
  const { folder: generation, until_ms } = await job.cycle();
  await job.save();
  job.disk.overwrite(`/backup/${generation}/00000002.changes`, [Buffer.from("?")]);
  await t.rejects(job.upload(), { code: "damaged" });
  t.same([job.reported, await restoredMs(files)], [[until_ms], until_ms]);
});

t.test("a cycle looks up two files at any age, which is enough to notice an emptied remote", async (t) => {
  const files: Files = new Map();
  const job = await newJob(files);
  const remote = job.remoteOf(files);
  const uploader = job.uploaderOf(remote);
  const cycle = (full?: "full") => job.save(full).finally(() => uploader.next(QUIET_JOB));
  for (let age = 0; age < 3; age++) {
    await cycle("full");
    remote.listed = 0;
    await cycle();
    t.equal(remote.listed, 2);
  }
  files.clear();
  const last = await cycle();
  t.same([await restoredMs(files), generationsIn(files).length], [last.until_ms, 3]);
});

t.test("an older generation gets a warning if it is damaged, but not if it was just pruned", async (t) => {
  const files: Files = new Map();
  const job = await newJob(files);
  const [pruned, damaged] = [await job.save(), await job.save("full")];
  await job.save("full");
  job.disk.overwrite(`/backup/${damaged.folder}/00000001.changes`, [Buffer.from("?")]);
  const notes: string[] = [];
  const onNote = (note: string) => {
    if (notes.push(note) === 1) job.disk.remove(`/backup/${pruned.folder}`);
  };
  await job.uploaderOf(job.remoteOf(files)).next({ ...QUIET_JOB, onNote });
  t.same(notes, [`'/backup/${damaged.folder}/00000001.changes' is damaged, so it was not uploaded`]);
});

t.test("uploads continue without permission to delete", async (t) => {
  const files: Files = new Map();
  const job = await newJob(files, { keep: BRIEF });
  await job.cycle();
  await job.cycle("full");
  const last = await job.save("full");
  const remote = job.remoteOf(files);
  remote.remove = () => Promise.reject(localError("remote", "denied"));
  const notes: string[] = [];
  await job.uploaderOf(remote).next({ ...QUIET_JOB, onNote: (note) => notes.push(note) });
  t.match(notes, [/old generations stay.*denied/]);
  t.equal(await restoredMs(files), last.until_ms);
});

t.test(
  "a restore downloads only the data that it needs, and takes no failed download for damage",
  async (t) => {
    const files: Files = new Map();
    const job = await newJob(files);
    await job.cycle();
    const { folder: generation, until_ms } = await job.cycle("full");
    for (let cycle = 0; cycle < 3; cycle++) await job.cycle();
    const remote = readOnly(files);
    await withRemoteBackup(remote, QUIET_JOB, (copy) => planRestore(copy, { atMs: until_ms }, QUIET_JOB));
    t.same(remote.downloaded.filter((path) => !path.endsWith(".json")).sort(), [
      `${generation}/00000000.snap`,
      `${generation}/00000001.changes`,
    ]);
    await withRemoteBackup(remote, QUIET_JOB, async (directory) => {
      remote.download = () => Promise.reject(localError("remote", "unreachable"));
      const full = present(directory.generations[0]?.first, "it has a full backup");
      await t.rejects(directory.check(full, QUIET_JOB.signal), { code: "remote" });
    });
  },
);

t.test("a restore needs only its own files, and never skips a newer generation in silence", async (t) => {
  const files: Files = new Map();
  const job = await newJob(files);
  const [old, early] = [await job.cycle(), await job.cycle("full")];
  await job.cycle();
  const last = await job.cycle();
  const restore = (archived: string, selection = {}) => {
    const remote = readOnly(files);
    remote.isArchived = (path) => path.startsWith(archived);
    return withRemoteBackup(remote, QUIET_JOB, (directory) =>
      planRestore(directory, selection, QUIET_JOB).then(restorePointMsOf),
    );
  };
  t.equal(await restore(old.folder), last.until_ms);
  await t.rejects(restore(old.folder, { generation: old.folder }), /archived/);
  await t.rejects(restore(last.folder), { code: "ambiguous_history" });
  t.equal(
    await restore(last.folder, { generation: old.folder }),
    await restore("none", { generation: old.folder }),
  );
  t.equal(await restore(`${last.folder}/00000000.snap`), last.until_ms, "from the earlier full backup");
  for (const record of ["00000002", "00000003"]) {
    await t.rejects(restore(`${last.folder}/${record}`), /archived/);
    t.equal(await restore(`${last.folder}/${record}`, { atMs: early.until_ms }), early.until_ms);
  }
  await t.rejects(restore(""), { code: "remote" });
  const other = await (await newJob(files, { owner: "b" })).cycle();
  await t.rejects(restore(`${other.folder}/00000001`), { code: /ambiguous_history|damaged/ });
});

t.test("a job reports unreadable files only if a restore needs them, and prunes none", async (t) => {
  const files: Files = new Map();
  const job = await newJob(files);
  const old = await job.cycle();
  const last = await job.save("full");
  const reportWith = async (archived: string) => {
    const remote = job.remoteOf(files);
    remote.isArchived = (path) => path.includes(archived);
    await job.uploaderOf(remote).next(QUIET_JOB);
    return job.reported.at(-1);
  };
  for (const archived of ["/", ".snap", ".changes", last.folder])
    t.equal(await reportWith(archived), "unreadable");
  t.equal(await reportWith(old.folder), last.until_ms);
  t.same(generationsIn(files), [old.folder, last.folder]);
  await job.upload();
  const remote = job.remoteOf(files);
  await job.uploaderOf(remote).next(QUIET_JOB);
  t.same(remote.downloaded, [], "an unchanged remote is not checked again");
});

t.test("a full remote loses expired generations first, but never its last complete one", async (t) => {
  const files: Files = new Map();
  const job = await newJob(files, { keep: BRIEF });
  const [expired, kept] = [await job.cycle(), await job.cycle("full")];
  await job.save("full");
  const last = await job.save("full");
  const upload = (to: Files, isFull: () => boolean, by = job) => {
    const remote = by.remoteOf(to);
    remote.upload = (paths) =>
      isFull() ? Promise.reject(localError("remote", "quota")) : by.remoteOf(to).upload(paths);
    return by.uploaderOf(remote).next(QUIET_JOB);
  };
  const hasExpired = (to: Files) => generationsIn(to).includes(expired.folder);
  const [tiny, damaged, inherited] = [new Map(files), new Map(files), new Map(files)];
  damaged.delete(`${kept.folder}/00000001.changes`);
  for (const to of [tiny, damaged])
    await t.rejects(
      upload(to, () => true),
      /quota/,
    );
  const fresh = await newJob(inherited, { keep: BRIEF });
  await fresh.save();
  await t.rejects(
    upload(inherited, () => true, fresh),
    /quota/,
  );
  t.same([tiny, damaged, inherited].map(hasExpired), [false, true, true]);
  t.equal(await restoredMs(tiny), kept.until_ms);
  await upload(files, () => hasExpired(files));
  t.equal(await restoredMs(files), last.until_ms);
});

t.test("an archived generation that no record lists blocks a restore only if it may be newer", async (t) => {
  for (const [number, daysOld, blocks] of [
    ["000040", 8, false],
    ["000040", 6, true],
    ["000002", 8, true],
  ] as const) {
    const files: Files = new Map();
    const job = await newJob(files);
    const { until_ms } = await job.save();
    const name = `${number}-${new Date(until_ms - daysOld * 86_400_000).toISOString().replaceAll(/[-:]|\.\d+/g, "")}`;
    files.set(`${name}/00000000.json`, new Uint8Array(1));
    const remote = job.remoteOf(files);
    remote.isArchived = (path) => path.startsWith(name);
    await job.uploaderOf(remote).next(QUIET_JOB);
    t.equal(job.reported.at(-1), blocks ? "unreadable" : until_ms);
    const plan = withRemoteBackup(remote, QUIET_JOB, (directory) => planRestore(directory, {}, QUIET_JOB));
    if (blocks) await t.rejects(plan, { code: "ambiguous_history" });
    else t.equal(restorePointMsOf(await plan), until_ms);
  }
});

t.test("a full remote is not pruned if its last generation is archived or truncated", async (t) => {
  const files: Files = new Map();
  const job = await newJob(files, { keep: BRIEF });
  const [expired, kept] = [await job.cycle(), await job.cycle("full")];
  await job.save("full");
  await job.save("full");
  for (const file of ["00000000.snap", "00000001.changes"])
    for (const fault of ["archived", "truncated"]) {
      const [to, path] = [new Map(files), `${kept.folder}/${file}`];
      const remote = job.remoteOf(to);
      remote.upload = () => Promise.reject(localError("remote", "quota"));
      if (fault === "archived") remote.isArchived = (one) => one === path;
      else to.set(path, new Uint8Array(1));
      await t.rejects(job.uploaderOf(remote).next(QUIET_JOB), /quota/);
      t.ok(generationsIn(to).includes(expired.folder), `${file} is ${fault}`);
    }
});

t.test("a job reports a missing file in another job's newer generation", async (t) => {
  const files: Files = new Map();
  const job = await newJob(files);
  const own = await job.cycle();
  const other = await (await newJob(files, { owner: "b" })).cycle();
  await job.upload(new Map(files));
  files.delete(`${other.folder}/00000001.changes`);
  await job.upload();
  t.same(job.reported.slice(-2), [own.until_ms, "unreadable"]);
});

t.test(
  "a file whose content has changed on the remote is uploaded again, unless the local one has",
  async (t) => {
    const files: Files = new Map();
    const job = await newJob(files);
    const { folder: generation, until_ms } = await job.cycle();
    const flipped = (bytes: Uint8Array | undefined) =>
      Uint8Array.from(bytes ?? [], (byte, at) => byte ^ Number(at === 30));
    const checkAgain = (): Promise<void> => {
      for (const path of files.keys()) if (path.includes(".checked-")) files.delete(path);
      return job.upload();
    };
    for (const file of ["00000000.snap", "00000000.json", "00000001.json"]) {
      const [path, intact] = [`${generation}/${file}`, files.get(`${generation}/${file}`)];
      files.set(path, flipped(intact));
      await checkAgain();
      t.same([files.get(path), job.reported.at(-1)], [intact, until_ms], file);
    }
    const [path, intact] = [`${generation}/00000000.snap`, files.get(`${generation}/00000000.snap`)];
    job.disk.remove(`/backup/${path}`);
    job.disk.overwrite(`/backup/${path}`, [flipped(intact)]);
    await checkAgain();
    t.same(files.get(path), intact);
  },
);
