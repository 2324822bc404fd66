import type { Client } from "../../../client/client.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import type { MembersView } from "../../../core/wire/member-messages.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { copyText } from "../../../tools/monitor/copy-text.ts";
import { pollMembers } from "../../../tools/monitor/poll.ts";
import type { Run } from "../../shared/program/command.ts";
import { namedTimeoutOf } from "../../shared/session/session.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";

const POLL_MS = 200;
/** The timeout of each poll. */
const ASK_MS = 5_000;

/** Throws a ProgramError if the member has been removed. */
export function memberOfView({ membership }: MembersView, name: string): Member {
  const member = membership.members.find((one) => one.name === name);
  if (member !== undefined) return member;
  throw new ProgramError(`${name} is no longer a member`, {
    reason: "negative",
    code: "no_member",
  });
}

/** Waits until the member votes. `--timeout` ends only the wait: the member is still promoted. */
export async function awaitVote(run: Run, client: Client, name: string): Promise<void> {
  const limitMs = namedTimeoutOf(run);
  const startMs = performance.now();
  const progress = new ProgressLine(run.terminal, () => performance.now());
  try {
    for (;;) {
      const view = await client.operator.members({ timeoutMs: ASK_MS });
      if (memberOfView(view, name).role === "voter" && view.settled) return;
      progress.show(undefined, await stateOf(client, name));
      if (limitMs !== undefined && performance.now() - startMs >= limitMs) throw lateError(name);
      await pause(POLL_MS);
    }
  } finally {
    progress.clear();
  }
}

async function stateOf(client: Client, name: string): Promise<string> {
  const polled = await pollMembers(client, ASK_MS);
  const { status: own, copy } = polled.find((one) => one.name === name) ?? {};
  if (copy !== undefined) return `${name} ${copyText(copy)}`;
  if (own === undefined) return `waiting for ${name}, which does not answer yet`;
  const newest = Math.max(...polled.map(({ status }) => status?.chosen ?? 0));
  return `${name} has applied ${own.applied} of ${newest} slots`;
}

function lateError(name: string): ProgramError {
  const message = `${name} has no vote yet; it gets one when it has caught up: kvadm member ls`;
  return new ProgramError(message, { reason: "notApplied", code: "timeout" });
}
