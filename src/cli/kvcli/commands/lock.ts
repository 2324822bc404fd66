import { hostname } from "node:os";
import type { Options } from "yargs";
import { bytesOf } from "../../../client/arguments/key-bytes.ts";
import type { Client } from "../../../client/client.ts";
import type { Holder } from "../../../client/replies.ts";
import { notFound, ProgramError, usageError } from "../../../core/base/program-error.ts";
import { durationMs } from "../../../core/base/text/duration.ts";
import { ownAccount } from "../../../system/io/kernel/credentials.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import { EndSignals } from "../../../system/processes/signals.ts";
import { parseDuration } from "../../../system/text/duration.ts";
import { jsonBytes, refuseReplaced, showKey } from "../../../system/text/key-text.ts";
import type { Arguments, Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { printResult } from "../../shared/program/output.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import { interrupted, timeLimitOf, withClient } from "../../shared/session/session.ts";
import { newTtlOf, readValue, VALUE_OPTIONS } from "../data/data-options.ts";
import { holdDuring } from "./hold-during.ts";
import { jobWordsOf } from "./job-environment.ts";
import { warnOfOutage } from "./watch.ts";

const HOLD_OPTIONS: Readonly<Record<string, Options>> = {
  ...VALUE_OPTIONS,
  ttl: { type: "string", describe: "release it if the holder is unresponsive for this long [15s]" },
  "until-signal": {
    type: "boolean",
    describe: "without a command: hold it until a signal is received, even if stdin is closed",
  },
  "leave-running": {
    type: "boolean",
    describe: "release it when the command exits, and leave the command's children running",
  },
};

const YEAR_MS = 365 * 24 * 3_600_000;

/** `kvcli lock NAME [-- CMD...]`: holds a lock while a command runs, or until the input ends. */
export const lockCommand: Command = {
  usage: "lock <name> [command..]",
  data: ["name", "command"],
  job: { argument: "command", omittedWith: ["--show", "--until-signal"] },
  describe: "hold a lock while a command runs",
  details: "Without a command, the lock is held until standard input is closed.",
  positionals: {
    name: { type: "string", describe: "the lock name; each contender creates a key NAME/LEASE" },
    command: { type: "string", array: true, describe: "the command to run, after --" },
  },
  options: {
    ...HOLD_OPTIONS,
    wait: {
      type: "string",
      describe: "give up after this time, or immediately if 0; by default wait indefinitely",
    },
    value: {
      type: "string",
      describe: "describes the holder; - reads stdin, @FILE a file [USER@HOST pid PID]",
    },
    show: { type: "boolean", describe: "only show the holder and the waiters; exit code 1 if there is none" },
  },
  examples: [
    ["$0 lock backup -- ./backup.sh", "prevent concurrent backups, and return the script's exit code"],
    ["$0 lock backup --wait 0 -- ./backup.sh", "exit with code 1 immediately if the lock is held"],
    [
      `$0 lock job -- sh -c 'kvcli put job/state done --fence "$KVD_LOCK:$KVD_FENCE"'`,
      "--fence makes the cluster refuse the write once the lock is lost",
    ],
    ["$0 lock backup", "prints the fencing token, and holds the lock until Ctrl-D or Ctrl-C"],
    ["$0 lock backup --until-signal >token &", "hold it in the background; kill $! releases it"],
    ["$0 lock backup --show", "show who holds the lock, and who waits"],
  ],
  run: lock,
};

async function lock(run: Run): Promise<Result | ExitCode> {
  const name = lockNameOf(run.args);
  if (run.args.flag("show")) {
    if (run.args.texts("command").length > 0) throw usageError("--show and a command are mutually exclusive");
    return withClient(run, (client) => showHolder(client, name));
  }
  if (run.session !== undefined)
    throw usageError(
      "a kvcli prompt or script cannot hold a lock: run kvcli lock NAME -- COMMAND from your shell",
    );
  const words = heldWordsOf(run);
  const wait = waitOf(run);
  const text = run.args.optionalText("value");
  const options = {
    ...newTtlOf(run.args),
    value: text === undefined ? ownName() : await readValue(run, text),
  };
  return holdDuring(run, words, async (client, signal) => {
    const got =
      wait === 0
        ? await client.tryLock(name, { ...options, signal })
        : await client.lock(name, {
            ...options,
            signal,
            ...(wait === undefined ? {} : { timeoutMs: wait }),
          });
    if (got === undefined) {
      const message = `the lock ${showKey(Buffer.from(name))} is held by another client; see --show`;
      const details = { outcome: "not_applied", retryable: true };
      throw new ProgramError(message, { reason: "negative", code: "lock_held", details });
    }
    if (words.length === 0) printResult(run, acquiredResult(name, got));
    return { title: `the lock ${name}`, lock: got, release: () => got.release() };
  });
}

/** Such as `ann@db1 pid 4711`. */
function ownName(): string {
  return `${ownAccount()?.username ?? process.getuid?.()}@${hostname()} pid ${process.pid}`;
}

/** Undefined means no limit. */
function waitOf(run: Run): number | undefined {
  const text = run.args.optionalText("wait");
  if (text === undefined) return undefined;
  return text.trim() === "0" || durationMs(text) === 0
    ? 0
    : parseDuration(text, "--wait", { msMax: YEAR_MS });
}

function acquiredResult(
  name: string,
  { key, token, leaseId }: { readonly key: Uint8Array; readonly token: number; readonly leaseId: number },
): Result {
  return {
    kind: "lock",
    json: { name, ...jsonBytes("key", key), token, lease: leaseId },
    text: `${showKey(key)}  token=${token}  lease=${leaseId}\n`,
    value: `${token}\n`,
    byDefault: "value",
  };
}

async function showHolder(client: Client, name: string): Promise<Result> {
  const { holder, waiters, waiting, revision } = await client.lockHolder(name);
  const lines = waiting.map(({ key, value }) => `${showKey(key)}  waiting  ${showKey(value)}\n`);
  return {
    kind: "lock",
    json: {
      name,
      holder: jsonHolder(holder),
      waiters,
      waiting: waiting.map(({ key, leaseId, value }) => ({
        ...jsonBytes("key", key),
        lease: leaseId,
        ...jsonBytes("value", value),
      })),
      revision,
    },
    text:
      holder === undefined
        ? ""
        : `${showKey(holder.key)}  token=${holder.token}  waiters=${waiters}  ${showKey(holder.value)}\n${lines.join("")}`,
    value: holder === undefined ? "" : `${holder.token}\n`,
    status: holder === undefined ? EXIT_CODES.negative : EXIT_CODES.done,
  };
}

/** `kvcli elect NAME VALUE [-- CMD...]`, `elect NAME`, `elect --observe NAME`. */
export const electCommand: Command = {
  usage: "elect <name> [value] [command..]",
  data: ["name", "value", "command"],
  job: { argument: "command", omittedWith: ["--observe", "--until-signal"] },
  describe: "campaign in or observe a leader election",
  details: "Leadership is held while the command runs, or until standard input is closed.",
  positionals: {
    name: { type: "string", describe: "the election" },
    value: { type: "string", describe: "the value to publish as leader; - reads stdin, @FILE a file" },
    command: { type: "string", array: true, describe: "the command to run, after --" },
  },
  options: {
    ...HOLD_OPTIONS,
    observe: { type: "boolean", describe: "print the current leader and every change" },
  },
  examples: [
    ["$0 elect service 10.0.0.7 -- ./serve.sh", "wait to be elected, then serve while leader"],
    ["$0 elect service", "show the leader; exit code 1 if there is none"],
    ["$0 elect --observe service -o json", "print each new leader until interrupted"],
    ["$0 elect --observe service --timeout 1m", "observe for a minute, then exit with code 0"],
  ],
  run: elect,
};

async function elect(run: Run): Promise<Result | ExitCode> {
  const name = lockNameOf(run.args);
  const value = run.args.optionalText("value");
  if (run.args.flag("observe")) {
    if (value !== undefined) throw usageError("--observe does not campaign: omit the value");
    return observe(run, name);
  }
  return value === undefined ? showLeader(run, name) : campaign(run, name, value);
}

async function campaign(run: Run, name: string, text: string): Promise<ExitCode> {
  if (run.session !== undefined)
    throw usageError(
      "a kvcli prompt or script cannot hold leadership: run kvcli elect NAME VALUE -- COMMAND from your shell",
    );
  const words = heldWordsOf(run);
  const value = await readValue(run, text);
  return holdDuring(run, words, async (client, signal) => {
    const leadership = await client.campaign(name, value, { ...newTtlOf(run.args), signal });
    const { key, token, leaseId } = leadership;
    if (words.length === 0) printResult(run, resultOf(name, { key, token, leaseId, value: bytesOf(value) }));
    return { title: `the leadership of ${name}`, lock: leadership, release: () => leadership.resign() };
  });
}

async function showLeader(run: Run, name: string): Promise<Result> {
  const { holder } = await withClient(run, (client) => client.lockHolder(name));
  if (holder === undefined) {
    throw notFound(`the election ${name} has no leader`);
  }
  return resultOf(name, holder);
}

async function observe(run: Run, name: string): Promise<ExitCode> {
  using interruption = new EndSignals();
  const timeoutMs = timeLimitOf(run);
  const over = new AbortController();
  using _timer =
    timeoutMs === undefined ? undefined : new SystemTimers().after(timeoutMs, () => over.abort());
  const line = run.session === undefined ? [] : [run.session.interrupt];
  const signal = AbortSignal.any([interruption.signal, over.signal, ...line]);
  try {
    await withClient(run, async (client) => {
      for await (const holder of client.observe(name, {
        signal,
        onOutage: (error) => warnOfOutage(run, error),
      }))
        printResult(run, resultOf(name, holder));
    });
    if (run.session?.interrupt.aborted === true) throw interrupted();
    return interruption.status ?? EXIT_CODES.done;
  } catch (error) {
    if (interruption.status === undefined || error instanceof ProgramError) throw error;
    return interruption.status;
  }
}

function resultOf(name: string, holder: Omit<Holder, "fence"> | undefined): Result {
  return {
    kind: "leader",
    json: { ...jsonBytes("name", bytesOf(name)), leader: jsonHolder(holder) },
    text:
      holder === undefined
        ? "nobody\n"
        : `${showKey(holder.value)}  token=${holder.token}  lease=${holder.leaseId}\n`,
    value: [holder === undefined ? "" : holder.value, "\n"],
  };
}

/** Lock and election names must be text. */
function lockNameOf(args: Arguments): string {
  const name = args.text("name");
  if (name === "") throw usageError("a lock needs a name");
  refuseReplaced(name, "such a name cannot be typed");
  return name;
}

function heldWordsOf({ args }: Run): readonly string[] {
  const words = jobWordsOf(args);
  if (words.length > 0 && args.flag("until-signal"))
    throw usageError("--until-signal and a command are mutually exclusive");
  return words;
}

/** Null if there is no holder. */
function jsonHolder(holder: Omit<Holder, "fence"> | undefined): Json | null {
  if (holder === undefined) return null;
  const { key, token, leaseId, value } = holder;
  return { ...jsonBytes("key", key), token, lease: leaseId, ...jsonBytes("value", value) };
}
