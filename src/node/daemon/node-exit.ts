// The ways in which a node's process ends. Each writes the reason to the log first.

import { diskFaultOf } from "../../core/base/disk-fault.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { machineLimitOf } from "../../core/base/machine-limit.ts";
import type { Fatal } from "../../core/base/seams.ts";
import { isJournalStream } from "../../system/processes/journal.ts";
import type { Log } from "../runtime/base/log.ts";
import type { NodeDeps, Retire } from "../runtime/base/node-deps.ts";
import type { Config } from "../settings/config.ts";
import { markQuarantined, markRetired } from "../storage/directory/directory-contents.ts";
import { groupPath } from "../storage/group-directory.ts";
import { openLog } from "./log-lines.ts";
import { LogOutput } from "./log-output.ts";
import { NodeRecords } from "./node-records.ts";

/** Dependencies supplied by the program that starts the node. */
export interface Surroundings {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Writes to stderr. */
  err(text: string): void;
}

/** Terminates the process with the exit code for this reason. */
export type Exit = (reason: "removed" | "unhealthy" | "local") => never;

/** The log, its output and the records, which must be flushed before the process ends. */
export interface Diagnostics {
  readonly log: Log;
  readonly output: LogOutput;
  readonly records: NodeRecords;
}

export function openDiagnostics(
  terminal: Surroundings,
  config: Config,
  { clock, timers }: Pick<NodeDeps, "clock" | "timers">,
): Diagnostics {
  const output = new LogOutput(process.stderr.fd, { timers, fallback: (line) => terminal.err(line) });
  const log = openLog({
    least: config.log_level,
    format: config.log_format,
    isJournal: isJournalStream(terminal.environment["JOURNAL_STREAM"], process.stderr.fd),
    write: (line) => output.write(line),
    wallMs: () => clock.wallMs(),
  });
  return { log, output, records: new NodeRecords(config) };
}

/**
 * Kills this process, so that it sends nothing more (I33) and the supervisor restarts it. A normal exit would wait
 * for the failed disk. The kernel ignores this SIGKILL for pid 1 of a container, so an abort follows.
 */
export function failStop(diagnostics: Diagnostics): Fatal {
  return (reason, cause) => {
    logFatal(diagnostics, reason, cause);
    diagnostics.records.onFault(reason);
    process.kill(process.pid, "SIGKILL");
    process.abort();
  };
}

/**
 * Marks the directory as retired and exits with a code that prevents a restart. The mark is needed because each start
 * increments a counter: a stale copy that was refused once would look current the next time.
 */
export function retirement(diagnostics: Diagnostics, directory: string, exit: Exit): Retire {
  return (why, reason) => {
    if (why === "removed") diagnostics.log("warning", "removed", { reason });
    else logFatal(diagnostics, reason, undefined);
    markRetired(directory, reason);
    return exit(why === "removed" ? why : "unhealthy");
  };
}

/** Marks the state as wrong and kills the process. After a restart the node votes but serves no clients. */
export function quarantining(diagnostics: Diagnostics, directory: string): NodeDeps["quarantine"] {
  const end = failStop(diagnostics);
  return (reason, group) => {
    markQuarantined(groupPath(directory, group), reason);
    const which = group === ROOT_GROUP ? "" : ` --group ${group}`;
    return end(`${reason}: this node is fenced when it restarts; kvadm refetch${which}`);
  };
}

export function logFatal({ log, output }: Diagnostics, reason: string, cause: unknown): void {
  const detail = cause instanceof Error ? (cause.stack ?? cause.message) : String(cause ?? "");
  const [limit, fault] = [machineLimitOf(cause), diskFaultOf(cause)];
  const named = fault === undefined ? reason : `${reason}: ${fault.text}`;
  log("error", "fatal", {
    reason: limit === undefined ? named : `resource limit reached: ${limit}`,
    detail: detail.replaceAll("\n", " | "),
  });
  output.handOver();
}

export function endOnBugs(records: NodeRecords, fatal: Fatal): void {
  const end = (error: unknown) =>
    fatal(diskFaultOf(error) ? "a file cannot be used" : "a broken invariant", error);
  process.once("uncaughtException", (error) => {
    records.flushTrace();
    end(error);
  });
  process.once("unhandledRejection", end);
}

export async function finish({ log, output, records }: Diagnostics): Promise<never> {
  await records.close();
  log("info", "stopped", {});
  output.handOver();
  // All work is done, and a native storage thread must not delay the exit.
  process.exit(0);
}
