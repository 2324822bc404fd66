import t from "tap";
import { bandsOf } from "../../../src/lab/debugger/bands.ts";
import { bookmarkOf, fragmentOf } from "../../../src/lab/debugger/bookmark.ts";
import { type Filter, filtered, including, NO_FILTER } from "../../../src/lab/debugger/filter.ts";
import { moveOf } from "../../../src/lab/debugger/moves.ts";
import { stateTable } from "../../../src/lab/debugger/state-table.ts";
import { storyOf, summaryOf } from "../../../src/lab/debugger/summary.ts";
import { Timeline } from "../../../src/lab/debugger/timeline.ts";
import { explain } from "../../../src/lab/debugger/why.ts";
import { withLeaseLeft } from "../../../src/lab/report/lease-left.ts";
import { HOSTILE_KEY, incident, linesOf, timelineOf } from "../../framework/simulation/executions.ts";

const timeline = timelineOf(await linesOf(`${incident()}wait -t 2\nexpect leader n1\n`));
const election = timeline.marked("election").at(-1)!;

const found = (filter: Partial<Filter>): readonly string[] =>
  filtered(timeline.execution, { ...NO_FILTER, ...filter })
    .map((index) => `${timeline.who(index)} ${timeline.moment(index).kind}`)
    .sort();
const cells = (of: Timeline, index: number, row: string) =>
  stateTable(of, index).find(({ name }) => name === row)!.cells;

t.test("filters combine, and follow a key into its slot", async (t) => {
  const [slot] = timeline.execution.moments.find(
    ({ kind, keys }) => kind === "propose" && keys[0] === "long",
  )!.slots;
  t.strictSame(found({ key: "onerror", kind: "accept" }), ["n2 accept", "n3 accept"]);
  t.strictSame(found({ key: "long", node: "client" }), ["client reply", "client request"]);
  t.strictSame(found({ slot: `#${slot}`, kind: "accepted" }), ["n1 accepted", "n1 accepted"]);
  t.strictSame(found({ slot: `${slot}..${slot! + 1}`, kind: "propose" }), ["n1 propose", "n1 propose"]);
  t.strictSame(found({ kind: "fault" }), ["n1 pause"]);
  t.strictSame(found({ slot: "seven" }), []);
});

t.test("routine is hidden until it is asked for", async (t) => {
  t.ok(found({}).length < timeline.last / 2);
  t.equal(found({ showsRoutine: true }).length, timeline.last + 1);
  t.ok(found({ kind: "heartbeat" }).length > 50);
  t.strictSame(including([2, 5], [9, 5, 3, 3, 0]), [0, 2, 3, 5, 9]);
});

t.test("steps keep to the visible rows and stop at the ends; jumps ignore the filter", async (t) => {
  const to = (key: string, cursor: number) =>
    moveOf(key, { timeline, rows: [2, 5, 9], cursor, why: undefined, filter: NO_FILTER })?.cursor;
  t.strictSame([to("j", 2), to("k", 9), to("j", 6), to("PageDown", 2), to("Home", 9)], [5, 5, 9, 9, 2]);
  t.strictSame([to("j", 9), to("k", 2), to("e", election), to("Enter", 2)], Array(4).fill(undefined));
  t.strictSame(
    [to("e", election - 1), to("E", election + 1), to("v", 0)],
    [election, election, timeline.last],
  );
  t.equal(timeline.moment(to("ArrowLeft", election)!).kind, "prepare");
  t.equal(timeline.moment(to("ArrowRight", election)!).arrow?.from, election);
});

t.test("the state at the cursor shows every node, and only this step's changes", async (t) => {
  const { lane } = timeline.moment(election);
  t.strictSame(
    cells(timeline, election, "process").map(({ text }) => text),
    ["paused", "running", "running"],
  );
  t.strictSame(cells(timeline, election, "role")[lane], { text: "leader", before: "candidate" });
  t.strictSame(cells(timeline, election + 1, "role")[lane], { text: "leader", before: undefined });
  t.equal(cells(timeline, election, "open writes")[lane]?.text, "1");
});

t.test("a lease runs out while its leader is paused, whatever the leader's clock reads", async (t) => {
  const view = { role: "leader", ballot: "1.1", leaseUntilMs: 9250 };
  const leased = timelineOf([
    withLeaseLeft({ type: "step", at: 100, node: "n1", group: 0, input: {}, effects: {}, view }, 9000),
    { type: "event", at: 200, who: "n1", kind: "pause", detail: "" },
    { type: "event", at: 400, who: "lab", kind: "line", detail: "" },
  ]);
  t.strictSame(
    [0, 1, 2].map((index) => cells(leased, index, "lease left")[0]?.text),
    ["250 ms", "150 ms", "–"],
  );
  t.strictSame(
    bandsOf([100, 150, 200, 400].map((at) => ({ at, state: leased.stateAt(0, leased.indexAt(at)) }))),
    [
      { from: 0, to: 2, look: "leader", ballot: "1.1", leases: [{ from: 0, to: 2 }] },
      { from: 2, to: 4, look: "paused", ballot: "1.1", leases: [{ from: 2, to: 3 }] },
    ],
  );
});

t.test("a link restores the place, and a bad one opens at the violation", async (t) => {
  const place = {
    cursor: 7,
    why: 0,
    filter: { node: "n1", slot: "#3", key: `${HOSTILE_KEY}&at=1%`, kind: "accept", showsRoutine: true },
  };
  t.strictSame(bookmarkOf(fragmentOf(place), timeline), place);
  for (const fragment of ["", "#at=-1&why=1.5", "#at=99999999&%"])
    t.strictSame(bookmarkOf(fragment, timeline), {
      cursor: timeline.last,
      why: undefined,
      filter: NO_FILTER,
    });
});

t.test("a long chain of causes is cut, and says so", async (t) => {
  const moments = Array.from({ length: 50 }, (_, index) => ({
    ...timeline.moment(0),
    causes: index === 0 ? [] : [{ moment: index - 1, reason: "" }],
  }));
  const long = new Timeline({ ...timeline.execution, moments });
  t.hasStrict(explain(long, 49), { root: 9, isCut: true });
  t.hasStrict(explain(long, 40), { root: 0, isCut: false });
});

t.test("a row shows whole effects, and counts those that do not fit", async (t) => {
  t.strictSame(
    [30, 20, 10].map((width) => summaryOf(["chosen #1", "write 2: #2"], width)),
    ["chosen #1 · write 2: #2", "chosen #1 · +1 more", "+2 more"],
  );
});

t.test("the page opens on what happened, and tells it in a sentence", async (t) => {
  t.match(storyOf(timeline).text, /^An invariant was violated at [\d.]+ ms: /);
  const { execution } = timeline;
  const without = (...hidden: readonly string[]): Timeline => {
    const moments = execution.moments.map((moment) => ({
      ...moment,
      marks: moment.marks.filter((mark) => !hidden.includes(mark)),
    }));
    return new Timeline({ ...execution, moments });
  };
  t.equal(bookmarkOf("", without("violation")).cursor, election);
  t.match(
    storyOf(without("violation")).text,
    /^n[23] became leader at .* The root cause was at .*: n1 pause/,
  );
  t.match(storyOf(without("violation", "election")).text, /The first fault occurred at .*: n1 pause/);
  t.match(storyOf(without("violation", "election", "fault")).text, /^n[23] was leader.* No fault/);
});
