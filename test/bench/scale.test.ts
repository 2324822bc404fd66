import t from "tap";
import { COST_US, ScaleModel } from "../../bench/scale/model.ts";

t.test("under full load the model comes close to the bound that the leaders' processors set", async (t) => {
  for (const groups of [1, 4]) {
    const { putsPerSecond } = await new ScaleModel({ nodes: 12, groups, outstanding: 4000 * groups }).run();
    const share = (putsPerSecond * COST_US.leader.put) / 1e6 / groups;
    t.ok(share > 0.9 && share < 1, `${groups} groups reach ${share}`);
  }
});
