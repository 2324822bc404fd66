import { durationMs } from "../../../base/duration.ts";
import type { Client } from "../../../client/client.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { printResult } from "../../shared/program/output.ts";
import { ProgramError, usageError } from "../../shared/program/program-error.ts";
import type { Result } from "../../shared/program/result.ts";
import { readValue } from "../../shared/session/data-options.ts";
import { withClient } from "../../shared/session/session.ts";
import { parseDuration } from "../../shared/syntax/duration.ts";
import { jsonBytes, showKey } from "../../shared/syntax/key-text.ts";
import { holdDuring } from "../exec/hold-during.ts";
import { HOLD_OPTIONS, heldWordsOf, jsonHolder, lockNameOf, ttlOptionOf } from "./lock-options.ts";

const YEAR_MS = 365 * 24 * 3_600_000;

/** `kvcli lock NAME [-- CMD...]`: holds a lock while a command runs, or until the input ends. */
export const lockCommand: Command = {
  usage: "lock <name> [command..]",
  describe: "hold a lock while a command runs, or until the input ends",
  positionals: {
    name: { type: "string", describe: "the lock; each contender has a key NAME/LEASE" },
    command: { type: "string", array: true, describe: "the command to run, after --" },
  },
  options: {
    ...HOLD_OPTIONS,
    wait: {
      type: "string",
      describe: "give up after this time, or at once with 0; by default wait indefinitely",
    },
    value: { type: "string", describe: "a value that describes the holder; - reads stdin, @FILE a file" },
    show: { type: "boolean", describe: "only show the holder; status 1 if there is none" },
  },
  examples: [
    ["$0 lock backup -- ./backup.sh", "one backup at a time; its exit status is passed on"],
    ["$0 lock backup --wait 0 -- ./backup.sh", "exit with status 1 at once if the lock is taken"],
    [
      `$0 lock job -- sh -c 'kvcli put job/state done --fence "$KVD_LOCK:$KVD_FENCE"'`,
      "a write that is refused once the lock is lost",
    ],
    ["$0 lock backup", "prints the fencing token, and holds the lock until Ctrl-D or Ctrl-C"],
    ["$0 lock backup --show", "show the holder and the number of waiters"],
  ],
  run: lock,
};

async function lock(run: Run): Promise<Result | ExitCode> {
  const name = lockNameOf(run.args);
  if (run.args.flag("show")) return withClient(run, (client) => show(client, name));
  if (run.session !== undefined)
    throw usageError(
      "a kvcli prompt or script cannot hold a lock: run kvcli lock NAME -- COMMAND from your shell",
    );
  const words = heldWordsOf(run.args);
  const wait = waitOf(run);
  const text = run.args.optionalText("value");
  const value = text === undefined ? undefined : await readValue(run, text);
  const options = { ...ttlOptionOf(run.args), ...(value === undefined ? {} : { value }) };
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
      throw new ProgramError(message, { exitCode: EXIT_CODES.negative, code: "lock_held", details });
    }
    if (words.length === 0) printResult(run, acquiredResult(name, got));
    return { title: `the lock ${name}`, lock: got, release: () => got.release() };
  });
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

async function show(client: Client, name: string): Promise<Result> {
  const { holder, waiters, revision } = await client.lockHolder(name);
  return {
    kind: "lock",
    json: { name, holder: jsonHolder(holder), waiters, revision },
    text:
      holder === undefined
        ? ""
        : `${showKey(holder.key)}  token=${holder.token}  waiters=${waiters}  ${showKey(holder.value)}\n`,
    value: holder === undefined ? "" : `${holder.token}\n`,
    status: holder === undefined ? EXIT_CODES.negative : EXIT_CODES.done,
  };
}
