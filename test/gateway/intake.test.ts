import t from "tap";
import { Intake, PASS_CALLS, WAITING_CALLS_MAX } from "../../src/gateway/intake.ts";

function setUp() {
  const passEnds: (() => void)[] = [];
  const begun: string[] = [];
  const intake = new Intake({ soon: (action) => void passEnds.push(action) });
  const connect = (name: string, calls: number): void => {
    const connection = {};
    for (let index = 0; index < calls; index++) intake.add(connection, () => begun.push(`${name}${index}`));
  };
  return { passEnds, begun, connect };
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

t.test("only a bounded number of calls wait", async (t) => {
  const { begun, connect } = setUp();
  connect("a", WAITING_CALLS_MAX + 100);
  t.equal(begun.length, 100);
});
