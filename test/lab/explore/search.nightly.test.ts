import t from "tap";
import { SCENARIOS, withTimers } from "../../../src/lab/explore/scenarios.ts";
import { searchOf } from "./tiny.ts";

t.test("states that are equal behave alike, whatever life led to them", async (t) => {
  for (const scenario of SCENARIOS) {
    const result = searchOf(withTimers(scenario), { isThorough: true, statesMax: 500 }).run();
    t.equal(result.end.kind, "states-reached", scenario.name);
  }
});
