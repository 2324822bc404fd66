import { execFileSync } from "node:child_process";
import t from "tap";
import { moduleAt } from "./repository.ts";

const PROGRAM = `const { fc } = await import("${moduleAt(import.meta, "fast-check.ts")}");
  console.log(await fc.sample(fc.nat(), { numRuns: 5 }), fc.readConfigureGlobal().seed);`;
const drawn = (env = {}) =>
  execFileSync(process.execPath, ["--input-type=module", "-e", PROGRAM], { env, encoding: "utf8" });

t.test("properties and samples repeat, unless PROPERTY_SEED changes", async (t) => {
  const [fixed, nightly] = [drawn(), drawn({ PROPERTY_SEED: "7" })];
  t.equal(drawn(), fixed);
  t.equal(drawn({ PROPERTY_SEED: "7" }), nightly);
  t.not(nightly, fixed);
});
