import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { KVD } from "../../../../../src/cli/kvd.ts";
import type { Program } from "../../../../../src/cli/shared/program/program.ts";
import { Client } from "../../../../../src/client/client.ts";
import { failure, KvdError } from "../../../../../src/core/base/errors.ts";
import { parseNodeFile } from "../../../../../src/node/settings/node-file.ts";
import { SystemCrypto } from "../../../../../src/system/io/system-crypto.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";
import { runAt } from "../../../../framework/processes/run-at.ts";
import { tempDirectory } from "../../../../framework/scope.ts";

const dir = tempDirectory(t);
const startArguments = ["--election-timeout", "2500ms"];
const cluster = await startCluster(t, { nodes: 1, startArguments });
const FILE = join(dir, "n2.join");
const THERE = "127.0.0.1:1";

const run = (program: Program, ...argv: string[]) => runAt(cluster, program, argv, "20s");

const member = (...argv: string[]) => run(KVADM, "member", ...argv);

t.test("members are listed with id, address and role", async (t) => {
  t.match(await member("ls"), {
    status: 0,
    stdout: /^NODE +ID +ADDR +ROLE +STATE +LAG\nn1 +1 +\S+ +voter +leads +\d\n$/,
  });
  t.match(JSON.parse((await member("ls", "-o", "json")).stdout), {
    kind: "members",
    epoch: 2,
    settled: true,
    next_id: 2,
    members: [{ node: "n1", id: 1, endpoint: cluster.endpoints()[0], role: "voter", leads: true }],
  });
});

t.test("a dry run says what would be, and nothing is changed", async (t) => {
  const told = await member("add", "n2", THERE, "--dry-run", "-f", FILE);
  t.match(told, {
    status: 0,
    stdout: /^n2 would be a non-voting member; the voters would be n1, and a majority is 1/,
  });
  t.equal(existsSync(FILE), false);
  t.match(await member("remove", "n1", "--dry-run"), { status: 8, stderr: /n1 is the only voter/ });
  t.match(JSON.parse((await member("ls", "-o", "json")).stdout), { epoch: 2 });
});

t.test("adding a member writes the file from which its directory is made", async (t) => {
  t.match(await member("add", "n2", THERE, "--learner", "-f", FILE), {
    status: 0,
    stdout: /^n2 is a non-voting member, until kvadm member promote\nnext, on its machine: kvd init --join /,
  });
  const plan = parseNodeFile(readFileSync(FILE, "utf8"), new SystemCrypto());
  t.match(plan, { node: 2, genesis: { epoch: 1 }, joined: { epoch: 3, members: [{}, { role: "learner" }] } });
  t.match(await member("add", "n2", THERE, "-f", "-"), { status: 0, stdout: readFileSync(FILE, "utf8") });
  const waited = await member("add", "n2", THERE, "-f", FILE, "--wait", "--timeout", "1s");
  t.match(waited, { status: 3, stderr: /n2 is not a voter yet|within 1000 ms/ });
  const made = await run(KVD, "init", "--join", FILE, "--data-dir", join(dir, "n2"));
  t.match(made, { status: 0, stdout: /node n2 of cluster / });
  t.match(await run(KVD, "init", "--join", FILE, "--data-dir", join(dir, "n2")), { status: 8 });
  t.match(await run(KVD, "init", "--join", FILE, "--single", "--data-dir", dir), { status: 2 });
  t.match(await run(KVD, "init", "--join", join(dir, "none"), "--data-dir", dir), {
    status: 9,
    stderr: /kvadm member add/,
  });
});

t.test("--out names the file too, and the new member inherits what was set on the others", async (t) => {
  t.match(await member("add", "n2", THERE, "--out", "-"), { status: 0, stdout: readFileSync(FILE, "utf8") });
  t.match(await member("add", "n2", THERE, "--out", "-", "-f", FILE), {
    status: 2,
    stderr: /specify only one/,
  });
  const inherited = readFileSync(join(dir, "n2", "inherited.yaml"), "utf8");
  t.match(inherited, /^#.*\nelection_timeout: 2.5s\n$/);
});

t.test("an impossible change is refused with its reason", async (t) => {
  const refusals: readonly (readonly [readonly string[], number, RegExp])[] = [
    [["add", "n2", "127.0.0.1:2"], 2, /a member named n2 already exists/],
    [["add", "n3", THERE], 2, /is already the address of n2/],
    [["add", "3", "127.0.0.1:2"], 2, /not a valid node name/],
    [["add", "n3", "127.0.0.1:x"], 2, /is not HOST:PORT/],
    [["add", "n3", "127.0.0.1:2", "--learner", "--wait"], 2, /--learner/],
    [["add", "n3", "192.0.2.3", "--dry-run"], 2, /cannot reach n1 .* kvadm cluster secure --address/],
    [["update", "n2", "[::1]:1", "--dry-run"], 2, /cannot reach each other/],
    [["update", "n1", "192.0.2.1", "--dry-run"], 2, /only on loopback.* kvadm cluster secure --address/],
    [["add", "n3", "::1"], 2, /brackets/],
    [["rotate-key", "n9"], 2, /no member is named 'n9'; the members are n1, n2/],
    [["promote", "n9"], 2, /'n9'; the members are n1, n2/],
    [["promote", "n2"], 8, /n2 has not caught up|no majority of the resulting voters \(.*\) is reachable/],
    [["remove", "n9"], 2, /'n9'/],
    [["replace", "n1", "n1"], 2, /must not be named/],
    [["replace", "n9", "n8", "127.0.0.1:3"], 2, /nothing to replace/],
  ];
  for (const [argv, status, stderr] of refusals)
    t.match(await member(...argv), { status, stderr }, argv.join(" "));
  t.match(await member("replace", "n1", "n2"), { status: 1, stdout: /n2 is not a voter yet; once it is/ });
  t.match(JSON.parse((await member("replace", "n1", "n2", "-o", "json")).stdout), {
    kind: "replacement_pending",
    old: "n1",
    new: "n2",
  });
  const elsewhere = await member("replace", "n1", "n2", "127.0.0.1:3");
  t.match(elsewhere, {
    status: 2,
    stdout: "",
    stderr: /n2 is already a member at .*, not at 127.0.0.1:3/,
  });
  t.match(await member("replace", "n1", "n2", THERE), { status: 1, stdout: /n2 is not a voter yet/ });
});

t.test("a learner that never came is let go, and its id with it", async (t) => {
  t.match(await member("remove", "n2"), {
    status: 0,
    stdout: /^n2 is no longer a member; the voters are n1, and a majority is 1/,
  });
  const { next_id, epoch, members } = JSON.parse((await member("ls", "-o", "json")).stdout);
  t.same([next_id, epoch, members.length], [3, 4, 1]);
  t.match(await member("add", "n2", THERE, "-f", FILE, "-o", "json"), { status: 0, stdout: /"id":3/ });
  t.match(await member("add", "n2", THERE, "-f", join(dir, "no", "where")), {
    status: 9,
    stderr: /n2 is a member, but .* cannot be written/,
  });
});

t.test("a hand-over by the only member fails at once", async (t) => {
  t.match(await member("remove", "n2"), { status: 0 });
  t.match(await run(KVADM, "failover"), { status: 1, stderr: /n1 is the only member/ });
});

const secure = (address: string, ...more: readonly string[]) =>
  run(KVADM, "cluster", "secure", "--address", address, "--out", join(dir, "keys"), ...more);

t.test("a cluster of several members gets no new address with its keys", async (t) => {
  await member("add", "n2", THERE, "-f", FILE);
  t.match(await secure(THERE), { status: 2, stderr: /is for a single node, and this cluster has 2 members/ });
  t.notOk(existsSync(join(dir, "keys")));
});

t.test("a removal stands if the backup's key cannot be revoked, and says how to do that", async (t) => {
  t.capture(Client.prototype, "principals", () =>
    Promise.reject(new KvdError(failure("timeout", "not_applied", "no answer"))),
  );
  t.match(await member("remove", "n2"), {
    status: 0,
    stdout: /^n2 is no longer a member/,
    stderr: /backup key of n2 is valid until .*: kvadm key revoke kvd-backup-\w+\n/,
  });
  t.match(JSON.parse((await member("ls", "-o", "json")).stdout), { members: [{ node: "n1" }] });
});

t.test("a single node gets no address that other machines cannot reach", async (t) => {
  for (const address of [THERE, "localhost:1", "[::1]:1", "0.0.0.0:1"])
    t.match(await secure(address), { status: 2, stderr: /other machines cannot reach/ }, address);
  t.match(await secure("198.51.100.1"), { status: 2, stderr: /does not have the address.*--force/ });
  t.notOk(existsSync(join(dir, "keys")));
  t.match(await secure("198.51.100.1", "--force"), { status: 0 });
});
