import { closeSync, openSync, readFileSync, renameSync, writeSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { Operator } from "../../../../../src/client/operator.ts";
import { present } from "../../../../../src/core/base/assert.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";
import { runAt } from "../../../../framework/processes/run-at.ts";
import { until } from "../../../../framework/until.ts";

const cluster = await startCluster(t);
const client = await cluster.client({ timeoutMs: 60_000 });
const { kvadm } = cluster;

t.test("equal states are confirmed while the cluster takes writes", async (t) => {
  let isOver = false;
  const writing = (async () => {
    for (let at = 0; !isOver; at++) await client.put(`key-${at % 7}`, `${at}`);
  })();
  const { status, stdout } = await kvadm("check", "-o", "json");
  isOver = true;
  await writing;
  t.equal(status, 0, stdout);
  const told = JSON.parse(stdout);
  t.match(told, { kind: "check", equal: true, differs: false });
  t.same(
    told.members.map(({ node, verdict }: { node: string; verdict: string }) => [node, verdict]),
    [
      ["n1", "equal"],
      ["n2", "equal"],
      ["n3", "equal"],
    ],
  );
  t.equal(
    new Set(
      told.members.map(
        ({ slot, hash, keys }: Readonly<Record<string, unknown>>) => `${slot} ${hash} ${keys}`,
      ),
    ).size,
    1,
  );
});

t.test("a member that has not verified everything leaves the question open", async (t) => {
  const { scrub, stateHash } = Operator.prototype;
  t.teardown(() => void Object.assign(Operator.prototype, { scrub, stateHash }));
  for (const [flag, stderr] of [
    ["isScrubbing", /n1 is still verifying.*\n.*n2 has not verified/],
    ["isUnverified", /n1 could not verify/],
  ] as const) {
    Operator.prototype.scrub = async function (...given) {
      return { ...(await scrub.apply(this, given)), [flag]: true };
    };
    Operator.prototype.stateHash = async function (...given) {
      return { ...(await stateHash.apply(this, given)), [flag]: true };
    };
    t.match(await kvadm("check", "--timeout", "2s"), { status: 7, stderr });
  }
});

t.test("members that end while they verify do so one after another", async (t) => {
  const { scrub } = Operator.prototype;
  t.teardown(() => void Object.assign(Operator.prototype, { scrub }));
  const restarted: number[] = [];
  Operator.prototype.scrub = async ({ port }) => {
    const { id = "" } = cluster.list().find(({ endpoint }) => endpoint.endsWith(`:${port}`)) ?? {};
    const statuses = await Promise.all(cluster.addresses().map((address) => client.status(address)));
    restarted.push(statuses.filter(({ startCount }) => startCount > 1).length);
    await cluster.kill(id);
    cluster.start(id);
    throw new Error("no answer");
  };
  t.match(await kvadm("check"), { status: 7 });
  t.strictSame(restarted, [0, 1, 2]);
  Operator.prototype.scrub = scrub;
  await until("all are checked", async () => (await runAt(cluster, KVADM, ["check"])).status === 0);
});

t.test("members that are not safe to verify leave the question open, even if all hashes agree", async (t) => {
  const journal = join(cluster.list()[0]?.dir ?? "", "log/journal");
  renameSync(journal, `${journal}.moved`);
  const result = await kvadm("check", "-o", "json");
  renameSync(`${journal}.moved`, journal);
  t.match(result, {
    status: 7,
    stdout: /"equal":false,"differs":false/,
    stderr: /n1 was not verified.*\n.*n2 was not verified.*n1 has lost files/,
  });
});

t.test("a member that does not answer leaves the question open", async (t) => {
  t.match(await kvadm("ok-to-stop", "n3", "--wait", "1m"), { status: 0, stdout: /^yes: / });
  await cluster.kill("n3");
  await cluster.waitForLeader();
  t.match(await kvadm("ok-to-stop", "n2"), { status: 1, stdout: /^no: / });
  const scrubs = t.capture(Operator.prototype, "scrub", Operator.prototype.scrub);
  const { status, stdout, stderr } = await kvadm("check");
  t.equal(status, 7);
  t.match(stderr, /n2 was not verified.*n3 does not answer/);
  t.equal(scrubs().length, 0, "no member that the quorum needs risks an exit");
  t.match(stdout, /^NODE +SLOT +HASH +KEYS +VERDICT\nn1 +\d+ +[0-9a-f]{14} +\d+ +equal\n/);
  t.match(stdout, /\nn3 +- +- +- +no answer\n$/);
});

t.test("a flipped bit in a row that nobody reads is found", async (t) => {
  const { dir: data = "", log = "" } = cluster.list()[1] ?? {};
  const file = join(data, "state-1", "data.mdb");
  const n2 = present(cluster.addresses()[1], "the cluster has three nodes");
  await client.put("resting/key", "1");
  // With n3 down, n2 has accepted the write, so its log ends after it.
  const { end } = await client.status(n2);
  // A commit reads its new rows back before it counts as durable, and would find the damage first.
  await until("the key is durable", async () => (await client.status(n2)).stateDurable >= end);
  // Only the name changes, and it stays in order.
  const [bytes, descriptor] = [readFileSync(file), openSync(file, "r+")];
  for (let at = bytes.indexOf("resting/key"); at >= 0; at = bytes.indexOf("resting/key", at + 1))
    writeSync(descriptor, "resting/kex", at);
  closeSync(descriptor);
  await until("n2 is reported", async () =>
    /\nn2 .* no answer\n/.test((await runAt(cluster, KVADM, ["check", "--force"])).stdout),
  );
  t.match(readFileSync(log, "utf8"), /a record failed verification: it will be rebuilt/);
});
