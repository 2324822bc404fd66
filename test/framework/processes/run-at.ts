import type { Program } from "../../../src/cli/shared/program/program.ts";
import { runProgram } from "../../../src/cli/shared/program/program.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { FakeTerminal } from "./fake-terminal.ts";

/** Runs a program in this process against a cluster, and returns its status and output. `timeout` is KVD_TIMEOUT. */
export async function runAt(
  cluster: Pick<DevCluster, "endpoints">,
  program: Program,
  argv: readonly string[],
  timeout?: string,
) {
  const environment = { KVD_ENDPOINTS: cluster.endpoints().join(","), KVD_TIMEOUT: timeout };
  const terminal = new FakeTerminal(environment);
  const status = await runProgram(program, argv, terminal);
  return { status, stdout: terminal.stdout, stderr: terminal.stderr };
}
