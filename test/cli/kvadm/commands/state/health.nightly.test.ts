import { readdirSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { diskFindings, measureDisk } from "../../../../../src/cli/kvadm/commands/state/health.ts";
import type { Finding } from "../../../../../src/tools/monitor/findings.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../../../../framework/scope.ts";

const directory = tempDirectory(t);

t.test("a disk is measured by syncs of a file that is gone afterwards", async (t) => {
  let nowMs = 0;
  const times = measureDisk(directory, () => {
    nowMs += 2;
    return nowMs;
  });
  t.same(times, new Array(50).fill(2));
  t.same(readdirSync(directory), []);
  t.throws(() => measureDisk(join(directory, "missing"), () => 0), {
    reason: "local",
    message: /disk of .*missing: ENOENT/,
  });
});

t.test("only a slow disk is reported", async (t) => {
  const times = (slowMs: number) => [...new Array(40).fill(1), ...new Array(10).fill(slowMs)];
  t.same(diskFindings("/d", times(20)), []);
  t.match(diskFindings("/d", times(40)), [{ severity: "advice" }]);
  t.match(diskFindings("/d", times(80)), [
    { severity: "warning", evidence: "/d: 50 syncs took 1.0 ms at p50 and 80.0 ms at p99" },
  ]);
});

const dir = tempDirectory(t);
const cluster = await startCluster(t, { hasHttp: true });
const { kvadm } = cluster;

/** Until the leader has links to all: right after the start one may still be missing. */
async function whenWell(): Promise<void> {
  while ((await kvadm("is-healthy")).status !== 0) await new Promise((resolve) => setTimeout(resolve, 100));
}

t.test("a cluster that is well says so in every form", async (t) => {
  await whenWell();
  t.match(await kvadm("health"), {
    status: 0,
    stdout: /^SUBJECT +HEALTH +DETAIL\ncluster +ok\nn1 +ok\nn2 +ok\nn3 +ok\n$/,
    stderr: "",
  });
  t.match(JSON.parse((await kvadm("health", "-o", "json")).stdout), {
    healthy: true,
    serves: true,
    findings: [],
  });
  t.match(await kvadm("is-ready"), { status: 0, stdout: "yes\n" });
  t.match(await kvadm("is-ready", "n3"), { status: 0, stdout: "yes\n" });
  t.match(await kvadm("is-healthy", "n2", "-q"), { status: 0, stdout: "" });
});

/** How busy this machine and its disk are is no fault of the cluster's. */
const ofTheMachine = ({ evidence }: { readonly evidence: string }): boolean =>
  /storage engine|recent commits|syncs|stalled|socket's|round trip|are free|packets were lost/.test(evidence);

/** How many packets each node knows to have reached each other. */
async function arrivals(): Promise<readonly number[]> {
  const { nodes } = JSON.parse((await kvadm("status", "-o", "json")).stdout);
  return nodes.flatMap(({ peers }: { readonly peers: readonly { readonly acked: number }[] }) =>
    peers.map(({ acked }) => acked),
  );
}

t.test(
  "the doctor looks at the members, the paths between all of them, and on demand at a disk",
  async (t) => {
    const { status, stdout } = await kvadm("doctor", "-o", "json", "--data-dir", dir);
    const { findings } = JSON.parse(stdout);
    t.same(
      findings.filter((finding: Finding) => !ofTheMachine(finding)).map(({ evidence }: Finding) => evidence),
      [
        "kvadm backup run has never backed up this cluster",
        "it is unencrypted, and open to every account on its machine",
      ],
    );
    t.equal(status, findings.every(({ severity }: Finding) => severity === "advice") ? 0 : 7);
    // A link that is replaced counts afresh, as when two nodes have dialled each other at once.
    for (let again = 0; again < 10 && Math.min(...(await arrivals())) < 16; again++) await kvadm("doctor");
    const arrived = await arrivals();
    t.equal(arrived.length, 6);
    for (const count of arrived) t.ok(count >= 16, `${count} packets arrived`);
    t.match(await kvadm("doctor", "--data-dir", join(dir, "missing")), { status: 9, stderr: /ENOENT/ });
  },
);

t.test("a member that is down is named, and the others stay ready", async (t) => {
  await cluster.kill("n2");
  const health = await kvadm("health");
  t.match(health, { status: 7, stdout: /\nn2 +warning +no answer from/, stderr: /kvadm doctor/ });
  t.match(await kvadm("doctor"), { status: 7, stdout: /warning {2}n2: .*\n {2}so: .*\n {2}do: .*systemctl/ });
  const { findings } = JSON.parse((await kvadm("doctor", "-o", "json")).stdout);
  const ofTheCluster = findings.filter((finding: Finding) => !ofTheMachine(finding));
  t.match(ofTheCluster, [
    { subject: "n2", severity: "warning" },
    { subject: "cluster", severity: "advice", evidence: /has never backed up this cluster/ },
    { severity: "advice", subject: "cluster", evidence: /open to every account/ },
  ]);
  t.match(await kvadm("health"), { status: 7, stdout: /^cluster +ok +serving, but degraded$/m });
  t.match(await kvadm("is-healthy"), { status: 7, stdout: "no\n" });
  t.match(await kvadm("is-ready", "n2"), { status: 1, stdout: "no\n" });
  t.match(await kvadm("is-ready"), { status: 0, stdout: "yes\n" });
  t.match(await kvadm("is-healthy", "n9"), {
    status: 2,
    stderr: /no member is named 'n9'; the members are n1, n2, n3/,
  });
});

t.test("without a majority no node is ready", async (t) => {
  await cluster.kill("n3");
  t.match(await kvadm("is-ready"), { status: 1, stdout: "no\n" });
  t.match(await kvadm("is-ready", "n1", "--timeout", "2s"), { status: 1, stdout: "no\n" });
  t.match(await kvadm("doctor"), { status: 7, stdout: /^critical {2}cluster: no majority/ });
});
