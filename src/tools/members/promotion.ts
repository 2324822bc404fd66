import type { Client } from "../../client/client.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import { ticks } from "../../system/io/system-timers.ts";
import { copyText } from "../monitor/copy-text.ts";
import { pollMembers } from "../monitor/poll.ts";
import { memberOfView } from "./change.ts";

const POLL_MS = 200;
/** The timeout of each poll, unless the caller has set a limit. */
const ASK_MS = 5_000;

/** Yields progress lines until the member is a voter. `limitMs` limits the wait but does not cancel the promotion. */
export async function* untilVoter(client: Client, name: string, limitMs?: number): AsyncIterable<string> {
  const startMs = performance.now();
  for await (const _ of ticks({ everyMs: POLL_MS, forMs: limitMs })) {
    const timeoutMs = Math.max(ASK_MS, startMs + (limitMs ?? 0) - performance.now());
    const view = await client.operator.members({ timeoutMs });
    if (memberOfView(view, name).role === "voter" && view.settled) return;
    yield await stateOf(client, name, timeoutMs);
  }
  throw lateError(name);
}

async function stateOf(client: Client, name: string, timeoutMs: number): Promise<string> {
  const polled = await pollMembers(client, timeoutMs);
  const { status: own, copy } = polled.find((one) => one.name === name) ?? {};
  if (copy !== undefined) return `${name} ${copyText(copy)}`;
  if (own === undefined) return `waiting for ${name}, which is not responding yet`;
  const newest = Math.max(...polled.map(({ status }) => status?.chosen ?? 0));
  return `${name} has applied ${own.applied} of ${newest} slots`;
}

function lateError(name: string): ProgramError {
  const message = `${name} is not a voter yet; it will be promoted when it has caught up: kvadm member ls`;
  return new ProgramError(message, { reason: "notApplied", code: "timeout" });
}
