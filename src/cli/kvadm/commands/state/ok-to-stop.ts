import { KvdError } from "../../../../core/base/errors.ts";
import { durationMs } from "../../../../core/base/text/duration.ts";
import { pause } from "../../../../system/io/system-timers.ts";
import { parseDuration } from "../../../../system/text/duration.ts";
import { checkStop } from "../../../../tools/monitor/health-poll.ts";
import { memberNamed } from "../../../../tools/monitor/poll.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";

const RETRY_MS = 500;

/** `kvadm ok-to-stop NODE...`: exits with code 0 or 1. */
export const okToStopCommand: Command = {
  usage: "ok-to-stop <nodes..>",
  describe: "check whether nodes can stop without an outage",
  details:
    "Tests the links between all members, and checks their disks and replication. Exits with code 0 if reads and writes " +
    "will continue without these nodes, and 1 if they will not or if that is unknown. It takes no lock, so run only one rolling restart at a time.",
  positionals: { nodes: { type: "string", describe: "the nodes that would be down at the same time" } },
  options: { wait: { type: "string", describe: "retry for up to this long until it is safe, such as 5m" } },
  examples: [
    ["$0 ok-to-stop n2 --wait 5m && systemctl restart kvd", "one step of a rolling restart"],
    ["$0 ok-to-stop n4 n5", "before taking a rack offline"],
  ],
  run: okToStop,
};

async function okToStop(run: Run): Promise<Result> {
  const nodes = [...new Set(run.args.texts("nodes"))];
  const endMs = performance.now() + waitMsOf(run);
  let risk = await riskOf(run, nodes);
  while (risk !== undefined && performance.now() < endMs) {
    await pause(RETRY_MS);
    risk = await riskOf(run, nodes);
  }
  const isOk = risk === undefined;
  return {
    kind: "ok_to_stop",
    json: { nodes, ok_to_stop: isOk, reason: risk ?? null },
    text: isOk ? `yes: reads and writes will continue without ${nodes.join(", ")}\n` : `no: ${risk}\n`,
    value: isOk ? "yes\n" : "no\n",
    status: isOk ? EXIT_CODES.done : EXIT_CODES.negative,
  };
}

function waitMsOf({ args }: Run): number {
  const text = args.optionalText("wait") ?? "0";
  return text === "0" || durationMs(text) === 0 ? 0 : parseDuration(text, "--wait");
}

function riskOf(run: Run, nodes: readonly string[]): Promise<string | undefined> {
  return withClient(run, async (client) => {
    try {
      const { members, risk } = await checkStop(client, nodes, timeoutOf(run));
      for (const name of nodes) memberNamed(members, name);
      return risk;
    } catch (error) {
      if (error instanceof KvdError && error.failure.retryable)
        return `the cluster's state is unknown: ${error.message}`;
      throw error;
    }
  });
}
