import { readFileSync } from "node:fs";
import t from "tap";
import type { Client } from "../../src/client/open.ts";
import type { DevCluster } from "../../src/tools/dev/cluster.ts";
import { pollMembers } from "../../src/tools/monitor/poll.ts";
import { servingLeader } from "../framework/clusters/leader.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { until } from "../framework/until.ts";
import { Increments } from "./increments.ts";

const ENDING_MS_MAX = 120_000;
const LONG_TIMEOUT = { timeoutMs: 60_000 };

async function voters(client: Client): Promise<readonly string[]> {
  const view = await client.operator.members(LONG_TIMEOUT);
  const voting = view.membership.members.filter(({ role }) => role === "voter");
  return view.settled ? voting.map(({ name }) => name) : [];
}

async function grow(cluster: DevCluster, client: Client, name: string): Promise<void> {
  await cluster.join(name);
  await until(`${name} votes`, async () => (await voters(client)).includes(name));
}

function node(cluster: DevCluster, name: string) {
  const found = cluster.list().find(({ id }) => id === name);
  if (found === undefined) throw new Error(`there is no ${name}`);
  return found;
}

t.test(
  "a cluster grows from one node to five and shrinks to three under load, whichever node leads or is killed",
  { timeout: 600_000 },
  async (t) => {
    const cluster = await startCluster(t, { nodes: 1 });
    const client = await cluster.client();
    const load = new Increments(client);
    try {
      await grow(cluster, client, "n2");
      await grow(cluster, client, "n3");
      t.same(await voters(client), ["n1", "n2", "n3"]);
      const polled = await pollMembers(client, LONG_TIMEOUT.timeoutMs);
      t.strictSame(
        polled.map(({ name }) => name),
        ["n1", "n2", "n3"],
        "a poll has the members that came after its client",
      );

      // The leader dies while n4 is becoming a voter, and n5 joins meanwhile.
      await cluster.join("n4");
      const killed = await servingLeader(cluster);
      await cluster.kill(killed);
      await cluster.join("n5");
      cluster.start(killed);
      await until("five vote", async () => (await voters(client)).length === 5);

      t.match(await cluster.kvadm("member", "add", "n6", "127.0.0.1:1", "-f", "-"), { status: 0 });
      t.match(await cluster.kvadm("member", "promote", "n6"), { status: 8, stderr: /n6 has not caught up/ });
      t.match(await cluster.kvadm("member", "remove", "n6"), { status: 0 });

      const leader = await servingLeader(cluster);
      t.match(await cluster.kvadm("member", "remove", leader), { status: 0 });
      await until(`${leader} ends`, async () => node(cluster, leader).state === "stopped");
      t.match(readFileSync(node(cluster, leader).log, "utf8"), /removed.*kvadm member join/);

      // It is down when it is removed: it learns that when it comes back, and ends with a status of its own.
      const [absent = ""] = (await voters(client)).filter((name) => name !== "n1");
      await cluster.kill(absent);
      t.match(await cluster.kvadm("member", "remove", absent), { status: 0 });
      const { dir, endpoint } = node(cluster, absent);
      const start = [
        "start",
        "--data-dir",
        dir,
        "--listen",
        endpoint,
        "--security",
        "plain",
        "--http-listen",
        "off",
      ];
      const ended = await runProgram("kvd", start, { timeoutMs: ENDING_MS_MAX });
      t.match(ended, { status: 11, stderr: /was removed from the cluster/ });
      t.match(await runProgram("kvd", start, { timeoutMs: ENDING_MS_MAX }), {
        status: 7,
        stderr: /retired/,
      });

      t.equal((await voters(client)).length, 3);
      t.equal(await load.stop(), undefined, "each increment was made once, and in the order of time");
      t.ok(load.count > 0);
    } finally {
      await load.stop();
    }
  },
);

t.test(
  "a leader whose removal would cost the majority stays, and a dry run says so",
  { timeout: 300_000 },
  async (t) => {
    const cluster = await startCluster(t);
    const leader = await servingLeader(cluster);
    const other = cluster.list().find(({ id }) => id !== leader)?.id ?? "";
    await cluster.kill(other);
    const refused = { status: 8, stderr: /no majority of the resulting voters \(.*\) is reachable/ };
    await until(`${other} is missed`, async () => {
      const { status } = await cluster.kvadm("member", "remove", leader, "--dry-run");
      return status === refused.status;
    });
    t.match(await cluster.kvadm("member", "remove", leader), refused);
    t.equal(await servingLeader(cluster), leader);
  },
);
