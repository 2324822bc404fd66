import t from "tap";
import { upgradeCommand } from "../../../../../src/cli/kvadm/commands/setup/upgrade.ts";
import { Arguments, commandOf } from "../../../../../src/cli/shared/program/command.ts";
import { SharedClients } from "../../../../../src/cli/shared/session/shared-clients.ts";
import type { Client } from "../../../../../src/client/client.ts";
import { CLUSTER_FLOOR } from "../../../../../src/core/base/cluster-version.ts";
import { failure, KvdError } from "../../../../../src/core/base/errors.ts";
import { VERSION } from "../../../../../src/core/base/version.ts";
import { polled } from "../../../../framework/fixtures/polled.ts";
import { FakeTerminal } from "../../../../framework/processes/fake-terminal.ts";

/** The only node runs `later` once the question is asked, and does not answer a request to finish. */
async function finish(typed: string, later: string) {
  const terminal = new FakeTerminal();
  terminal.typed = typed;
  const client = {
    members: [{ name: "n1", host: "127.0.0.1", port: 7400 }],
    contacts: [],
    ping: async () => ({}),
    async status() {
      const version = terminal.stderr.includes("[y/N]") ? later : VERSION;
      return polled([{ status: { version, clusterVersion: CLUSTER_FLOOR, voters: ["n1"] } }])[0]?.status;
    },
    operator: {
      finishUpgrade: () => Promise.reject(new KvdError(failure("timeout", "unknown", "no answer"))),
    },
  };
  const clients = Object.assign(new SharedClients(), { open: async () => client as unknown as Client });
  const session = { clients, interrupt: new AbortController().signal };
  const run = { args: new Arguments({}), terminal, argv: [], session };
  return commandOf(upgradeCommand.commands ?? [], "finish")?.run?.(run);
}

t.test(
  "an upgrade is not finished if the operator declines, or a node goes back during the question",
  async (t) => {
    await t.rejects(finish("n", VERSION), { code: "not_confirmed" });
    await t.rejects(finish("y", "0.5.0"), {
      reason: "unsafe",
      message: /nothing was changed: install .* on n1/,
    });
  },
);

t.test("a finish without an answer warns that no node may go back", async (t) => {
  await t.rejects(finish("y", VERSION), {
    reason: "unknown",
    message: /no answer; do not downgrade any node/,
  });
});
