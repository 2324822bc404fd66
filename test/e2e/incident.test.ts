import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVLAB } from "../../src/cli/kvlab.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { runAt } from "../framework/processes/run-at.ts";
import { chainOf, timelineIn } from "../framework/simulation/executions.ts";

t.test("an incident of real nodes is captured, explained, replayed and checked", async (t) => {
  const dir = t.testdir();
  const [file, html] = [join(dir, "pause.capture"), join(dir, "pause.html")];
  const cluster = await startCluster(t);
  const client = await cluster.client();
  const { kvadm } = cluster;
  const kvlab = (...argv: string[]) => runAt(cluster, KVLAB, argv);
  const patient = { timeoutMs: 30_000 };
  await client.put("private-key", "private-value", patient);
  await client.put("colour", "green", patient);
  const leader = (await kvadm("leader", "-o", "value")).stdout.trim();
  cluster.pause(leader);
  await client.put("colour", "blue", patient);
  t.match(await kvadm("trace", "capture", file), { status: 0, stderr: `${leader} is missing` });
  cluster.resume(leader);
  await cluster.waitForAnswer(leader);
  await client.get("colour", patient);
  t.match(await kvadm("trace", "capture", file), { status: 9, stderr: /--force/ });
  t.match(await kvadm("trace", "capture", "--force", "--reveal", "colour", file), {
    status: 0,
    stderr: /^$/,
  });
  t.notOk(/private|green|blue/.test(readFileSync(file, "latin1")), "no values, and no other keys");

  t.match(await kvlab("view", file, "--html", html), { status: 0 });
  const timeline = timelineIn(html);
  const { moments, lanes } = timeline.execution;
  const storyOf = (index: number): string =>
    chainOf(timeline, index)
      .map(({ lane, title }) => `${lanes[lane]!.name} ${title}`)
      .join("\n");
  const elections = moments.flatMap(({ marks }, index) =>
    marks.includes("election") ? [storyOf(index)] : [],
  );
  t.match(elections.join("\n"), new RegExp(`election timeout\n${leader} silent for \\d+ ms: paused`));
  const reply = moments.findIndex(({ title }) => /← n\d reply: rev=2 version=1/.test(title));
  t.strictSame(moments[reply]?.keys, ["colour"]);
  t.match(storyOf(reply), /clients sends request: put colour/);
  t.ok(moments.some(({ kind, keys }) => kind === "accept" && keys.includes("colour")));

  t.match(await kvlab("replay", file), { status: 0, stdout: /^(n\d: \d+ steps replayed, all .*\n){3}$/ });
  t.match(await kvadm("check", "history", "--last", "5m"), { status: 0, stdout: /no contradiction/ });
});

t.test("a setting turns the recorder off", async (t) => {
  const cluster = await startCluster(t, { nodes: 1, startArguments: ["--recorder-memory", "off"] });
  const result = await cluster.kvadm("check", "history");
  t.match(result, { status: 7, stderr: /n1: its recorder is turned off.*recorder.memory/ });
});
