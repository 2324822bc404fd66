import t from "tap";
import {
  ACCEPTING_MS,
  Intake,
  PASS_COST,
  WAITING_MAX,
  WORK_COSTS,
  type WorkKind,
} from "../../../src/core/admission/intake.ts";

function setUp() {
  const passEnds: (() => void)[] = [];
  const begun: string[] = [];
  const intake = new Intake({ after: () => ({ cancel() {} }), soon: (action) => void passEnds.push(action) });
  const connect = (name: string, calls: number, kind: WorkKind = "call"): void => {
    const connection = {};
    for (let index = 0; index < calls; index++)
      intake.add(kind, connection, () => begun.push(`${name}${index}`));
  };
  return { intake, passEnds, begun, connect };
}

t.test("a burst begins over several passes and in order, and another connection overtakes it", async (t) => {
  const { passEnds, begun, connect } = setUp();
  connect("a", 1000);
  connect("b", 1);
  passEnds.shift()?.();
  t.equal(begun.length, 2 * PASS_COST);
  t.same(begun.splice(PASS_COST + 1, 1), ["b0"]);
  while (passEnds.length > 0) passEnds.shift()?.();
  t.same(
    begun,
    Array.from({ length: 1000 }, (_, index) => `a${index}`),
  );
});

t.test(
  "calls wait while each pass accepts a connection, and begin in the first pass without one",
  async (t) => {
    const { intake, passEnds, begun, connect } = setUp();
    intake.onAccepted(0);
    connect("a", PASS_COST + 1);
    t.equal(begun.splice(0).length, PASS_COST, "an idle intake holds nothing back");
    for (let pass = 0; pass < 5; pass++) {
      intake.onAccepted(0);
      connect(`c${pass}`, 1);
      passEnds.shift()?.();
    }
    t.same(begun, []);
    passEnds.shift()?.();
    t.equal(begun.length, 6);
    t.same(passEnds, [], "an idle intake asks for no pass");
  },
);

t.test(
  "a flood of connections holds calls back only briefly, and as many begin as were accepted",
  async (t) => {
    const { intake, passEnds, begun, connect } = setUp();
    connect("a", 1000, "request");
    begun.length = 0;
    const accepted = 2 * PASS_COST;
    for (let count = 1; count <= accepted; count++) {
      t.equal(begun.length, 0);
      intake.onAccepted(count === accepted ? ACCEPTING_MS : 0);
      passEnds.shift()?.();
    }
    t.equal(begun.length, accepted);
  },
);

t.test("only a bounded number of calls wait", async (t) => {
  const { begun, connect } = setUp();
  connect("a", WAITING_MAX + 100);
  t.equal(begun.length, 100);
});

t.test(
  "kinds of work share each pass by their cost, and a full kind leaves the others in the queue",
  async (t) => {
    const { passEnds, begun, connect } = setUp();
    connect("a", WAITING_MAX + PASS_COST);
    connect("h", 100, "handshake");
    t.equal(begun.splice(0).length, PASS_COST);
    for (let pass = 0; pass < 10; pass++) passEnds.shift()?.();
    const count = (name: string) => begun.filter((one) => one.startsWith(name)).length;
    t.ok(count("h") >= 10, `${count("h")} handshakes`);
    t.ok(
      Math.abs(count("a") - WORK_COSTS.handshake * count("h")) <= WORK_COSTS.handshake,
      `${count("a")} calls`,
    );
  },
);
