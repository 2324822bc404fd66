import t from "tap";
import { searchToEnd } from "../../../src/lab/explore/breadth-first.ts";
import { searchModel } from "../../../src/lab/model/search.ts";
import { MoveModel } from "../../../src/lab/shards/explore/move-model.ts";
import { MOVE_SCENARIOS } from "../../../src/lab/shards/explore/scenarios.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

for (const scenario of MOVE_SCENARIOS) {
  t.test(`${scenario.name}: its first states break no rule`, async (t) => {
    const { end } = searchToEnd(
      searchModel(new MoveModel(scenario, new SystemCrypto()), { statesMax: 2000, depthMax: 100 }),
    );
    t.not(end.kind, "broken", end.kind === "broken" ? end.counterExample.broken.message : "clean");
  });
}

t.test("the story of an undisturbed move names its steps", async (t) => {
  const model = new MoveModel(
    { name: "", about: "", moves: 1, movers: 1, requests: [], hasTime: false },
    new SystemCrypto(),
  );
  const { steps } = model.describe(Array.from({ length: 10 }, () => ({ kind: "answered", mover: 0 })));
  t.equal(
    steps.map(({ title }) => title.replace("mover 1: ", "")).join(" "),
    "expect offer read-page copy release read-page copy change-map forget change-map",
  );
  t.match(steps[6], { process: "group 2", effects: ["part: adopted", "revision: 5"] });
});
