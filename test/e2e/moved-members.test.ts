import t from "tap";
import { openClient } from "../../src/client/open.ts";
import { present } from "../../src/core/base/assert.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { readState, writeState } from "../../src/tools/dev/state-file.ts";
import { startCluster, TestCluster } from "../framework/clusters/test-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

t.test("members that all moved while they were down find each other again, with all data", async (t) => {
  const dir = tempDirectory(t);
  const before = await startCluster(t, { dir });
  t.match(await before.kvadm("member", "update", "n1", "127.0.0.1:1", "--dry-run"), {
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
  const after = new TestCluster(t, dir);
  for (const { id } of entries) after.start(id);
  const client = await after.client();
  const found = await client.get("a", { timeoutMs: 60_000 });
  t.equal(new TextDecoder().decode(found.record?.value), "1");
  await until("the log has the new addresses", async () => {
    const { membership } = await client.operator.members({ timeoutMs: 60_000 });
    return membership.members.every(({ address }, index) => address.port === ports[index]);
  });
});
