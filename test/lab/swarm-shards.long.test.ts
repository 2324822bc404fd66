import t from "tap";
import { runScripted, SCRIPTED_CASES } from "../framework/simulation/scripted-plans.ts";

// The runner still ends a file that falls silent.
t.setTimeout(0);

for (const scripted of SCRIPTED_CASES.filter(({ hasShards }) => hasShards))
  t.test(`the groups act as one store while ${scripted.about}`, async (t) => {
    const { failure, missed, answered } = await runScripted(scripted, 1);
    t.equal(failure, undefined, failure ?? "clean");
    t.same(missed, []);
    t.ok(answered > 50, "enough has happened");
  });
