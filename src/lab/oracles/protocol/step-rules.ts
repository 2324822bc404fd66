import { BALLOT_ZERO, formatBallot, nodeOf, offsetSlot, type Slot } from "../../../core/base/ids.ts";
import { IN_FLIGHT_SLOTS_MAX } from "../../../core/base/limits.ts";
import type { AcceptMessage, Message } from "../../../core/paxos/messages.ts";
import type { Step } from "../../../node/runtime/base/step.ts";
import { demand } from "../violation.ts";
import type { MemberTrack } from "./member-track.ts";

/** Checks a step against the process's prior state: I4, I6, I36, I40, and when its messages may be sent. */
export function checkStep(track: MemberTrack, step: Step): void {
  const { effects, view, input } = step;
  const { name, promised } = track;
  demand(
    view.promised >= promised,
    "I4 the promise never falls",
    () => `${name} goes from ${formatBallot(promised)} to ${formatBallot(view.promised)}`,
  );
  demand(
    track.overtaken.onStep(step),
    "no voter is left behind",
    () =>
      `${name} is still leader at ${formatBallot(view.ballot)}, though a voter has promised a higher ballot`,
  );
  if (effects.writes.length > 0) checkWrites(track, step);
  // Most steps send nothing.
  if (effects.messages.length > 0)
    for (const { message } of effects.messages) checkMessage(track, step, message);
  for (const { message } of effects.messagesAfterWrites) {
    if (message.kind === "prepare" && message.handOver !== BALLOT_ZERO && message.ballot > promised) {
      demand(
        promised <= message.handOver,
        "a late hand-over is not obeyed",
        () =>
          `${name} follows a leadership transfer from ${formatBallot(message.handOver)}, although it has promised ${formatBallot(promised)}`,
      );
    }
    if (message.kind !== "accepted") continue;
    demand(
      message.ballot >= promised,
      "I6 nothing is accepted below the promise",
      () => `${name} accepts ${formatBallot(message.ballot)} after it promised ${formatBallot(promised)}`,
    );
  }
  track.grants.onStep(step, promised);
  if (input.kind !== "received" || input.message.kind !== "pre-vote") return;
  for (const write of effects.writes) {
    demand(
      write.kind !== "promised" || nodeOf(write.ballot) === track.id,
      "I36 a pre-vote changes nothing",
      () => `${name} writes a promise to ${input.from} because of its pre-vote`,
    );
  }
}

function checkWrites(track: MemberTrack, { effects, view }: Step): void {
  for (const write of effects.writes) {
    if (write.kind !== "entry" || write.entry.chosen) continue;
    const { ballot, slot } = write.entry;
    demand(
      ballot >= track.promised && ballot <= view.promised,
      "I6 nothing is accepted below the promise",
      () =>
        `${track.name} accepts ${formatBallot(ballot)} in slot ${slot}, although it has promised ${formatBallot(track.promised)}`,
    );
  }
}

/** Checks a message that may be sent before this step's writes are durable. */
function checkMessage(track: MemberTrack, { view }: Step, message: Message): void {
  switch (message.kind) {
    case "promise":
    case "accepted":
      // The protocol oracle compares a leader's own vote with its disk.
      demand(
        message.kind === "accepted" && nodeOf(message.ballot) === track.id,
        "I8 promises and votes are on disk before they are sent",
        () => `${track.name} sends ${message.kind} before its write`,
      );
      return;
    case "heartbeat-ack":
      demand(
        message.ballot >= track.promised,
        "I6 no leader is followed below the promise",
        () =>
          `${track.name} follows ${formatBallot(message.ballot)}, although it has promised ${formatBallot(track.promised)}`,
      );
      return;
    case "hand-over":
      track.handedOver = message.ballot;
      return;
    case "accept":
      demand(
        message.ballot !== track.handedOver,
        "a ballot that was handed over proposes nothing",
        () => `${track.name} proposes in slot ${message.slot} at ${formatBallot(message.ballot)}`,
      );
      demand(
        message.slot < message.chosen + IN_FLIGHT_SLOTS_MAX,
        "I40 at most 64 slots in flight",
        () => `${track.name} proposes in slot ${message.slot} with ${message.chosen} chosen`,
      );
      checkAnnounced(track, message, view.chosen);
      checkOrder(track, message);
      return;
    case "heartbeat":
      checkAnnounced(track, message, view.chosen);
      return;
    default:
      return;
  }
}

function checkAnnounced(
  track: MemberTrack,
  sent: Pick<AcceptMessage, "ballot" | "chosen">,
  learned: Slot,
): void {
  demand(
    nodeOf(sent.ballot) === track.id && sent.chosen <= learned,
    "I14 a leader announces only slots that it has learned",
    () =>
      `${track.name} announces slots below ${sent.chosen} as chosen, but has learned only up to ${learned}`,
  );
}

/** Checks that a leader skips no slot, because the slots above a gap could never be learned. */
function checkOrder(track: MemberTrack, { ballot, slot, chosen }: AcceptMessage): void {
  const end = ballot === track.proposed.ballot ? Math.max(track.proposed.end, chosen) : chosen;
  demand(
    slot <= end,
    "I9 no slot is left out",
    () => `${track.name} proposes slot ${slot} at ${formatBallot(ballot)}, and nothing yet in slot ${end}`,
  );
  track.proposed = { ballot, end: offsetSlot(slot, 1) > end ? offsetSlot(slot, 1) : (end as Slot) };
}
