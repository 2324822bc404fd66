import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { incident, timelineIn } from "../../../framework/simulation/executions.ts";
import { kvlab, SMALL_SEED } from "./kvlab.ts";

const dir = mkdtempSync(join(tmpdir(), "kvlab-view-test-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));
const PAGE = join(dir, "page.html");
t.beforeEach(() => rmSync(PAGE, { force: true }));

function file(name: string, text: string): string {
  writeFileSync(join(dir, name), text);
  return join(dir, name);
}

const HEADER = {
  type: "trace",
  version: 1,
  writer: "kvd",
  node: "n1",
  members: { 1: "n1" },
  at: 500,
  wallMs: 1e12,
};
const STEP = {
  type: "step",
  at: 600,
  node: "n1",
  group: 0,
  input: {},
  effects: {},
  view: { leaseUntilMs: 850 },
};
const trace = (name: string, ...lines: readonly object[]): string =>
  file(name, lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
const TRACE = trace("n1.jsonl", HEADER, STEP);
const SCENARIO = file("broken.chi", `${incident()}expect leader n1\n`);

t.test("a trace becomes a page, with its lease in the page's time", async (t) => {
  t.match(await kvlab("view", TRACE, "--html", PAGE), {
    status: 0,
    stderr: /0 ms is 2001-.*\n.*open file:.*page\.html\n$/,
  });
  t.equal(timelineIn(PAGE).stateAt(0, 0)?.replica?.leaseEndsAt, 350);
  t.hasStrict(JSON.parse((await kvlab("view", TRACE, "--html", PAGE, "-o", "json")).stdout), {
    file: PAGE,
    moments: 1,
  });
});

t.test("a damaged trace is reported, and its other lines are shown", async (t) => {
  const odd = {
    ...STEP,
    input: { kind: "received", message: 5 },
    effects: { writes: [null, { kind: "entry" }], messages: [{ to: {} }] },
  };
  t.match(await kvlab("view", trace("bad.jsonl", HEADER, { type: "step" }, odd), "--html", PAGE), {
    status: 9,
    stderr: /bad\.jsonl:2: /,
  });
  t.equal(timelineIn(PAGE).execution.moments.length, 1);
});

t.test("a scenario that fails gets its page, and prints the same as without", async (t) => {
  const { stdout } = await kvlab("chi", SCENARIO);
  t.hasStrict(await kvlab("chi", SCENARIO, "--html", PAGE), { status: 1, stdout });
  t.match(timelineIn(PAGE).execution.moments.at(-1)?.title, /^violation in line 13: expected leader n1/);
});

t.test("the page of a seed holds the part that was asked for", async (t) => {
  t.equal(
    (await kvlab("replay", SMALL_SEED, "--without", "all", "--from", "1000", "--to", "2000", "--html", PAGE))
      .status,
    0,
  );
  const { moments } = timelineIn(PAGE).execution;
  t.ok(moments.length > 10 && moments.every(({ at }) => at >= 1000 && at <= 2000));
});

t.test("when no page is written, the command says why", async (t) => {
  for (const [status, stderr, ...words] of [
    [2, /does not end in \.html/, "view", TRACE, "--html", TRACE],
    [2, /kvlab chi .*broken\.chi --html/, "view", SCENARIO, "--html", PAGE],
    [2, /nothing was recorded/, "view", TRACE, "--from", "5000", "--html", PAGE],
    [2, /specify only one file/, "chi", SCENARIO, SCENARIO, "--html", PAGE],
    [9, /cannot write/, "replay", "1", "--html", join(dir, "absent", "page.html")],
    [
      9,
      /its members have no names/,
      "view",
      trace("a.jsonl", { ...HEADER, members: { 1: {} } }, STEP),
      "--html",
      PAGE,
    ],
    [
      9,
      /its wallMs is not a date/,
      "view",
      trace("b.jsonl", { ...HEADER, wallMs: 1e30 }, STEP),
      "--html",
      PAGE,
    ],
    [0, /no counter-example/, "explore", "-S", "rivals", "--states", "10", "--html", PAGE],
  ] as const) {
    t.match(await kvlab(...words), { status, stderr });
    t.notOk(existsSync(PAGE));
  }
});
