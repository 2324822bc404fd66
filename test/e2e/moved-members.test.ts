import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { openClient } from "../../src/client/open.ts";
import { present } from "../../src/core/base/assert.ts";
import { DevCluster } from "../../src/tools/dev/cluster.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { readState, writeState } from "../../src/tools/dev/state-file.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { runAt } from "../framework/processes/run-at.ts";
import { until } from "../framework/until.ts";

t.test("members that all moved while they were down find each other again, with all data", async (t) => {
  await withDirectory(async (directory) => {
    const dir = join(directory, "nodes");
    const before = await DevCluster.up({ dir });
    t.match(await runAt(before, KVADM, ["member", "update", "n1", "127.0.0.1:1", "--dry-run"], "60s"), {
      status: 0,
      stdout: /n1 would be expected at its new address/,
    });
    const writer = await openClient({ endpoints: before.addresses() });
    await writer.put("a", "1", { timeoutMs: 60_000 });
    writer.close();
    await before.down();

    const ports = await freePorts(3);
    const entries = present(readState(dir), "the cluster has a file").map((entry, index) => {
      return { ...entry, endpoint: `127.0.0.1:${ports[index]}`, process: undefined };
    });
    const moves = entries.map(({ id, endpoint }) => `${id}=${endpoint}`);
    for (const entry of entries) {
      const told = await runProgram("kvd", ["move", ...moves, "--data-dir", entry.dir]);
      t.match(told, { status: 0, stdout: `n1 is at ${entries[0]?.endpoint}` });
    }
    writeState(dir, entries);
    const after = DevCluster.open({ dir });
    for (const { id } of entries) after.start(id);
    const client = await openClient({ endpoints: after.addresses() });
    try {
      const found = await client.get("a", { timeoutMs: 60_000 });
      t.equal(new TextDecoder().decode(found.record?.value), "1");
      await until("the log has the new addresses", async () => {
        const { membership } = await client.operator.members({ timeoutMs: 60_000 });
        return membership.members.every(({ address }, index) => address.port === ports[index]);
      });
    } finally {
      client.close();
      await after.down();
    }
  });
});
