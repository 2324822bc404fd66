import { BALLOT_ZERO, slot } from "../../../src/core/base/ids.ts";
import { Overlay } from "../../../src/core/kv/memtable/overlay.ts";
import { PhaseOne } from "../../../src/core/paxos/leader/phase-one.ts";
import { CatchUp } from "../../../src/core/paxos/log/catch-up.ts";
import { Learner } from "../../../src/core/paxos/log/learner.ts";
import { Log } from "../../../src/core/paxos/log/log.ts";
import { PageWindow } from "../../../src/core/paxos/log/page-window.ts";
import { Truncation } from "../../../src/core/paxos/log/truncation.ts";
import { Outbox } from "../../../src/core/paxos/outbox.ts";
import { LmdbStorage } from "../../../src/node/storage/lmdb-storage.ts";
import { JournalFile } from "../../../src/node/storage/log/journal-file.ts";
import { LogSummary } from "../../../src/node/storage/log/log-summary.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { during, override, silence } from "../../framework/override.ts";
import { learnAtAnyBallot } from "../../framework/simulation/learn-at-any-ballot.ts";
import { explorer, type Mutant, SWARM, testFile } from "./mutant.ts";

function ignoreOwnDamage(): void {
  const isSelecting = during(PhaseOne.prototype, "select");
  override(Log.prototype, "isDamaged", (isDamaged) => (at) => !isSelecting() && isDamaged(at));
}

function ignoreReportedDamage(): void {
  override(PhaseOne.prototype, "onPromise", (onPromise) => (voter, page) => {
    return onPromise(voter, { ...page, reports: page.reports.filter(({ kind }) => kind !== "damaged") });
  });
}

/** Rules of learning, recovering and truncating the log. */
export const LOG_MUTANTS: readonly Mutant[] = [
  {
    name: "digest-forgotten",
    breaks: "a restart begins the chain of digests anew",
    invariants: [2],
    detectors: [SWARM],
    apply() {
      override(Learner.prototype, "contradicts", () => () => false);
      override(LmdbStorage.prototype, "recoverLog", (recover) => (group) => ({
        ...recover(group),
        digest: 0,
      }));
    },
  },
  {
    name: "page-put-one-slot-early",
    breaks: "a fetched page of chosen values is stored one slot too low",
    invariants: [1],
    detectors: [SWARM],
    apply() {
      override(
        CatchUp.prototype,
        "onChosen",
        (onChosen) =>
          (from, page, ...rest) =>
            onChosen(from, { ...page, from: slot(Math.max(1, page.from - 1)) }, ...rest),
      );
    },
  },
  {
    name: "suffix-forgotten",
    breaks: "a restart forgets the entries that are not known to be chosen",
    invariants: [8],
    detectors: [SWARM],
    apply() {
      override(LmdbStorage.prototype, "recoverLog", (recover) => (group) => {
        const log = recover(group);
        return { ...log, end: log.learned };
      });
    },
  },
  {
    name: "state-ahead-of-the-log",
    breaks: "the state is flushed beyond what the log durably knows as chosen",
    invariants: [14],
    detectors: [SWARM],
    apply() {
      override(Overlay.prototype, "nextFlush", (nextFlush) => () => nextFlush(slot(2 ** 40)));
    },
  },
  {
    name: "learned-falls",
    breaks: "every tenth learned watermark is written too low",
    invariants: [15],
    detectors: [SWARM],
    apply() {
      silence("I15");
      override(
        Outbox.prototype,
        "writeLearned",
        (write) => (watermark, digest) =>
          write(watermark % 10 === 0 ? slot(watermark - 5) : watermark, digest),
      );
    },
  },
  {
    name: "fetched-not-written",
    breaks: "a value that was fetched as chosen is learned and never written",
    invariants: [16],
    detectors: [SWARM],
    apply() {
      silence("I16");
      override(
        Outbox.prototype,
        "writeEntry",
        (write) => (entry) => (entry.chosen ? undefined : write(entry)),
      );
    },
  },
  {
    name: "truncates-above-own-state",
    breaks: "a node drops slots of its log that its durable state does not hold",
    invariants: [17],
    detectors: [SWARM],
    apply() {
      override(
        Truncation.prototype,
        "onStateDurable",
        (onDurable) => (watermark) => onDurable(slot(watermark + 1000)),
      );
    },
  },
  {
    name: "cheap-log-truncated",
    breaks: "the log is cut to its tail although replaying it is cheaper than a snapshot",
    invariants: [],
    detectors: [testFile("core/paxos/log/truncation")],
    apply() {
      override(Truncation.prototype, "keep", (keep) => (kept) => keep({ ...kept, isCheap: false }));
    },
  },
  {
    name: "lost-page-awaited",
    breaks: "a member waits for ever for a page of its window",
    invariants: [],
    detectors: [testFile("core/paxos/log/catch-up")],
    apply() {
      override(PageWindow.prototype, "isLate", () => () => false);
    },
  },
  {
    name: "install-lowers-the-promise",
    breaks: "installing a snapshot forgets the promise",
    invariants: [19],
    detectors: [SWARM],
    apply() {
      override(LogSummary.prototype, "onInstall", (onInstall, summary) => {
        summary.promised = BALLOT_ZERO;
        return onInstall;
      });
    },
  },
  {
    name: "learns-at-another-ballot",
    breaks: "a watermark concludes an entry that was accepted at another ballot",
    invariants: [31],
    detectors: [SWARM, explorer("watermark")],
    apply: learnAtAnyBallot,
  },
  {
    name: "damaged-counts-as-empty",
    breaks: "a new leader takes a damaged slot for an empty one",
    invariants: [32],
    detectors: [SWARM, explorer("damage")],
    apply() {
      ignoreOwnDamage();
      ignoreReportedDamage();
    },
  },
  {
    name: "checksum-not-checked",
    breaks: "every record passes its checksum",
    invariants: [44],
    detectors: [testFile("node/storage/bit-flips.long")],
    apply() {
      override(SystemCrypto.prototype, "crc32", () => () => 0);
    },
  },
  {
    name: "journal-done-before-write",
    breaks: "a commit is done as soon as its write to the journal is queued",
    invariants: [],
    detectors: [testFile("node/storage/log/journal-recovery")],
    apply() {
      override(JournalFile.prototype, "write", (write) => (position, operations, done) => {
        setTimeout(() => write(position, operations, () => undefined), 1000);
        setImmediate(done);
      });
    },
  },
  {
    name: "failed-process-lives-on",
    breaks: "a daemon keeps running after a fatal error of its storage",
    invariants: [33],
    detectors: [testFile("cli/kvd/start-log.long")],
    apply() {
      // The rule is broken in the daemons that the test starts, which run from a bundle.
      const preload = encodeURIComponent("process.kill = process.abort = () => {}");
      process.env["NODE_OPTIONS"] = `--import data:text/javascript,${preload}`;
    },
  },
  {
    name: "own-damage-counts-as-empty",
    breaks: "a new leader takes its own damaged slot for an empty one",
    invariants: [32],
    detectors: [explorer("damage")],
    apply: ignoreOwnDamage,
  },
  {
    name: "reported-damage-counts-as-empty",
    breaks: "a new leader takes a voter's damaged slot for an empty one",
    invariants: [32],
    detectors: [explorer("damage")],
    apply: ignoreReportedDamage,
  },
  {
    name: "page-skips-damaged-slot",
    breaks: "a page of chosen values omits a damaged slot, and continues with the next",
    invariants: [1],
    detectors: [explorer("fetch-damaged")],
    apply() {
      const isPaging = during(CatchUp.prototype, "onFetch");
      override(Log.prototype, "read", (read) => (at) => {
        const entry = read(at);
        return isPaging() && entry === "damaged" ? read(slot(at + 1)) : entry;
      });
    },
  },
  {
    name: "repair-trusts-one-report",
    breaks: "a lost record is repaired with what one acceptor reports",
    invariants: [1],
    detectors: [explorer("repair")],
    apply() {
      override(PhaseOne.prototype, "chosenValueAt", (_, phase) => (at) => phase["_best"].get(at)?.value);
    },
  },
];
