import { unreachable } from "../../base/assert.ts";
import { PAGE_SLOTS_MAX } from "../../base/limits.ts";
import type { RejectMessage, SlotReport } from "../../paxos/messages.ts";
import { ballot, converted, slot, unchecked, usedBallot, word } from "../declared-message.ts";
import { bytesField, malformed, slotField, usedBallotField, wordField, wordNumber } from "../fields.ts";
import { kvd } from "../schema.generated.js";
import { declaredPeer } from "./group-message.ts";
import { valueField, valueKindNumber } from "./value-codec.ts";

const REPORT_KINDS: readonly SlotReport["kind"][] = ["accepted", "chosen", "damaged"];
const REJECTED: readonly RejectMessage["of"][] = ["prepare", "accept", "heartbeat"];

export const PHASE_ONE = {
  prepare: declaredPeer("prepare", kvd.Prepare, {
    ballot: usedBallot("ballot"),
    from: slot("from"),
    handOver: ballot("hand-over ballot"),
  }),
  promise: declaredPeer("promise", kvd.Promise, {
    ballot: usedBallot("ballot"),
    from: slot("from"),
    next: (sent, { from }) => {
      const next = slotField(sent, "next");
      return next < from ? malformed("the page ends before it begins") : next;
    },
    end: slot("end"),
    learned: slot("learned"),
    firstKept: slot("first kept"),
    reports: converted(reportsField, (reports) => ({ reports: reports.map(reportBody) })),
  }),
  reject: declaredPeer("reject", kvd.Reject, {
    ballot: usedBallot("ballot"),
    promised: ballot("promised"),
    of: word("rejected", REJECTED),
  }),
  "pre-vote": declaredPeer("pre-vote", kvd.PreVote, {
    ballot: usedBallot("ballot"),
    learned: slot("learned"),
  }),
  "pre-vote-reply": declaredPeer("pre-vote-reply", kvd.PreVoteReply, {
    ballot: usedBallot("ballot"),
    granted: unchecked,
    promised: ballot("promised"),
    learned: slot("learned"),
  }),
  "hand-over": declaredPeer("hand-over", kvd.HandOver, {
    ballot: usedBallot("ballot"),
    chosen: slot("chosen"),
  }),
};

function reportBody(report: SlotReport): kvd.SlotReport.$Properties {
  const kind = wordNumber(REPORT_KINDS, report.kind);
  const { slot } = report;
  switch (report.kind) {
    case "accepted": {
      const { ballot, value } = report;
      return { kind, slot, ballot, valueKind: valueKindNumber(value), value: value.bytes };
    }
    case "chosen":
      return { kind, slot, valueKind: valueKindNumber(report.value), value: report.value.bytes };
    case "damaged":
      return { kind, slot };
    default:
      return unreachable(report);
  }
}

/** Slots must be sorted and within the page. */
function reportsField({
  reports: bodies,
  from,
  next,
}: Pick<kvd.Promise, "reports" | "from" | "next">): readonly SlotReport[] {
  if (bodies.length > PAGE_SLOTS_MAX) malformed(`a page has too many reports: ${bodies.length}`);
  const reports: SlotReport[] = [];
  let lowest = from;
  for (const body of bodies) {
    const report = reportField(body);
    if (report.slot < lowest || report.slot >= next)
      malformed(`slot ${report.slot} is out of order, or outside the page`);
    lowest = report.slot + 1;
    reports.push(report);
  }
  return reports;
}

function reportField(body: kvd.SlotReport.$Properties): SlotReport {
  const kind = wordField(REPORT_KINDS, body.kind ?? 0, "report");
  const slot = slotField(body.slot ?? 0, "slot");
  if (kind === "damaged") return { kind, slot };
  const value = valueField(body.valueKind ?? 0, bytesField(body.value));
  if (kind === "chosen") return { kind, slot, value };
  return { kind, slot, ballot: usedBallotField(body.ballot ?? 0, "accepted ballot"), value };
}
