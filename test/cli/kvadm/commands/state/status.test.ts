import t from "tap";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";

const cluster = await startCluster(t, { nodes: 2 });
const { kvadm } = cluster;

t.test("status is shown for an unavailable cluster, with a failing exit code", async (t) => {
  const tolerance = "fault tolerance needs 3, so the cluster tolerates no node failures";
  const healthy = new RegExp(`\n\nhealthy: 2 nodes are up; ${tolerance} \\(leader n[12], revision 0\\)\n$`);
  t.match(await kvadm("status"), { status: 0, stdout: healthy, stderr: "" });
  t.match(JSON.parse((await kvadm("status", "-o", "json")).stdout), { verdict: "healthy", revision: 0 });
  t.match(await kvadm("status", "-q"), { status: 0, stdout: "" });
  t.match(await kvadm("ok-to-stop", "n9"), { status: 2, stderr: /no member is named/ });
  t.match(await kvadm("cert", "renew", "--if-expiring", "90d"), { status: 0, stdout: /renewed: none/ });
  const futile = /^warning: [^\n]*waiting helps only if voters are added[^\n]*\n$/;
  t.match(await kvadm("ok-to-stop", "n1", "--wait", "2s"), { status: 1, stdout: /^no/, stderr: futile });
  t.match(await kvadm("ok-to-stop", "n1"), { status: 1, stderr: /^$/ });
  await cluster.kill("n2");
  const outage = "kvadm: no majority: 1 of 2 voters answer, and 2 are needed\n";
  t.match(await kvadm("status"), { status: 1, stdout: /^NODE.*\nn1 .*\nn2 .* no answer/, stderr: outage });
  t.match(await kvadm("status", "-q"), { status: 1, stdout: "", stderr: "" });
  const json = await kvadm("status", "-o", "json");
  t.match(JSON.parse(json.stdout), {
    kind: "status",
    verdict: "unavailable",
    nodes: [{ answered: true }, { answered: false }],
  });
  t.match(JSON.parse(json.stderr), { error: { code: "no_leader" } });
  t.match(await kvadm("member", "ls"), {
    status: 1,
    stdout:
      /^no leader; this is the view of n1 .*\nNODE .*\nn1 +1 .*voter +answers +0\nn2 +- .* no answer +-\n$/,
    stderr: outage.replace("\n", "; run kvadm doctor\n"),
  });
  t.match(JSON.parse((await kvadm("member", "ls", "-o", "json")).stdout), {
    kind: "members",
    epoch: null,
    known_by: "n1",
    members: [
      { node: "n1", id: 1, role: "voter", answers: true },
      { node: "n2", id: null, endpoint: cluster.endpoints()[1], role: "voter", answers: false },
    ],
  });
  await cluster.kill("n1");
  t.match(await kvadm("status", "--timeout", "500ms"), { status: 3, stdout: "" }, "nobody answers");
  t.match(await kvadm("ok-to-stop", "n1", "--timeout", "500ms"), { status: 1, stdout: /state is unknown/ });
});
