import t from "tap";
import { openClient } from "../../../../../src/client/open.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";

const cluster = await startCluster(t, { nodes: 1 });
const { kvadm } = cluster;

t.test("a setting holds until it is set again, after a restart, too", async (t) => {
  t.match(await kvadm("config", "show"), {
    status: 0,
    stdout: /^SETTING +VALUE\nlease +off\naudit +10000\nleaders +any\nspeed-moves +on\n$/,
  });
  t.match(await kvadm("config", "set", "leaders", "n1"), { status: 0, stdout: /leaders +n1/ });
  t.match(await kvadm("config", "set", "speed-moves", "off"), { status: 0, stdout: /speed-moves +off/ });
  t.match(await kvadm("audit"), { stdout: /set leaders to n1\n.* set speed-moves to off\n$/ });
  t.match(await kvadm("config", "set", "lease", "250ms"), { status: 0, stdout: /lease +250ms/ });
  const client = await openClient({ endpoints: cluster.addresses() });
  t.teardown(() => client.close());
  await client.put("k", "1", { timeoutMs: 60_000 });
  t.match(await client.get("k", { timeoutMs: 60_000 }), {
    record: { modRevision: 1 },
    level: "linearizable",
  });
  t.match(await kvadm("config", "set", "audit", "200"), { status: 0, stdout: /audit +200/ });
  await cluster.restart("n1");
  await cluster.waitForLeader();
  t.match(await kvadm("config", "show", "-o", "json"), {
    stdout: /"kind":"config".*"lease_ms":250,"audit":200,"leaders":\["n1"\],"speed_moves":false/,
  });
  t.match(await kvadm("audit"), { stdout: /set lease to 250ms\n.* set audit to 200 entries\n$/ });
  t.match(await kvadm("config", "set", "lease", "off", "-o", "value"), { status: 0, stdout: "off\n" });
  t.match(await kvadm("config", "show", "-o", "value"), { stdout: "off\n" });
});

t.test("an invalid setting is refused with the valid ones", async (t) => {
  for (const value of ["301ms", "1s", "100ms", "on", "0"])
    t.match(await kvadm("config", "set", "lease", value), {
      status: 2,
      stderr: /must be off or 150ms to 300ms/,
    });
  t.match(await kvadm("config", "set", "audit", "5"), { status: 2, stderr: /from 100 to 50000/ });
  t.match(await kvadm("config", "set", "leaders", "n1,n9"), {
    status: 2,
    stderr: /no member is named 'n9'; the members are n1/,
  });
  t.match(await kvadm("config", "set", "speed-moves", "fast"), { status: 2, stderr: /must be on or off/ });
  t.match(await kvadm("config", "set", "leese", "off"), { status: 2 });
  t.match(await kvadm("config", "set", "lease"), { status: 2 });
});
