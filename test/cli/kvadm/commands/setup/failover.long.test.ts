import t from "tap";
import { causeOf, reachOf } from "../../../../../src/cli/kvadm/commands/setup/failover.ts";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { openClient } from "../../../../../src/client/open.ts";
import { present } from "../../../../../src/core/base/assert.ts";
import { slot } from "../../../../../src/core/base/ids.ts";
import type { Address } from "../../../../../src/core/base/seams.ts";
import type { NodeStatus } from "../../../../../src/core/wire/status-messages.ts";
import type { PolledMember } from "../../../../../src/tools/monitor/poll.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";
import { pathTo, polled } from "../../../../framework/fixtures/polled.ts";
import { runAt } from "../../../../framework/processes/run-at.ts";
import { until } from "../../../../framework/until.ts";

interface Seen {
  readonly answers: boolean;
  readonly up: boolean;
  /** Packets to n2 that were acknowledged, first and by the time of the second look, if there is one. */
  readonly acked?: readonly [number, number];
}

const NAMES: readonly string[] = ["n1", "n2", "n3"];

const cluster = await startCluster(t);
const { kvadm } = cluster;

/** The leader's name, and the others'. */
async function roles(): Promise<{ leader: string; others: readonly [string, string] }> {
  for (;;) {
    const leader = (await kvadm("leader", "-o", "value")).stdout.trim();
    const [first, second] = NAMES.filter((name) => name !== leader);
    if (leader !== "" && first !== undefined && second !== undefined)
      return { leader, others: [first, second] };
  }
}

function addressOf(name: string): Address {
  return present(cluster.addresses()[NAMES.indexOf(name)], "each node has an address");
}

t.test("nothing is forced while a leader answers, and a dry run shows the plan", async (t) => {
  const { leader, others } = await roles();
  const told = await kvadm("failover", "--to", others[0], "--dry-run");
  t.match(told, { status: 0, stdout: `${leader} would transfer leadership to ${others[0]}\n` });
  t.match(await kvadm("failover", "--dry-run"), {
    stdout: /would transfer leadership to the most up-to-date of n\d, n\d\n/,
  });
  t.match(await kvadm("failover", "--to", leader, "--dry-run"), {
    stdout: `${leader} would remain the leader\n`,
  });
  t.match(await kvadm("failover", "--to", ""), { status: 2, stderr: /--to requires a node name/ });
  const forced = await kvadm("failover", "--force");
  t.match(forced, {
    status: 1,
    stdout: "",
    stderr: /n\d is the leader and is responding, so there is nothing to force/,
  });
  t.equal((await roles()).leader, leader);
});

t.test("a node that is asked to stand wins, even against a healthy leader", async (t) => {
  const { others } = await roles();
  const client = await openClient({ endpoints: cluster.addresses() });
  t.teardown(() => client.close());
  // On a busy machine another election can overtake this one, and then the answer names that winner.
  const stand = () => client.operator.stand(addressOf(others[0]), { timeoutMs: 60_000 });
  const winners = [await stand()];
  while (winners.length < 5 && winners.at(-1) !== others[0]) winners.push(await stand());
  t.equal(winners.at(-1), others[0]);
  await client.put("after", "1", { timeoutMs: 60_000 });
});

t.test("a failover to a node that is down changes nothing", async (t) => {
  const { leader, others } = await roles();
  const [gone] = others;
  await cluster.kill(gone);
  const away = new RegExp(
    `^kvadm: ${gone} does not answer, and the leader ${leader} receives no messages from it`,
  );
  t.match(await kvadm("failover", "--to", gone, "--dry-run"), { status: 3, stdout: "", stderr: away });
  t.match(await kvadm("failover", "--to", gone), { status: 3, stdout: "", stderr: away });
  t.equal((await roles()).leader, leader);
  cluster.start(gone);
  await cluster.waitForAnswer(gone);
  await until("it may take over again", async () => {
    const back = await kvadm("failover", "--to", gone, "--dry-run");
    return back.stdout.startsWith(`${leader} would transfer leadership to ${gone}`);
  });
});

t.test("without a majority a forced node leads as soon as one is there, and not before", async (t) => {
  const { leader, others } = await roles();
  cluster.pause(leader);
  cluster.pause(others[1]);
  // This would outlast the test if it waited for the silent members.
  const told = await kvadm("failover", "--force", "--dry-run", "--timeout", "10m");
  t.match(told, {
    status: 0,
    stdout: new RegExp(`^${others[0]} would be asked to start an election.*no majority`),
  });
  t.match(await runAt(cluster, KVADM, ["failover"], "2s"), { stderr: /no majority: 1 of 3 voters answer/ });
  const mute = await kvadm("failover", "--force", "--to", leader, "--timeout", "5s");
  t.match(mute, { status: 3, stderr: new RegExp(`${leader} does not answer`) });
  const alone = await kvadm("failover", "--force", "--timeout", "2s");
  t.match(alone, { status: 3, stdout: "", stderr: /can win only if a majority returns/ });
  const client = await openClient({ endpoints: cluster.addresses() });
  t.teardown(() => client.close());
  const stood = client.operator.stand(addressOf(others[0]), { timeoutMs: 60_000 });
  cluster.resume(others[1]);
  t.ok(others.includes(await stood));
  cluster.resume(leader);
});

/** n1 leads, and has a link to n2 or not; n2 answers or not. */
function reach({ answers, up, acked }: Seen) {
  const linkAt = (count: number) => [{ ...pathTo("n2", { acked: count }), up }];
  const [leader, other] = polled([{ status: { peers: linkAt(acked?.[0] ?? 0) } }, {}]);
  const { status: _, ...silent } = present(other, "there are two");
  const second: PolledMember = answers ? present(other, "there are two") : { ...silent, status: undefined };
  const { status, ...said } = present(leader, "there are two");
  const later: NodeStatus | undefined = acked && { ...status, peers: linkAt(acked[1]) };
  return reachOf([{ ...said, status }, second], { ...said, status }, "n2", later);
}

t.test("a node that neither answers nor has a link to the leader cannot take over", async (t) => {
  t.match(reach({ answers: false, up: false }), {
    kind: "away",
    why: "n2 does not answer, and the leader n1 receives no messages from it",
  });
});

t.test("a link without acknowledgements counts as down", async (t) => {
  t.match(reach({ answers: false, up: true, acked: [7, 7] }), { kind: "away" });
  t.match(reach({ answers: false, up: true, acked: [7, 9] }), { kind: "doubtful" });
  t.match(reach({ answers: false, up: true, acked: [70, 9] }), { kind: "doubtful" }, "a new link");
});

t.test("a node that only one side reaches may be coming up, and may be tried", async (t) => {
  t.match(reach({ answers: true, up: false }), {
    kind: "doubtful",
    why: "n2 answers, but the leader n1 receives no messages from it",
  });
  t.match(reach({ answers: false, up: true }), { kind: "doubtful", why: "n2 does not answer" });
});

t.test("a transfer that timed out names its cause", async (t) => {
  const common = { chosen: slot(9000), voters: NAMES, alarms: [], ballot: "1.1" };
  const members = polled([
    { status: { ...common, role: "leader", serving: true, peers: [pathTo("n2"), pathTo("n3")] } },
    { status: { ...common, chosen: slot(1000) } },
    { status: common },
  ]);
  t.match(causeOf(members, "n2"), /^n2 is still catching up, 8000 log entries behind; n1 is the leader/);
  t.match(causeOf(members, ""), /^n2 is still .*; n3 did not catch up or respond in time; n1 is/);
  t.equal(causeOf(members, "n1"), undefined, "the transfer has succeeded meanwhile");
});

t.test("a node that both sides reach is not reported", async (t) => {
  t.same(reach({ answers: true, up: true }), { kind: "reached" });
});
