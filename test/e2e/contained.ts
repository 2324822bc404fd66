import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { InnerProgram } from "../framework/machines/inner-program.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";

/** Process ids and abstract sockets are private to the container. Killing it ends all processes in it. */
const NAMESPACES = ["--user", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"];

/** Why containers are unavailable here, for `skip`; false if they are available. */
export const NO_CONTAINERS =
  spawnSync("unshare", [...NAMESPACES, "--net", "true"]).status === 0
    ? false
    : "this machine makes no process and network namespaces";

/** Creates a single-node cluster in `data`. Returns the arguments of `kvd` that start it. */
export async function madeNode(data: string): Promise<readonly string[]> {
  const [port] = await freePorts(1);
  const init = ["init", "--single", "--listen", `127.0.0.1:${port}`, "--data-dir", data];
  const { status, stderr } = await runProgram("kvd", init);
  if (status !== 0) throw new Error(stderr);
  return ["start", "--data-dir", data, "--security", "plain", "--http-listen", "off"];
}

interface Surroundings {
  /** A network of its own, with no address in it. */
  readonly isOffline?: boolean;
  readonly environment?: Readonly<Record<string, string>>;
}

/** Starts one of the programs in bin/ as the first process of a container. */
export function startContained(
  name: "kvd" | "kvcli" | "kvadm",
  args: readonly string[],
  { isOffline = false, environment }: Surroundings = {},
): InnerProgram {
  const namespaces = isOffline ? [...NAMESPACES, "--net"] : NAMESPACES;
  const program = [process.execPath, join(REPOSITORY, "bin", name), ...args];
  return new InnerProgram(["unshare", ...namespaces, ...program], environment);
}
