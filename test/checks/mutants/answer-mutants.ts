import * as libraryCall from "../../../src/client/calls/call.ts";
import { Round } from "../../../src/client/calls/quorum-reads.ts";
import { Watch } from "../../../src/client/watches/watch.ts";
import { slot } from "../../../src/core/base/ids.ts";
import * as call from "../../../src/core/calls/call.ts";
import * as bindings from "../../../src/core/kv/exactly-once/bindings.ts";
import { PastRecord } from "../../../src/core/kv/history/past-record.ts";
import { Machine } from "../../../src/core/kv/machine.ts";
import { Queries } from "../../../src/node/runtime/groups/queries.ts";
import { Reads } from "../../../src/node/runtime/reads/reads.ts";
import { Staleness } from "../../../src/node/runtime/reads/staleness.ts";
import { Replies } from "../../../src/node/runtime/replies/replies.ts";
import * as historyScan from "../../../src/node/runtime/watches/history-scan.ts";
import type { RowSummaries } from "../../../src/node/runtime/watches/row-summaries.ts";
import { WatchPage } from "../../../src/node/runtime/watches/watch-page.ts";
import { during, override } from "../../framework/override.ts";
import { type Mutant, SWARM, testFile } from "./mutant.ts";

/** Rules of the answers that clients get. */
export const ANSWER_MUTANTS: readonly Mutant[] = [
  {
    name: "follower-reads-too-early",
    breaks: "a node answers a linearizable read before it has applied up to the index",
    invariants: [21],
    detectors: [SWARM, testFile("node/runtime/reads/reads")],
    apply() {
      override(Reads.prototype, "onOutcome", (onOutcome) => (id, index) => onOutcome(id, index && slot(1)));
    },
  },
  {
    name: "quorum-read-unconfirmed",
    breaks: "a client takes a stale value for linearizable, whatever its quorum says",
    invariants: [28],
    detectors: [testFile("client/calls/quorum-reads.long")],
    apply() {
      override(Round.prototype, "confirms", () => () => true);
    },
  },
  {
    name: "forgotten-means-absent",
    breaks: "a read of the past shows a forgotten record as absent",
    invariants: [22],
    // A node lacks such a record only after a snapshot for 0.2.0, or when its disk had no space for the copy.
    detectors: [testFile("node/storage/state/replaced-records")],
    apply() {
      override(PastRecord.prototype, "run", (run) => (budget) => {
        const found = run(budget);
        return found?.kind === "forgotten" ? { kind: "known", record: undefined } : found;
      });
    },
  },
  {
    name: "session-token-ignored",
    breaks: "a node answers a sequential read although it is behind the session",
    invariants: [23],
    detectors: [SWARM],
    apply() {
      override(Reads.prototype, "begin", (begin) => (origin, request) => {
        const { consistency } = request;
        if (consistency.level !== "sequential") return begin(origin, request);
        begin(origin, { ...request, consistency: { ...consistency, token: slot(1) } });
      });
    },
  },
  {
    name: "stale-beyond-its-bound",
    breaks: "a node takes its state for fresh, however old it is",
    invariants: [28],
    detectors: [SWARM],
    apply() {
      override(Staleness.prototype, "ageMs", (ageMs) => (nowMs) => ageMs(nowMs) && 0);
    },
  },
  {
    name: "node-calls-unknown-refused",
    breaks: "a node reports a request of unknown outcome as not applied",
    invariants: [],
    detectors: [SWARM],
    apply() {
      override(
        Replies.prototype,
        "refuse",
        (refuse) => (origin, reason) => refuse(origin, { ...reason, outcome: "not_applied" }),
      );
    },
  },
  {
    name: "client-calls-unknown-refused",
    breaks: "the client reports a change that timed out as not applied",
    invariants: [],
    detectors: [SWARM],
    apply() {
      override(call, "timeUp", (timeUp) => (...args) => ({ ...timeUp(...args), outcome: "not_applied" }));
    },
  },
  {
    name: "repeat-called-not-applied",
    breaks:
      "a call that repeats a request id fails as not applied, although the first call may have been applied",
    invariants: [20],
    detectors: [SWARM],
    apply() {
      override(libraryCall, "verdictOnRepeat", () => (final) => final);
    },
  },
  {
    name: "request-id-of-any-principal",
    breaks: "the requests of two principals count as one if they have the same id",
    invariants: [20],
    detectors: [SWARM],
    apply() {
      override(bindings, "boundClient", () => (client) => client);
    },
  },
  {
    name: "fingerprints-collide",
    breaks: "another command under a used id is taken for a repeat, and so acknowledged but never applied",
    invariants: [20],
    detectors: [SWARM],
    apply() {
      override(
        bindings,
        "encodeBindings",
        (encode) => (senders) => encode(senders.map((sender) => ({ ...sender, hash: "" }))),
      );
    },
  },
  {
    name: "watch-skips-at-install",
    breaks: "a waiting watch skips the first change that a snapshot has brought",
    invariants: [42],
    detectors: [testFile("node/runtime/snapshots/snapshots")],
    apply() {
      const isInstalling = during(Queries.prototype, "onInstalled");
      override(
        WatchPage.prototype,
        "passed",
        (passed) => (revision) => passed(revision + Number(isInstalling())),
      );
    },
  },
  {
    name: "live-copy-half-delete",
    breaks: "a node does not tell a live copy that a range delete is in progress",
    invariants: [],
    detectors: [testFile("client/watches/live-copy")],
    apply: () => override(Machine.prototype, "mayHaveClearedSince", () => () => false),
  },
  {
    name: "live-copy-half-revision",
    breaks: "a live copy is published in the middle of a transaction",
    invariants: [],
    detectors: [testFile("client/watches/live-copy")],
    apply() {
      override(Watch, "isMidRevision", () => () => false);
    },
  },
  {
    name: "watches-evict-bookmarks",
    breaks: "a watch keeps its place in a large revision only while a small cache has its bookmark",
    invariants: [42],
    detectors: [{ kind: "swarm", seeds: 200 }],
    apply() {
      const caches = new WeakMap<RowSummaries, WatchPage[]>();
      override(historyScan, "scanHistory", (scan) => (watch, context, summaries, budget) => {
        const { page } = watch;
        const bookmarks = caches.get(summaries) ?? [];
        // The request ends without progress, and the next one starts the revision again.
        if (page.part > 0 && !bookmarks.includes(page)) return "full";
        const end = scan(watch, context, summaries, budget);
        const others = bookmarks.filter((other) => other !== page);
        const kept = end === "paused" && page.part > 0 ? [...others, page] : others;
        caches.set(summaries, kept.slice(-context.bounds.summaries.max));
        return end;
      });
    },
  },
  {
    name: "watch-leaves-one-out",
    breaks: "a page of events claims to include the revision after them",
    invariants: [],
    detectors: [SWARM],
    apply() {
      override(WatchPage.prototype, "answer", (answer, page) => () => {
        const body = answer();
        return body.kind === "events" && !page.isEmpty ? { ...body, next: body.next + 1 } : body;
      });
    },
  },
];
