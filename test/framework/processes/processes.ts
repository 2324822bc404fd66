import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";

export type CommandLine = readonly [program: string, ...args: string[]];

const OUTPUT_CHARACTERS_MAX = 2000;
const children = new Set<ChildProcess>();
const leftovers: string[] = [];

process.on("exit", () => {
  for (const child of children) child.kill("SIGKILL");
  for (const path of leftovers) rmSync(path, { recursive: true, force: true, maxRetries: 5 });
});

export function removeAtExit(path: string): void {
  leftovers.push(path);
}

/** Makes a temporary directory that is removed when this process exits. */
export function scratchDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), "kvd-bench-"));
  removeAtExit(path);
  return path;
}

export function isInstalled(program: string): boolean {
  return (process.env["PATH"] ?? "")
    .split(delimiter)
    .some((directory) => existsSync(join(directory, program)));
}

/** Starts a child that is killed when this process exits. */
export function startChild([program, ...args]: CommandLine, options: SpawnOptions): ChildProcess {
  const child = spawn(program, args, { ...options, env: { ...process.env, ...options.env } });
  children.add(child);
  child.once("exit", () => children.delete(child));
  return child;
}

/** Signals the child if it is running, and waits until it has exited. */
export async function endChild(child: ChildProcess, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
  if (child.kill(signal)) await once(child, "exit");
}

/** Runs a program to its end and returns its stdout. Rejects with its last output when it fails. */
export async function outputOf(command: CommandLine, options: SpawnOptions = {}): Promise<string> {
  const child = startChild(command, { ...options, stdio: ["ignore", "pipe", "pipe"] });
  const output = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const)
    child[name]?.setEncoding("utf8").on("data", (text: string) => {
      output[name] += text;
    });
  const [status] = await once(child, "close");
  if (status === 0) return output.stdout.trim();
  const last = (output.stdout + output.stderr).trim().slice(-OUTPUT_CHARACTERS_MAX);
  throw new Error(`${command.join(" ")} failed: ${last}`);
}
