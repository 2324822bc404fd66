import { type ChildProcessByStdio, spawn } from "node:child_process";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { REPOSITORY } from "../repository.ts";

export interface Ended {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs one of the programs in bin/ to its end; kills it after `timeoutMs`, and then `status` is null. */
export function runProgram(
  name: "kvd" | "kvcli" | "kvadm" | "kvlab",
  args: readonly string[],
  options: {
    readonly timeoutMs?: number;
    readonly environment?: Readonly<Record<string, string>>;
    /** Another built checkout than this one. */
    readonly checkout?: string;
    /** Runs in place of the program's file. */
    readonly script?: string | undefined;
  } = {},
): Promise<Ended> {
  const env = { ...process.env, ...options.environment };
  const script = options.script ?? join(options.checkout ?? REPOSITORY, "bin", name);
  const child = spawn(process.execPath, [script, ...args], {
    env,
    stdio: ["ignore", "pipe", "pipe"],
  });
  const timer = setTimeout(() => child.kill("SIGKILL"), options.timeoutMs ?? 20_000);
  return endOf(child).finally(() => clearTimeout(timer));
}

/** Waits for a program that was just started, and returns its status and output. */
export function endOf(child: ChildProcessByStdio<null, Readable, Readable>): Promise<Ended> {
  let stdout = "";
  let stderr = "";
  child.stdout.on("data", (chunk) => {
    stdout += String(chunk);
  });
  child.stderr.on("data", (chunk) => {
    stderr += String(chunk);
  });
  return new Promise((resolve) => {
    child.on("close", (status) => resolve({ status, stdout, stderr }));
  });
}
