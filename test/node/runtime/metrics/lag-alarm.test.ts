import t from "tap";
import { Alarms } from "../../../../src/node/runtime/metrics/alarms.ts";
import { LAG_MS_MAX, LagAlarm } from "../../../../src/node/runtime/metrics/lag-alarm.ts";

/** The leader chooses one slot each second. Returns for each second whether a member with this lag has the alarm. */
function alarmsAt(lagSeconds: readonly number[]): boolean[] {
  const alarms = new Alarms("n1", () => undefined);
  const lag = new LagAlarm(alarms);
  return lagSeconds.map((behind, second) => {
    lag.onHeartbeat(100 + second);
    lag.tick(100 + second - behind, 1000 * second);
    return alarms.texts.length > 0;
  });
}

const LIMIT = LAG_MS_MAX / 1000;
const times = <Item>(count: number, item: Item): Item[] => new Array(count).fill(item);

t.test("a member that is always a little behind raises no alarm", async (t) => {
  t.same(alarmsAt(times(60, LIMIT - 1)), times(60, false));
});

t.test(
  "the alarm of a long lag stays on while the member advances, and ends when it has caught up",
  async (t) => {
    t.same(alarmsAt([...times(60, 2 * LIMIT), 0]), [
      ...times(LIMIT, false),
      ...times(60 - LIMIT, true),
      false,
    ]);
  },
);
