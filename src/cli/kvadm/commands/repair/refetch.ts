import { ProgramError } from "../../../../core/base/program-error.ts";
import { ticks } from "../../../../system/io/system-timers.ts";
import { disagreements } from "../../../../tools/monitor/findings.ts";
import { memberNamed } from "../../../../tools/monitor/poll.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeLimitOf, timeoutOf, withClient } from "../../../shared/session/session.ts";
import { askNamedGroup, GROUP_OPTION } from "../../shards/group-option.ts";

/** The default time allowed for creating, sending and installing a snapshot. */
const TIMEOUT_MS = 10 * 60_000;
const POLL_MS = 200;

/** `kvadm refetch NODE`: repairs a member that was quarantined because its state diverged. */
export const refetchCommand: Command = {
  usage: "refetch <node>",
  describe: "resynchronize a quarantined node from its peers",
  positionals: { node: { type: "string", describe: "the node's name" } },
  options: GROUP_OPTION,
  examples: [["$0 refetch n3", "first save a copy of its data directory for investigation"]],
  run: refetch,
};

async function refetch(run: Run): Promise<Result> {
  const name = run.args.text("node");
  const timeoutMs = timeoutOf(run);
  const endMs = performance.now() + (timeLimitOf(run) ?? TIMEOUT_MS);
  const isDone = await withClient(run, async (client) => {
    const { operator, members } = await askNamedGroup(run, client, () => false);
    const { address } = memberNamed(members, name);
    const [found] = disagreements(members);
    if (found !== undefined) {
      const message = `${found.evidence}; a refetch could erase the only copy of a write, so ${found.remedy}`;
      throw new ProgramError(message, { reason: "unsafe", code: "diverged" });
    }
    await operator.refetch(address, { timeoutMs });
    // The node cannot apply entries until its state is installed.
    for await (const _ of ticks({ everyMs: POLL_MS, forMs: endMs - performance.now() }))
      if ((await operator.status(address, { timeoutMs })).applied > 1) return true;
    return false;
  });
  return {
    kind: "refetch",
    json: { node: name, done: isDone },
    text: isDone
      ? `${name} is in sync with its peers\n`
      : `${name} is still fetching the state; see kvadm status\n`,
    status: isDone ? EXIT_CODES.done : EXIT_CODES.unhealthy,
  };
}
