import type { Program } from "../../../src/cli/shared/program/program.ts";
import { runProgram } from "../../../src/cli/shared/program/program.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { FakeTerminal } from "./fake-terminal.ts";

/** Runs a program in this process, and returns its exit code and output. */
export async function runOn(terminal: FakeTerminal, program: Program, argv: readonly string[]) {
  const status: number = await runProgram(program, argv, terminal);
  return { status, stdout: terminal.stdout, stderr: terminal.stderr };
}

/** Like `runOn`, on a new terminal that has only these environment variables. */
export function runWith(
  program: Program,
  argv: readonly string[],
  environment?: FakeTerminal["environment"],
) {
  return runOn(new FakeTerminal(environment), program, argv);
}

/** Like `runWith`, against a cluster and without a key. `timeout` is KVD_TIMEOUT. */
export function runAt(
  cluster: Pick<DevCluster, "endpoints">,
  program: Program,
  argv: readonly string[],
  timeout = "60s",
) {
  return runWith(program, argv, { KVD_ENDPOINTS: cluster.endpoints().join(","), KVD_TIMEOUT: timeout });
}
