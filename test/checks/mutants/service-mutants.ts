import * as groupView from "../../../src/core/health/group-view.ts";
import * as commands from "../../../src/core/kv/command.ts";
import { Acceptor } from "../../../src/core/paxos/acceptor.ts";
import { PhaseOne } from "../../../src/core/paxos/leader/phase-one.ts";
import { PhaseTwo } from "../../../src/core/paxos/leader/phase-two.ts";
import { Log } from "../../../src/core/paxos/log/log.ts";
import { LeaderPlacement } from "../../../src/node/runtime/leading/leader-placement.ts";
import { override, overrideGetter } from "../../framework/override.ts";
import { explorer, type Mutant, SHARD_SWARM, SWARM, testFile } from "./mutant.ts";

const TRIAL = testFile("lab/overload/service-trial.nightly");
const FAR_BEHIND = testFile("core/paxos/far-behind");

/** The rules by which a member votes however far behind it is, and by which one bad disk stops no cluster. */
export const SERVICE_MUTANTS: readonly Mutant[] = [
  {
    name: "slot-ignores-stored-values",
    breaks: "a leader fills a slot by the size of the requests, whatever values they return and rewrite",
    invariants: [55],
    detectors: [SWARM],
    apply: () => override(commands, "slotBytesOf", () => () => 0),
  },
  {
    name: "unable-group-leader-stays",
    breaks: "a shard group's leader keeps its leadership although it cannot confirm the root group's clock",
    invariants: [46],
    detectors: [SHARD_SWARM],
    apply: () =>
      override(
        LeaderPlacement.prototype,
        "handOver",
        (handOver) => (to, reason, harm) => (reason === "unfit" ? 0 : handOver(to, reason, harm)),
      ),
  },
  {
    name: "unfit-leader-stays",
    breaks: "a leader keeps the lead although its disk is full or stalled",
    invariants: [46, 47],
    detectors: [testFile("lab/fitness-trial.nightly")],
    apply: () => override(LeaderPlacement.prototype, "run", () => () => undefined),
  },
  {
    name: "verdict-ignores-links",
    breaks: "the health verdict assumes that all running members reach each other",
    invariants: [53],
    detectors: [testFile("lab/health-trial.nightly")],
    apply: () =>
      override(groupView, "groupViews", (groupViews) => (facts) => {
        const reaches = facts.reports.map(({ name }) => name);
        return groupViews({ ...facts, reports: facts.reports.map((report) => ({ ...report, reaches })) });
      }),
  },
  {
    name: "no-vote-above-a-gap",
    breaks: "a member that is far behind accepts nothing until it has caught up",
    invariants: [46],
    detectors: [TRIAL, FAR_BEHIND],
    apply: () =>
      override(Acceptor.prototype, "onAccept", (onAccept, acceptor) => (from, message) => {
        const { learned } = Reflect.get(acceptor, "_log") as Log;
        return message.slot > learned + 64 ? "postponed" : onAccept(from, message);
      }),
  },
  {
    name: "votes-on-disk-forgotten",
    breaks: "a promise omits the votes above the gap that have left memory",
    invariants: [7],
    detectors: [explorer("far-behind"), FAR_BEHIND],
    apply() {
      let isReporting = false;
      override(Acceptor.prototype, "onPrepare", (onPrepare) => (from, message) => {
        isReporting = true;
        const verdict = onPrepare(from, message);
        isReporting = false;
        return verdict;
      });
      override(
        Log.prototype,
        "read",
        (read, log) => (slot) =>
          isReporting && slot > log.learned && !log.isInMemory(slot) ? undefined : read(slot),
      );
    },
  },
  {
    name: "overruled-leader-goes-on",
    breaks: "a leader announces a watermark above a proposal of its own that has lost",
    invariants: [31],
    detectors: [testFile("core/paxos/leader/phase-two")],
    apply: () => overrideGetter(PhaseTwo.prototype, "isOverruled", () => false),
  },
  {
    name: "serves-after-one-window",
    breaks: "a new leader proposes its own entry although phase 1 has covered only one window",
    invariants: [7, 9],
    detectors: [explorer("far-behind"), FAR_BEHIND],
    apply: () => override(PhaseOne.prototype, "isWhole", () => () => true),
  },
];
