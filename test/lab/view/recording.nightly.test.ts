import t from "tap";
import { labRecorder } from "../../../src/cli/kvlab/lab-recorder.ts";
import type { Timeline } from "../../../src/lab/debugger/timeline.ts";
import { replayObserved } from "../../../src/lab/explore/observed-replay.ts";
import { SCENARIOS } from "../../../src/lab/explore/scenarios.ts";
import { simulate } from "../../../src/lab/simulation.ts";
import { Recording } from "../../../src/lab/view/recording.ts";
import type { JsonObject, TraceLine } from "../../../src/node/recorder/trace-line.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { restoreOverrides } from "../../framework/override.ts";
import { chainOf, incident, linesOf, rootOf, timelineOf } from "../../framework/simulation/executions.ts";
import { learnAtAnyBallot } from "../../framework/simulation/learn-at-any-ballot.ts";
import { searchOf } from "../explore/tiny.ts";

const PAUSED = await linesOf(incident());
const HEADER = {
  type: "trace",
  version: 1,
  writer: "test",
  members: { 1: "n1", 2: "n2", 3: "n3" },
  at: 0,
} as const;
const FETCH = { kind: "fetch", from: 1 };

const step = (at: number, node: string, input: JsonObject, effects: JsonObject = {}): TraceLine => ({
  type: "step",
  at,
  node,
  group: 0,
  input,
  effects,
  view: {},
});
const send = (at: number) => step(at, "n1", { kind: "tick" }, { messages: [{ to: [2], message: FETCH }] });
const receive = (at: number) => step(at, "n2", { kind: "received", from: 1, message: FETCH });
const lastElection = (timeline: Timeline): number => timeline.marked("election").at(-1)!;

function arrowsOf(...lines: readonly TraceLine[]): readonly string[] {
  const { moments } = timelineOf([HEADER, ...lines]).execution;
  return moments.flatMap(({ at, arrow }) =>
    arrow ? [`${moments[arrow.from]!.at}>${arrow.isLost ? "lost" : at}`] : [],
  );
}

/** The moments that run back in time, have a later cause, or receive what was never sent. */
function flawsOf({ execution: { moments } }: Timeline): readonly unknown[] {
  return moments.filter(
    ({ at, causes, title, arrow }, index) =>
      at < (moments[index - 1]?.at ?? 0) ||
      causes.some(({ moment }) => moment >= index) ||
      (title.includes("←") && !arrow),
  );
}

/** The lines that real nodes with these errors of their clocks would have recorded. */
function asReal(skewsMs: Readonly<Record<string, number>>): readonly TraceLine[] {
  const steps = PAUSED.flatMap((line) =>
    line.type === "step" && line.node in skewsMs ? [{ ...line, at: line.at + skewsMs[line.node]! }] : [],
  );
  return [{ ...HEADER, wallMs: 1 }, ...steps.sort((left, right) => left.at - right.at)];
}

t.test("an election leads back through both rounds and the time-out to the pause", async (t) => {
  const timeline = timelineOf(PAUSED);
  t.strictSame(
    chainOf(timeline, lastElection(timeline)).map(({ kind }) => kind),
    ["prepare", "pre-vote-reply", "pre-vote", "tick", "pause"],
  );
  const [pause] = timeline.marked("fault");
  t.strictSame(timeline.faultsAt(lastElection(timeline)), [pause]);
  t.strictSame([timeline.faultsAt(pause! - 1), timeline.faultsAt(timeline.last)], [[], []]);
});

t.test("a crash or a partition explains the election, and the losses", async (t) => {
  for (const [fault, repair, root] of [
    ["fail -n n1", "recover -n n1", "n1 down killed"],
    ["partition n1 | n2 n3", "heal", "world partition n1 | n2 n3"],
  ]) {
    const timeline = timelineOf(await linesOf(incident(fault, repair)));
    t.equal(rootOf(timeline, lastElection(timeline)), root);
    t.equal(rootOf(timeline, timeline.marked("loss")[0]!), root);
  }
});

t.test("among five nodes the whole quorum is named, and a bystander's fault is not", async (t) => {
  const timeline = timelineOf(
    await linesOf(`start -n n4\nstart -n n5\n${incident("fail -n n5\npause -n n1")}`),
  );
  const { causes } = timeline.moment(lastElection(timeline));
  t.strictSame(
    causes.map(({ reason }) => reason),
    ["sent the promise", "released the promise", "counted towards the quorum"],
  );
  t.match(rootOf(timeline, lastElection(timeline)), /^n1 pause/);
});

t.test("a reply leads back through the log to the client's request, also with a long value", async (t) => {
  const timeline = timelineOf(PAUSED);
  const reply = timeline.execution.moments.findLastIndex(
    ({ kind, keys }) => kind === "reply" && keys.includes("long"),
  );
  t.equal(timeline.who(reply), "client");
  t.strictSame(chainOf(timeline, reply).find(({ kind }) => kind === "propose")?.keys, ["long"]);
  t.equal(rootOf(timeline, reply), "client sends request: put long");
});

t.test("equal messages are paired when they are late, lost, doubled or still under way", async (t) => {
  t.strictSame(arrowsOf(send(1), send(2), receive(3), receive(4)), ["1>3", "2>4"]);
  t.strictSame(arrowsOf(send(1), send(2), receive(3)), ["1>lost", "2>3"]);
  t.strictSame(arrowsOf(send(1), receive(2), receive(3)), ["1>2", "1>3"]);
  t.strictSame(arrowsOf(receive(1), send(2), send(2000)), ["2>lost"]);
});

t.test("a message leaves when its write is durable, and never if the process dies first", async (t) => {
  const write = step(
    1,
    "n1",
    { kind: "tick" },
    { writeSequence: 1, messagesAfterWrites: [{ to: 2, message: FETCH }] },
  );
  const durable = step(3, "n1", { kind: "durable", writeSequence: 1 });
  t.strictSame(arrowsOf(write, durable, receive(4)), ["3>4"]);
  t.strictSame(
    arrowsOf(write, { type: "event", at: 2, who: "n1", kind: "down", detail: "" }, durable, send(5000)),
    [],
  );
});

t.test("real traces show a pause as silence, even if their clocks differ by seconds", async (t) => {
  for (const skewsMs of [
    { n1: 1, n2: 0, n3: 0 },
    { n1: 0, n2: 2000, n3: 700 },
    { n1: 2000, n2: 0, n3: 0 },
  ]) {
    const timeline = timelineOf(asReal(skewsMs));
    t.strictSame(flawsOf(timeline), []);
    t.equal(timeline.marked("fault").length, 1);
    t.match(rootOf(timeline, lastElection(timeline)), /^n1 silent for 15\d\d ms/);
  }
});

t.test("without a recorded fault, a time-out leads to the first lost message and no further", async (t) => {
  const lines = await linesOf(incident("partition n1 | n2 n3", "heal"));
  const timeline = timelineOf(lines.filter(({ type }) => type !== "event"));
  t.match(rootOf(timeline, lastElection(timeline)), /^n[23] ✕ n1 /);
});

t.test("a hand-over that waited for its successor leads back to its beginning", async (t) => {
  const effects = { messages: [{ to: [3], message: { kind: "hand-over" } }] };
  const timeline = timelineOf([
    HEADER,
    step(1, "n2", { kind: "hand-over", to: 3 }),
    send(2),
    step(3, "n2", { kind: "received", from: 1, message: FETCH }, effects),
  ]);
  t.equal(rootOf(timeline, timeline.last), "n2 asked to transfer leadership to n3");
});

t.test("messages to a node without a trace do not count as lost", async (t) => {
  t.strictSame(timelineOf(asReal({ n1: 0 })).marked("loss"), []);
});

t.test("a recording keeps its last lines in order", async (t) => {
  const recording = new Recording(3);
  for (const line of [HEADER, ...[1, 2, 3, 4, 5].map(receive)]) recording.add(line);
  t.strictSame(
    recording.execution({ title: "", unit: "ms", notes: [] }).moments.map(({ at }) => at),
    [3, 4, 5],
  );
  t.equal(recording.omitted, 2);
});

t.test("recording a seed keeps its digest, pairs every arrival, and ends with its violation", async (t) => {
  const options = {
    seed: 3,
    faultsForMs: 2000,
    faultKindsMin: 99,
    crypto: new SystemCrypto(),
    settle: settledPromises,
  };
  const lines: TraceLine[] = [];
  const recorded = await simulate({
    ...options,
    observer: labRecorder({ onLine: (line) => lines.push(line) }),
  });
  t.equal(recorded.digest, (await simulate(options)).digest);
  const timeline = timelineOf(lines);
  t.strictSame(flawsOf(timeline), []);
  t.match(
    timeline.execution.lanes.find(({ kind }) => kind === "client"),
    { name: "c1" },
  );
  t.match(timeline.moment(timeline.last), {
    marks: ["violation"],
    title: /a run injects enough kinds of faults/,
  });
});

t.test("a counter-example shows its elections, and leads from the violation to a time-out", async (t) => {
  t.teardown(restoreOverrides);
  learnAtAnyBallot();
  const search = searchOf(SCENARIOS.find(({ name }) => name === "watermark")!, { statesMax: 10_000 });
  const { end } = search.run();
  const lines: TraceLine[] = [];
  if (end.kind === "broken")
    replayObserved(search.table, end.counterExample, labRecorder({ onLine: (line) => lines.push(line) }));
  const timeline = timelineOf(lines, "step");
  t.strictSame(timeline.marked("violation"), [timeline.last]);
  t.ok(chainOf(timeline, timeline.last).some(({ title }) => title === "election timeout"));
  t.strictSame(
    timeline.marked("election").map((index) => timeline.who(index)),
    ["n1", "n2"],
  );
});

t.test("real nodes have the times of their logs, and a removed member has no lane", async (t) => {
  const wallMs = Date.parse("2030-01-02T03:04:05.678Z");
  const header = { ...HEADER, members: { ...HEADER.members, 4: "gone" }, wallMs };
  const started = { type: "event", at: 0.12, who: "n1", kind: "started", detail: "" } as const;
  const timeline = timelineOf([header, started, ...PAUSED.filter(({ type }) => type === "step")]);
  t.strictSame(timeline.nodes, ["n1", "n2", "n3"]);
  t.equal(timeline.when(timeline.execution.moments.findIndex(({ at }) => at === 0.12)), "03:04:05.678120");
});
