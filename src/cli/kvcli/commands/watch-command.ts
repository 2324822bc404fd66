import { spawn } from "node:child_process";
import type { Readable } from "node:stream";
import type { KeyChange, PutChange, WatchEvent } from "../../../client/replies.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import type { Timer } from "../../../core/base/seams.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import { inheritingNohup } from "../../../system/processes/nohup.ts";
import { onSignals } from "../../../system/processes/signals.ts";
import { refuseReplaced } from "../../../system/text/key-text.ts";
import type { Run } from "../../shared/program/command.ts";
import type { Terminal } from "../../shared/terminal/terminal.ts";
import { jobEnvironment } from "./job-environment.ts";

/** If the output is still open this long after the command's exit, a background process is holding it. */
const CLOSE_MS = 100;

export function endText(end: CommandEnd): string {
  switch (end.kind) {
    case "status":
      return `exited with code ${end.status}`;
    case "signal":
      return `was terminated by ${end.signal}`;
    case "failed":
      return `could not be run (${end.message})`;
  }
}

export function unchanged(): ProgramError {
  return new ProgramError("timed out waiting for a change", { reason: "negative", code: "unchanged" });
}

/** The shell command of `--exec`. */
export interface ChangeJob {
  readonly command: string;
  readonly environment: Terminal["environment"];
}

/** Throws a usage error if the command could not run as written. */
export async function changeJobOf(run: Run): Promise<ChangeJob | undefined> {
  const command = run.args.optionalText("exec");
  if (command === undefined) return undefined;
  if (command.trim() === "") throw usageError("--exec is empty: specify a command");
  refuseReplaced(command, "such a command cannot be passed on");
  return { command, environment: await jobEnvironment(run) };
}

export type Change = Exclude<WatchEvent, { kind: "progress" }>;

/** How a command terminated: with an exit code or by a signal. */
type CommandEnd =
  | { readonly kind: "status"; readonly status: number }
  | { readonly kind: "signal"; readonly signal: string }
  /** The command failed to start. */
  | { readonly kind: "failed"; readonly message: string };

/** What a command receives. An undefined variable is removed from its environment. */
export interface CommandInput {
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly stdin: Uint8Array | undefined;
}

/** Runs a shell command for a change and waits for it. */
export function runForChange(
  { command, environment }: ChangeJob,
  { variables, stdin }: CommandInput,
  terminal: Terminal,
): Promise<CommandEnd> {
  const env = { ...environment, ...variables };
  const child = spawn(...inheritingNohup("/bin/sh", ["-c", command]), {
    env,
    stdio: ["pipe", "pipe", "pipe"],
  });
  child.stdout.on("data", (data: Uint8Array) => terminal.out(data));
  child.stderr.setEncoding("utf8").on("data", (text: string) => terminal.err(text));
  // The command does not have to read its input.
  child.stdin.on("error", () => undefined);
  child.stdin.end(stdin);
  const handOverOutputs = (): void => {
    handOver(child.stdout, 1);
    handOver(child.stderr, 2);
  };
  // SIGTERM ends kvcli at once, and the command continues. If kvcli has not yet written the whole value to it, the command
  // gets the signal too, because it would otherwise read a truncated value.
  const release = onSignals(["SIGTERM"], (signal) => {
    if (child.stdin.writableLength > 0) child.kill(signal);
    handOverOutputs();
    release();
    process.kill(process.pid, signal);
  });
  return new Promise<CommandEnd>((resolve) => {
    child.on("error", (error) => resolve({ kind: "failed", message: error.message }));
    let timer: Timer | undefined;
    child.on("exit", () => {
      timer = new SystemTimers().after(CLOSE_MS, handOverOutputs);
    });
    child.on("close", (status, signal) => {
      timer?.cancel();
      if (status !== null) resolve({ kind: "status", status });
      else resolve({ kind: "signal", signal: signal ?? "unknown" });
    });
  }).finally(release);
}

/** Forwards remaining output through `cat`. Without a reader, the writer would get SIGPIPE after kvcli exits. */
function handOver(output: Readable, descriptor: number): void {
  if (output.destroyed) return;
  spawn("cat", { stdio: [output, descriptor, "ignore"], detached: true })
    .on("error", () => undefined)
    .unref();
  output.destroy();
}

/** `KVD_KEY` is omitted if an environment variable cannot hold the key. */
export function inputOf(change: KeyChange & Pick<Change, "endsRevision">): CommandInput {
  const key = utf8Text(change.key);
  const variables = {
    KVD_EVENT: change.kind,
    KVD_REVISION: `${change.revision}`,
    KVD_ENDS_REVISION: change.endsRevision ? "1" : "0",
    KVD_KEY: key === undefined || key.includes("\0") ? undefined : key,
    KVD_KEY_B64: change.key.toBase64(),
    ...(change.kind === "put" ? putVariables(change) : { KVD_VERSION: undefined, KVD_LEASE: undefined }),
  };
  return { variables, stdin: change.kind === "put" ? change.record.value : undefined };
}

function putVariables({ record }: Pick<PutChange, "record">): Readonly<Record<string, string | undefined>> {
  return {
    KVD_VERSION: `${record.version}`,
    KVD_LEASE: record.leaseId === 0 ? undefined : `${record.leaseId}`,
  };
}
