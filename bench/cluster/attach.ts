import { openClient } from "../../src/client/open.ts";
import { Workload } from "../load/workload.ts";
import type { AttachPlan } from "./plan.ts";

/**
 * Writes the missing keys, then loads a running cluster. Prints START and END around the window, so that
 * the caller can sample the servers, and then one JSON line. KVD_KEY_FILE names the key, if one is needed.
 */
export async function runAttached({ endpoints, load, seconds }: AttachPlan): Promise<void> {
  const keyFile = process.env["KVD_KEY_FILE"];
  const workload = new Workload(() => openClient({ endpoints, ...(keyFile && { keyFile }) }));
  await workload.fill(load);
  const result = await workload.run(load, {
    warmUpMs: Math.min(1, seconds) * 1000,
    windowMs: seconds * 1000,
  });
  const { op, outstanding, connections: conns } = load;
  console.log(JSON.stringify({ op, outstanding, conns, ...result, tput: result.ops / result.secs }));
  workload.close();
}
