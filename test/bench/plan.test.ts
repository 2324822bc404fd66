import t from "tap";
import { parsePlan } from "../../bench/cluster/plan.ts";
import { DEFAULT_LOAD } from "../../bench/load/load.ts";

const loadsOf = (ops: readonly string[], counts: readonly number[]) =>
  ops.flatMap((op) => counts.map((outstanding) => ({ ...DEFAULT_LOAD, op, outstanding })));

t.test("without options every op runs at every count", async (t) => {
  t.strictSame(parsePlan([]), {
    kind: "cluster",
    loads: loadsOf(["put", "get", "sget"], [1, 16, 64, 256]),
    nodes: [3],
    seconds: 4,
    retries: 0,
    warmUpSeconds: 30,
    rounds: 3,
    json: false,
    wide: false,
    html: undefined,
    security: "plain",
  });
});

t.test("scripts can choose the cells, their length and the form", async (t) => {
  const argv = "--json --ops put,get --outstanding 1,64 --seconds 0.5 --rounds 2".split(" ");
  t.strictSame(parsePlan(argv), {
    kind: "cluster",
    loads: loadsOf(["put", "get"], [1, 64]),
    nodes: [3],
    seconds: 0.5,
    retries: 0,
    warmUpSeconds: 0.5,
    rounds: 2,
    json: true,
    wide: false,
    html: undefined,
    security: "plain",
  });
});

t.test("a running cluster gets one load", async (t) => {
  const argv = "--attach 127.0.0.1:7400,[::1]:7401 --ops sget --outstanding 16 --seconds 2".split(" ");
  t.strictSame(parsePlan(argv), {
    kind: "attach",
    endpoints: [
      { host: "127.0.0.1", port: 7400 },
      { host: "::1", port: 7401 },
    ],
    load: { ...DEFAULT_LOAD, op: "sget", outstanding: 16 },
    seconds: 2,
  });
});

t.test("an invalid command line is refused with its reason", async (t) => {
  const refused: readonly (readonly [string, RegExp])[] = [
    ["--ops put,scan", /"scan" is none of put, get, sget/],
    ["--outstanding 0", /--outstanding: 0 is no whole number/],
    ["--outstanding 1,x", /--outstanding: "x" is not a number/],
    ["--seconds 0", /--seconds: 0 is not a number above 0/],
    ["--rounds 1.5", /--rounds: 1.5 is no whole number/],
    ["--attach 127.0.0.1:7400", /--attach runs one load/],
    ["--attach :7400 --ops put --outstanding 1", /":7400" is not HOST:PORT/],
    ["--ops mix --reads 101", /--reads: 101/],
    ["--distribution normal", /none of uniform, zipf/],
    ["--speed fast", /speed/],
  ];
  for (const [line, reason] of refused) {
    t.throws(() => parsePlan(line.split(" ")), { name: "PlanError", message: reason }, line);
  }
});

t.test("lists combine, and large values get fewer keys", async (t) => {
  t.has(parsePlan("--ops put,mix --reads 90 --value-bytes 16,65536 --rate 500".split(" ")), {
    loads: [
      { op: "put", readPercent: 0, valueBytes: 16, keys: 10_000, rate: 500, outstanding: 4096 },
      { op: "put", valueBytes: 65_536, keys: 1024 },
      { op: "mix", readPercent: 90, valueBytes: 16 },
      { op: "mix", readPercent: 90, valueBytes: 65_536 },
    ],
  });
});
