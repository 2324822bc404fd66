import { rmSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { clusterCommand } from "../../../../../src/cli/kvadm/commands/setup/cluster.ts";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { Arguments, commandOf } from "../../../../../src/cli/shared/program/command.ts";
import { SharedClients } from "../../../../../src/cli/shared/session/shared-clients.ts";
import { earlierPlanIn } from "../../../../../src/cli/shared/settings/new-node.ts";
import type { Client } from "../../../../../src/client/client.ts";
import type { Address } from "../../../../../src/core/base/seams.ts";
import { certificatesIn } from "../../../../../src/system/io/certificates.ts";
import { withDirectory } from "../../../../framework/clusters/with-cluster.ts";
import { membershipOf } from "../../../../framework/fixtures/paxos.ts";
import { FakeTerminal } from "../../../../framework/processes/fake-terminal.ts";
import { runAt } from "../../../../framework/processes/run-at.ts";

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
    const client = {
      operator: { members: async () => ({ membership }), changeKeys },
      lease: async () => ({}),
      grantLease: async () => ({}),
      holdLease: async () => ({ isHeld: true, stop: () => undefined }),
      revokeLease: async () => ({}),
    };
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

t.test("--replaces keeps the --host names, or says which it drops", (t) =>
  withDirectory(async (dir) => {
    const create = async (out: string, ...options: string[]) => {
      const words = ["cluster", "new", "n1=127.0.0.1", "--out", join(dir, out), ...options];
      const result = await runAt({ endpoints: () => [] }, KVADM, words);
      const [certificate] = certificatesIn(earlierPlanIn(join(dir, out, "n1.node"))?.tls ?? "");
      return { ...result, hasName: certificate?.checkHost("kvd.internal") !== undefined };
    };
    const [kept, replaces] = [{ status: 0, hasName: true }, ["--replaces", join(dir, "prod")]];
    await create("prod", "--host", "kvd.internal");
    t.match(await create("first", ...replaces), kept);
    t.match(await create("first", ...replaces, "--if-missing"), kept);
    rmSync(join(dir, "first/n1.node"));
    t.match(await create("second", "--replaces", join(dir, "first")), kept, "without node files");
    rmSync(join(dir, "prod/founders.json"));
    t.match(await create("third", ...replaces), kept, "with only node files");
    t.match(await create("other", ...replaces, "--host", "other.internal"), {
      hasName: false,
      stderr: /--host omits kvd\.internal/,
    });
  }),
);
