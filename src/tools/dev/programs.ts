import { execFile, spawn } from "node:child_process";
import { constants, openSync } from "node:fs";
import { join } from "node:path";
import { closing } from "../../system/files/descriptors.ts";
import { PACKAGE_ROOT } from "../../system/io/package-root.ts";
import type { ProcessIdentity } from "../../system/processes/process-identity.ts";
import { identify } from "../../system/processes/process-identity.ts";

/** The executables from the same build as this module. */
const BIN = join(PACKAGE_ROOT, "bin");

/** Runs `kvd` or `kvadm` to completion. On failure, rejects with its error message. */
export function runToEnd(program: "kvd" | "kvadm", args: readonly string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = { env: cleanEnvironment() };
    execFile(process.execPath, [join(BIN, program), ...args], options, (error, _stdout, stderr) => {
      if (error === null) resolve();
      else reject(new Error(explanation(program, stderr) ?? error.message, { cause: error }));
    });
  });
}

/** Strips the program name prefix from stderr, because the caller adds its own. */
function explanation(program: string, stderr: string): string | undefined {
  const text = stderr.trim();
  if (text === "") return undefined;
  const prefix = `${program}: `;
  return text.startsWith(prefix) ? text.slice(prefix.length) : text;
}

/** Starts a program that outlives this process, and appends its stderr to the file `log`. */
export function startDaemon(
  args: readonly string[],
  log: string,
  program: "kvd" | "kvadm" = "kvd",
  user: { readonly uid?: number; readonly gid?: number } = {},
): ProcessIdentity {
  const { O_APPEND, O_CREAT, O_NOFOLLOW, O_WRONLY } = constants;
  using output = closing(
    openSync(log, O_WRONLY | O_CREAT | O_APPEND | (user.uid === undefined ? 0 : O_NOFOLLOW)),
  );
  const child = spawn(process.execPath, [join(BIN, program), ...args], {
    ...user,
    detached: true,
    stdio: ["ignore", "ignore", output.fd],
    env: cleanEnvironment(),
  });
  child.unref();
  const identity = child.pid === undefined ? undefined : identify(child.pid);
  if (identity === undefined) throw new Error(`${program} could not be started; see ${log}`);
  return identity;
}

/** Omits the caller's own node settings, which must not affect these nodes. */
function cleanEnvironment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("KVD_")));
}
