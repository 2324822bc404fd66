import { runCommand } from "../command-line.ts";
import { runAttached } from "./attach.ts";
import { runOnCluster } from "./own-cluster.ts";
import { parsePlan } from "./plan.ts";

await runCommand(() => {
  const plan = parsePlan(process.argv.slice(2));
  return plan.kind === "attach" ? runAttached(plan) : runOnCluster(plan);
});
