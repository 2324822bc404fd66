import type { Command, Run } from "../../shared/program/command.ts";
import type { Result } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";

/** `kvcli ping`: checks that a node is alive. Needs no quorum. */
export const pingCommand: Command = {
  usage: "ping",
  describe: "check that a node is alive and measure the round trip",
  examples: [["$0 ping -E 127.0.0.1:7400", "one node"]],
  run: ping,
};

async function ping(run: Run): Promise<Result> {
  const reply = await withClient(run, async (client) => {
    await client.ping();
    return client.ping();
  });
  const ms = Number(reply.elapsedMs.toFixed(3));
  return {
    kind: "pong",
    json: { node: reply.servedBy, rtt_ms: ms },
    text: `${reply.servedBy}  ${ms} ms\n`,
    value: `${ms}\n`,
  };
}
