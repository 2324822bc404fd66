import { BackupHolds } from "../../../src/core/kv/backup-holds.ts";
import * as machine from "../../../src/core/kv/machine.ts";
import * as advance from "../../../src/core/kv/operations/advance-revision.ts";
import * as sideLog from "../../../src/core/kv/side-log.ts";
import * as retention from "../../../src/node/runtime/history/retention.ts";
import { ClockWatch } from "../../../src/node/runtime/writes/clock-watch.ts";
import { BackupDirectory } from "../../../src/tools/backup/format/backup-directory.ts";
import * as records from "../../../src/tools/backup/format/backup-record.ts";
import * as cycleTimes from "../../../src/tools/backup/format/cycle-times.ts";
import * as histories from "../../../src/tools/backup/format/histories.ts";
import * as markers from "../../../src/tools/backup/format/upload-markers.ts";
import { GenerationTaken, GenerationUpload } from "../../../src/tools/backup/remote/generation-upload.ts";
import * as pruning from "../../../src/tools/backup/remote/pruning.ts";
import * as cuts from "../../../src/tools/backup/restore/cut.ts";
import * as plans from "../../../src/tools/backup/restore/restore-plan.ts";
import * as clocks from "../../../src/tools/backup/run/clocks.ts";
import * as sideFeed from "../../../src/tools/backup/run/side-feed.ts";
import * as thinning from "../../../src/tools/backup/run/thinning.ts";
import * as restoredUsers from "../../../src/tools/backup/snapshot/restored-users.ts";
import { during, override, overrideGetter } from "../../framework/override.ts";
import { type Mutant, SWARM, testFile } from "./mutant.ts";

const BY_TRIAL = { invariants: [], detectors: [testFile("tools/backup/trial")] };
const BY_REMOTE_TRIAL = { invariants: [], detectors: [testFile("tools/backup/remote/trial.long")] };
const BY_CLOCKS = { invariants: [], detectors: [testFile("tools/backup/jumping-clock.long")] };

/** The rules of backups and restores. */
export const BACKUP_MUTANTS: readonly Mutant[] = [
  {
    name: "compaction-ignores-backups",
    breaks: "the history stays until each live backup has it: the leader sees no hold",
    invariants: [48],
    detectors: [SWARM],
    apply: () => override(retention, "oldestHold", () => () => undefined),
  },
  {
    name: "backups-share-one-hold",
    breaks: "the history stays for the slowest backup: any backup's report releases it",
    invariants: [48],
    detectors: [SWARM],
    apply: () =>
      override(
        BackupHolds.prototype,
        "onMark",
        (onMark) => (progress, store) => onMark({ ...progress, backup: 1 }, store),
      ),
  },
  {
    name: "backup-continues-any-history",
    breaks: "a run proves that it continues the same history: it goes on without its mark",
    ...BY_TRIAL,
    apply() {
      override(
        sideFeed,
        "sidePageAt",
        (pageAt) => (position, reader) =>
          pageAt(position, reader).catch(() => reader.client.operator.sideLog(0)),
      );
    },
  },
  {
    name: "backup-trusts-its-files",
    breaks: "a backup offers and continues only sound files: it checks neither size nor hash",
    ...BY_TRIAL,
    apply() {
      override(BackupDirectory.prototype, "check", () => async () => undefined);
      override(
        BackupDirectory.prototype,
        "records",
        (_, directory) =>
          function* ({ name, count }) {
            for (let index = 0; index < count; index++) yield directory.record(name, index);
          },
      );
    },
  },
  {
    name: "backup-hides-gaps",
    breaks: "a backup offers no point in time in a gap: every generation counts as continuing the one before",
    ...BY_TRIAL,
    apply() {
      override(records, "continues", () => () => true);
    },
  },
  {
    name: "backup-full-copy-alone",
    breaks: "the time of a full copy is true: it lacks what was written during the copy",
    ...BY_TRIAL,
    apply() {
      override(plans, "planRestore", (planRestore) => async (directory, wanted, job) => {
        const plan = await planRestore(directory, wanted, job);
        return wanted.atMs === plan.full.until_ms ? { ...plan, changes: [] } : plan;
      });
    },
  },
  ...["leases", "expiries", "principals", "audit"].map(
    (table): Mutant => ({
      name: `backup-lacks-${table}`,
      breaks: `a point in time has all that the cluster held: the side log's rows of ${table} are not restored`,
      ...BY_TRIAL,
      apply() {
        override(
          sideLog,
          "changedRow",
          (rowOf) => (entry) => (entry.change.kind === table ? undefined : rowOf(entry)),
        );
      },
    }),
  ),
  {
    name: "backup-forgets-its-rule",
    breaks: "a directory remembers what it keeps: a run without --keep applies the default",
    invariants: [],
    detectors: [testFile("tools/backup/run/thinning")],
    apply() {
      override(thinning, "keepRuleOf", (ruleOf) => (_, named) => ruleOf(undefined, named));
    },
  },
  {
    name: "restore-trusts-every-time",
    breaks: "no point in time is mistaken: a restore ignores that changes got wrong times",
    ...BY_CLOCKS,
    apply() {
      override(cycleTimes, "uncertaintyIn", () => () => undefined);
    },
  },
  {
    name: "restore-cuts-by-time",
    breaks: "a restore is a prefix of each group's log: it takes each change by its timestamp alone",
    invariants: [],
    detectors: [testFile("tools/backup/restore/cut.long")],
    apply() {
      override(cuts, "cutOf", () => ({ atMs = Number.POSITIVE_INFINITY }) => ({ changes, side }) => ({
        changes: changes.filter(({ timeMs }) => timeMs <= atMs),
        side: side.filter(({ wallMs }) => wallMs <= atMs),
      }));
    },
  },
  {
    name: "backup-ages-by-the-wall-clock",
    breaks: "a wrong clock deletes nothing: a leap of the clock makes generations old",
    invariants: [],
    detectors: [testFile("tools/backup/run/thinning")],
    apply() {
      override(thinning, "keptRecords", (kept) => (generations, rule, newest) => {
        const byWall = (copy: typeof newest) => ({ ...copy, cluster_time_ms: copy.until_ms });
        const dated = generations.map((generation) => ({
          ...generation,
          copy: generation.copy && byWall(generation.copy),
        }));
        return kept(dated, rule, byWall(newest));
      });
    },
  },
  {
    name: "leader-notes-no-jump",
    breaks: "no point in time is mistaken: the history answers for a time at which the clock stood still",
    ...BY_CLOCKS,
    apply() {
      override(ClockWatch.prototype, "next", () => () => undefined);
    },
  },
  {
    name: "restore-skips-a-fixed-gap",
    breaks: "revisions never fall: a restored cluster ignores the clock",
    ...BY_TRIAL,
    apply() {
      override(advance, "firstUnusedAt", () => () => 0);
    },
  },
  {
    name: "restore-reads-before-skip",
    breaks: "revisions never fall: a restored node answers reads before its first batch",
    invariants: [],
    detectors: [testFile("tools/backup/restored-cluster")],
    apply() {
      overrideGetter(machine.Machine.prototype, "mustSkip", () => false);
    },
  },
  {
    name: "remote-reports-failed-upload",
    breaks: "a restore has all that was reported as copied: an upload counts although the remote is down",
    ...BY_REMOTE_TRIAL,
    apply() {
      override(
        GenerationUpload.prototype,
        "complete",
        (complete) => (listing) =>
          complete(listing).catch((error: unknown) => {
            if (error instanceof GenerationTaken) throw error;
          }),
      );
    },
  },
  {
    name: "remote-shows-unfinished-upload",
    breaks:
      "the remote is restorable at every instant: readers take the files of a killed upload for committed",
    ...BY_REMOTE_TRIAL,
    apply() {
      const isReading = during(BackupDirectory, "existing");
      override(markers, "isClaim", (isClaim) => (file) => !isReading() && isClaim(file));
    },
  },
  {
    name: "remote-mirrors-directory",
    breaks: "an empty directory never erases the remote: the generations of a lost one expire at once",
    ...BY_REMOTE_TRIAL,
    apply() {
      override(pruning, "hasExpired", () => (other, own) => other !== own);
    },
  },
  {
    name: "remote-merges-generations",
    breaks:
      "a replaced directory never overwrites the remote: a job owns any generation that has the right name",
    ...BY_REMOTE_TRIAL,
    apply() {
      override(GenerationUpload.prototype, "isOwn", () => async () => true);
    },
  },
  {
    name: "restore-orders-by-number",
    breaks: "a restore picks the newest history: the highest generation number wins",
    ...BY_REMOTE_TRIAL,
    apply() {
      override(histories, "supersedes", () => (later, earlier) => later.newest.name > earlier.newest.name);
    },
  },
  {
    name: "restore-orders-by-wall-clock",
    breaks: "a restore picks the newest history: the latest timestamp wins, even from a wrong clock",
    ...BY_REMOTE_TRIAL,
    apply() {
      override(
        histories,
        "supersedes",
        () => (later, earlier) => (later.last?.until_ms ?? 0) > (earlier.last?.until_ms ?? 0),
      );
    },
  },
  {
    name: "restore-skips-revocations",
    breaks: "a revoked credential stays revoked: revocations after the full backup are not applied",
    ...BY_REMOTE_TRIAL,
    apply() {
      override(
        sideLog,
        "changedRow",
        (rowOf) => (entry) =>
          entry.change.kind === "principals" && entry.change.body === undefined ? undefined : rowOf(entry),
      );
    },
  },
  {
    name: "restore-installs-inherited-key",
    breaks: "a revoked credential stays revoked: the key of the node files always becomes an admin's",
    ...BY_REMOTE_TRIAL,
    apply() {
      override(restoredUsers, "keyOutcomeOf", () => () => "installed");
    },
  },
  {
    name: "backup-blames-clock-for-outage",
    breaks: "an outage is not a wrong clock: any time in which the cluster did not run counts as a jump",
    ...BY_REMOTE_TRIAL,
    apply() {
      override(clocks, "hasJumped", () => cycleTimes.skipsTime);
    },
  },
];
