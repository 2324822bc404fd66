import t from "tap";
import { ACCEPTING_MS, Intake, PASS_CALLS, WAITING_CALLS_MAX } from "../../../src/front/gateway/intake.ts";

function setUp() {
  const passEnds: (() => void)[] = [];
  const begun: string[] = [];
  const intake = new Intake({ soon: (action) => void passEnds.push(action) });
  const connect = (name: string, calls: number): void => {
    const connection = {};
    for (let index = 0; index < calls; index++) intake.add(connection, () => begun.push(`${name}${index}`));
  };
  return { intake, passEnds, begun, connect };
}

t.test("a burst begins over several passes and in order, and another connection overtakes it", async (t) => {
  const { passEnds, begun, connect } = setUp();
  connect("a", 1000);
  connect("b", 1);
  passEnds.shift()?.();
  t.equal(begun.length, 2 * PASS_CALLS);
  t.same(begun.splice(PASS_CALLS + 1, 1), ["b0"]);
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
    connect("a", PASS_CALLS + 1);
    t.equal(begun.splice(0).length, PASS_CALLS, "an idle intake holds nothing back");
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
    connect("a", 1000);
    begun.length = 0;
    const accepted = 2 * PASS_CALLS;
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
  connect("a", WAITING_CALLS_MAX + 100);
  t.equal(begun.length, 100);
});
