import { execFileSync } from "node:child_process";
import t from "tap";
import { EARLY_OPTIMIZATION_FLAGS } from "../../../src/node/daemon/v8-tuning.ts";

t.test("V8 has the flags for early optimization, and their defaults are higher", async (t) => {
  const options = execFileSync(process.execPath, ["--v8-options"], { encoding: "utf8" });
  for (const [flag, value] of Object.entries(EARLY_OPTIMIZATION_FLAGS))
    t.ok(Number(new RegExp(`default: ${flag}=(\\d+)`).exec(options)?.[1]) > value, flag);
});
