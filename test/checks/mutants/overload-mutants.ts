import * as cost from "../../../src/core/admission/cost.ts";
import { FairQueue } from "../../../src/core/admission/fair-queue.ts";
import { Intake } from "../../../src/core/admission/intake.ts";
import { Share } from "../../../src/core/admission/share.ts";
import { Window } from "../../../src/core/admission/window.ts";
import { Reads } from "../../../src/node/runtime/reads/reads.ts";
import { LateAccepts } from "../../../src/node/runtime/replication/late-accepts.ts";
import { GatewayCall } from "../../../src/node/runtime/replies/gateway-port.ts";
import { AdmissionControl } from "../../../src/node/runtime/requests/admission-control.ts";
import { WaitNotices } from "../../../src/node/runtime/requests/wait-notices.ts";
import { override, overrideGetter } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

const TRIAL = testFile("lab/overload/trial.long");
const QUEUE = testFile("core/admission/fair-queue");

const RULES: readonly Omit<Mutant, "invariants">[] = [
  {
    name: "everything-begins-at-once",
    breaks: "the work under way has no bound",
    detectors: [TRIAL],
    apply: () => overrideGetter(Window.prototype, "hasCapacity", () => true),
  },
  {
    name: "front-begins-everything",
    breaks: "the gateway begins a whole burst in one pass of its event loop",
    detectors: [TRIAL],
    apply: () => override(Intake.prototype, "add", () => (_kind, _key, begin) => begin()),
  },
  {
    name: "first-come-first-served",
    breaks: "all senders and connections wait in one line",
    detectors: [TRIAL, QUEUE],
    apply: () => override(Share.prototype, "child", (child) => () => child("hog")),
  },
  {
    name: "answers-are-free",
    breaks: "a sender is not charged for the size of its answers",
    detectors: [QUEUE],
    apply: () => override(Share.prototype, "charge", () => () => {}),
  },
  {
    name: "renewals-wait",
    breaks: "the renewal of a lease waits behind data",
    detectors: [TRIAL],
    apply: () => override(cost, "isUrgent", () => () => false),
  },
  {
    name: "late-work-is-served",
    breaks: "a request begins although it cannot end in time",
    detectors: [TRIAL],
    apply: () =>
      override(
        FairQueue.prototype,
        "add",
        (add) => (job, nowMs) => add({ ...job, deadlineMs: job.deadlineMs + 60_000 }, nowMs),
      ),
  },
  {
    name: "held-request-is-sent-again",
    breaks: "a node does not tell its client which requests it holds",
    detectors: [TRIAL],
    apply: () => override(AdmissionControl.prototype, "heldFrom", () => () => undefined),
  },
  {
    name: "held-request-is-proposed-again",
    breaks: "a repeat is proposed while its first attempt is held",
    detectors: [TRIAL],
    apply: () => override(AdmissionControl.prototype, "joinFirstAttempt", () => () => false),
  },
  {
    name: "deserted-work-is-served",
    breaks: "a node serves a waiting request whose caller has gone",
    detectors: [TRIAL],
    apply: () => override(AdmissionControl.prototype, "cancel", () => () => {}),
  },
  {
    name: "reads-hold-the-loop",
    breaks: "a node answers all its reads before it does anything else",
    detectors: [TRIAL],
    apply: () => overrideGetter(Reads.prototype, "isIterationSpent", () => false),
  },
  {
    name: "late-follower-must-fetch",
    breaks: "a leader withdraws each Accept as soon as its slot is chosen",
    detectors: [testFile("node/runtime/replication/late-accepts")],
    apply: () => override(LateAccepts.prototype, "firstInGrace", () => () => undefined),
  },
  {
    name: "front-call-is-tried-once",
    breaks: "a node passes a refusal on to its gateway, although a repeat could succeed",
    detectors: [testFile("gateway/port/call-stream.long")],
    apply: () => override(GatewayCall.prototype, "onRefusal", () => (refusal) => refusal),
  },
  {
    name: "crowd-is-not-told",
    breaks: "a node does not tell its clients that their requests have to wait",
    detectors: [testFile("lab/overload/crowd.nightly")],
    apply: () => override(WaitNotices.prototype, "onWait", () => () => {}),
  },
];

/** Rules of a cluster that gets too much work. None of them has a number. */
export const OVERLOAD_MUTANTS: readonly Mutant[] = RULES.map((rule) => ({ ...rule, invariants: [] }));
