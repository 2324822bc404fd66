import t from "tap";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { ProgramError } from "../../../../src/core/base/program-error.ts";
import { firstUnusedAt } from "../../../../src/core/kv/operations/advance-revision.ts";
import { SYSTEM_BACKUP_DISK } from "../../../../src/tools/backup/disk.ts";
import {
  BackupDirectory,
  generationName,
  recordName,
} from "../../../../src/tools/backup/format/backup-directory.ts";
import { type BackupRecord, encodeRecord } from "../../../../src/tools/backup/format/backup-record.ts";
import { chooseSeries, type Selection } from "../../../../src/tools/backup/restore/history-choice.ts";
import { talliesOf } from "../../../../src/tools/backup/restore/tallies.ts";

const msAt = (hour: number): number => Date.UTC(2030, 0) + hour * 3_600_000;

/** What a cluster reports at a true time, in hours. It makes ten writes and marks per hour. */
type Cluster = (hour: number) => {
  id: string;
  mark: number;
  revision: number;
  wallMs: number;
  timeMs: number;
};
type Records = readonly BackupRecord[];

function created(digit: string, at: number, clockError = 0): Cluster {
  return (hour) => {
    const [count, ms] = [10 * (hour - at), msAt(hour + clockError)];
    return { id: digit.repeat(64), mark: count, revision: count, wallMs: ms, timeMs: ms };
  };
}

function restored(digit: string, point: ReturnType<Cluster>, at: number, clockError = 0): Cluster {
  const base = Math.max(
    point.revision + 1e6,
    firstUnusedAt(msAt(at + clockError), point.revision, CLUSTER_LATEST),
  );
  return (hour) => ({
    ...created(digit, at, clockError)(hour),
    id: digit.repeat(32) + point.id.slice(32),
    revision: base + 10 * (hour - at),
    timeMs: point.timeMs + msAt(hour) - msAt(at),
  });
}

/** The records of a job. Each list has the hours of one generation. */
function job(cluster: Cluster, ...generations: readonly (readonly [number, ...number[]])[]): Records {
  const earlier: Record<string, number> = {};
  return generations.flatMap((hours, at) => {
    const generation = generationName(at + 1, cluster(hours[0]).wallMs);
    const records = hours.map(cluster).map(({ id, mark, revision, wallMs, timeMs }, index) => ({
      ...{
        format: 2,
        folder: generation,
        index,
        cluster_id: id,
        revision,
        until_ms: wallMs,
        cluster_time_ms: timeMs,
      },
      ...{ from: 0, to: revision + 1, side: { from: "", to: [mark, revision, wallMs, timeMs].join(":") } },
      ...{ principals: [], recipients: [], leader_lease_ms: 0 },
      ...{ bytes: 0, sha256: "", folder_changes: 0, folder_bytes: 0 },
      ...(index === 0 && { earlier: { ...earlier } }),
    }));
    earlier[generation] = hours.length;
    return records;
  });
}

function mixed(jobs: readonly Records[], onRead = (_path: string): unknown => undefined): BackupDirectory {
  const files = new Map(
    jobs.flat().map((one) => [`b/${one.folder}/${recordName(one.index)}`, encodeRecord(one)]),
  );
  return new BackupDirectory("b", {
    ...SYSTEM_BACKUP_DISK,
    list(path) {
      const below = [...files.keys()].filter((file) => file.startsWith(`${path}/`));
      return [...new Set(below.map((file) => file.split("/")[path.split("/").length] ?? ""))];
    },
    read(path) {
      onRead(path);
      return files.get(path) ?? new Uint8Array();
    },
  });
}

/** The index of the chosen job, or those of the jobs that the refusal offers. */
function choice(jobs: readonly Records[], selection: Selection = {}): number | number[] {
  const indexOf = (name: string): number => jobs.findIndex((records) => records.at(-1)?.folder === name);
  try {
    return indexOf(chooseSeries(mixed(jobs), selection, () => undefined).newest.name);
  } catch (error) {
    if (!(error instanceof ProgramError) || error.code !== "ambiguous_history") throw error;
    return (error.details["folders"] as string[]).map(indexOf).sort();
  }
}

const a = created("a", 0);
const b = restored("b", a(10), 11);
const c = restored("c", b(20), 21);
const [A, B, C] = [job(a, [1, 2], [3, 4], [5, 7, 10]), job(b, [12, 13], [14, 20]), job(c, [22, 30])];
const DRILL = job(restored("d", a(4), 5), [6, 8]);

t.test("the last restored cluster is the newest, whatever the numbers", async (t) => {
  t.equal(choice([A, B]), 1);
  t.equal(choice([job(a, [1, 10]), job(b, [12, 20])]), 1, "equal numbers");
  t.equal(choice([A, B, C]), 2);
  t.equal(choice([A, B, C, job(restored("d", c(30), 31), [32, 33])]), 3);
  t.equal(choice([A, C]), 1, "the cluster in between left no backup");
  t.equal(choice([A, job(restored("b", a(2), 11), [12, 13])]), 1, "from an earlier point");
  t.equal(choice([A, B, job(restored("c", a(10), 21), [22, 23])]), 2, "from the same snapshot again");
  t.equal(choice([B, job(restored("b", a(10), 21), [22, 23])]), 1, "and with the same node files");
});

t.test("clusters that ran at the same time are not ordered, until a restore replaces both", async (t) => {
  t.same(choice([A, DRILL]), [0, 1]);
  t.same(choice([A, job(restored("d", a(4), 5), [15, 16])]), [0, 1], "the drill's backups began later");
  t.same(choice([A, B, job(restored("c", a(10), 12), [13, 25])]), [1, 2], "siblings");
  t.equal(choice([A, DRILL, B]), 2);
  t.same(choice([A, B], { clusterId: a(0).id }), [0, 1], "the replaced cluster still runs");
  t.equal(choice([A, B], { clusterId: b(11).id }), 1);
});

t.test("an unrelated cluster is chosen or ignored only by generation or time", async (t) => {
  const other = created("f", -9);
  for (const foreign of [job(other, [-8, -7]), job(other, [11], [12], [13], [14, 15]).slice(-2)]) {
    t.same(choice([A, foreign]), [0, 1]);
    t.equal(choice([A, foreign], { atMs: msAt(6) }), 0);
    t.equal(choice([A, foreign], { atMs: msAt(6), clusterId: a(0).id }), 0);
    t.same(choice([A, foreign], { atMs: msAt(6), clusterId: other(0).id }), [0, 1]);
    t.same(choice([A, foreign], { atMs: msAt(99) }), [0, 1]);
    t.equal(choice([A, foreign], { generation: A[0]?.folder }), 0);
    t.equal(choice([A, foreign], { generation: foreign[0]?.folder }), 1);
  }
});

t.test("of one cluster's jobs, the one that reaches furthest is the newest", async (t) => {
  t.equal(choice([A, job(a, [2, 11])]), 1);
  t.equal(choice([A, job(a, [2], [4], [6], [8, 9])]), 0);
  t.equal(choice([A, job(a, [2, 10])]), 0, "a tie");
  t.equal(choice([A, job(a, [1, 2, 11])]), 1, "a copy of the directory was continued");
});

t.test("a cluster that was recreated or rolled back is ordered only by a job that saw both", async (t) => {
  const rolledBack: Cluster = (hour) => ({ ...a(hour - 8), wallMs: msAt(hour) });
  for (const next of [created("a", 11), created("a", 11, -100), rolledBack]) {
    t.same(choice([A, job(next, [12, 14])]), [0, 1]);
    const both = job((hour) => (hour < 11 ? a : next)(hour), [1, 10], [12, 14]);
    t.equal(mixed([both]).series.length, 1);
  }
  t.same(choice([A, job(created("a", 11), [12, 99])]), [0, 1], "it has overtaken the old one");
});

t.test("a wrong clock never makes an older history the newest", async (t) => {
  for (const error of [-1000, -5, 5, 1000]) {
    const wrong = restored("b", a(10), 11, error);
    const jobs = [A, job(wrong, [12, 13])];
    t.equal(choice(jobs), 1, `${error} hours`);
    t.equal(choice([...jobs, job(restored("c", wrong(13), 14), [15, 16])]), 2, "and then a right one");
  }
  t.same(choice([A, job(restored("b", a(2), 11, -1000), [12, 13])]), [0, 1]);
  t.same(choice([A, B, job(restored("c", a(10), 21, -1000), [23, 24])]), [1, 2]);
});

t.test("a point in time comes from the history that ran then", async (t) => {
  t.same(
    [6, 15, 25].map((hour) => choice([A, B, C], { atMs: msAt(hour) })),
    [0, 1, 2],
  );
  t.same(choice([A, DRILL, B], { atMs: msAt(7) }), [0, 1]);
  t.equal(choice([A, job(a, [2, 9])], { atMs: msAt(4.5) }), 1, "another job fills a gap");
  t.same(choice([A, job(created("f", 0), [2, 9])], { atMs: msAt(4.5) }), [0, 1], "another cluster does not");
});

t.test("a choice between histories is reported, and one between jobs is not", async (t) => {
  const notes: string[] = [];
  for (const jobs of [[A], [A, job(a, [2, 11])], [A, B]])
    chooseSeries(mixed(jobs), {}, (note) => void notes.push(note));
  t.match(notes, [/several histories.* cluster bbbb/]);
});

t.test("a generation that lost its first record stays in its series", async (t) => {
  const { series } = mixed([A, B.toSpliced(2, 1)]);
  t.same(
    series.map(({ generations }) => generations.length),
    [3, 2],
  );
});

t.test("only the first and last record of a generation are read", async (t) => {
  const paths: string[] = [];
  const directory = mixed([job(a, [1, 2, 3, 4]), job(b, [12, 13, 14, 15])], (path) => paths.push(path));
  chooseSeries(directory, { atMs: msAt(2) }, () => undefined);
  t.same(
    paths.map((path) => path.slice(-6)),
    ["0.json", "3.json", "0.json", "3.json"],
  );
});

t.test("the changes of unrelated clusters are counted, with a warning", async (t) => {
  const notes: string[] = [];
  const observer = {
    signal: new AbortController().signal,
    onProgress: () => undefined,
    onNote: (note: string) => void notes.push(note),
  };
  for (const jobs of [[job(a, [1])], [job(a, [1]), job(created("f", 0), [2])]])
    await talliesOf(
      { directory: mixed(jobs), identities: [], job: observer },
      { prefix: new Uint8Array(), sinceMs: 0, untilMs: msAt(9) },
    );
  t.match(notes.join("\n"), /^.*counting the changes of all$/);
});
