import t from "tap";
import { clusterCommand } from "../../../../../src/cli/kvadm/commands/setup/cluster.ts";
import { Arguments, commandOf } from "../../../../../src/cli/shared/program/command.ts";
import { SharedClients } from "../../../../../src/cli/shared/session/shared-clients.ts";
import type { Client } from "../../../../../src/client/client.ts";
import type { Address } from "../../../../../src/core/base/seams.ts";
import { membershipOf } from "../../../../framework/fixtures/paxos.ts";
import { FakeTerminal } from "../../../../framework/processes/fake-terminal.ts";

const STEPS = ["add-cluster-key", "use-cluster-key", "keep-cluster-key"];

t.test("a rotation of the cluster key takes no further step once a member has missed one", async (t) => {
  const membership = membershipOf(3);
  const rotate = commandOf(clusterCommand.commands ?? [], "rotate-key");
  for (const [index, missed] of STEPS.entries()) {
    const asked = new Set<string>();
    const changeKeys = async (address: Address, { kind }: { kind: string }) => {
      asked.add(kind);
      if (kind === missed && address === membership.members[2]?.address) throw new Error("no answer");
    };
    const client = { operator: { members: async () => ({ membership }), changeKeys } };
    const clients = Object.assign(new SharedClients(), { open: async () => client as unknown as Client });
    const session = { clients, interrupt: new AbortController().signal };
    const run = { args: new Arguments({}), terminal: new FakeTerminal(), argv: [], session };
    await t.rejects(async () => rotate?.run?.(run), {
      reason: "negative",
      message: /old cluster key is still accepted: n3: no answer\. Repeat/,
    });
    t.strictSame([...asked], STEPS.slice(0, index + 1));
  }
});
