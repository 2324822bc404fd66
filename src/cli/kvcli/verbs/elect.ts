import { bytesOf } from "../../../client/arguments/key-bytes.ts";
import type { Holder } from "../../../client/replies.ts";
import { SystemTimers } from "../../../io/system-timers.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { printResult } from "../../shared/program/output.ts";
import { notFound, ProgramError, usageError } from "../../shared/program/program-error.ts";
import type { Result } from "../../shared/program/result.ts";
import { EndSignals } from "../../shared/program/signals.ts";
import { readValue } from "../../shared/session/data-options.ts";
import { interrupted, namedTimeoutOf, withClient } from "../../shared/session/session.ts";
import { jsonBytes, showKey } from "../../shared/syntax/key-text.ts";
import { holdDuring } from "../exec/hold-during.ts";
import { HOLD_OPTIONS, heldWordsOf, jsonHolder, lockNameOf, ttlOptionOf } from "./lock-options.ts";
import { warnOfOutage } from "./watch.ts";

/** `kvcli elect NAME VALUE [-- CMD...]`, `elect NAME`, `elect --observe NAME`. */
export const electCommand: Command = {
  usage: "elect <name> [value] [command..]",
  describe: "lead while a command runs, or until the input ends; or see who leads",
  positionals: {
    name: { type: "string", describe: "the election" },
    value: { type: "string", describe: "the value to publish as leader; - reads stdin, @FILE a file" },
    command: { type: "string", array: true, describe: "the command to run, after --" },
  },
  options: {
    ...HOLD_OPTIONS,
    observe: { type: "boolean", describe: "print who leads, now and whenever it changes" },
  },
  examples: [
    ["$0 elect service 10.0.0.7 -- ./serve.sh", "waits its turn; serves as long as it leads"],
    ["$0 elect service", "show the leader; status 1 if there is none"],
    ["$0 elect --observe service -o json", "a line for each leader, until Ctrl-C"],
    ["$0 elect --observe service --timeout 1m", "observe for a minute, then exit with status 0"],
  ],
  run: elect,
};

async function elect(run: Run): Promise<Result | ExitCode> {
  const name = lockNameOf(run.args);
  const value = run.args.optionalText("value");
  if (run.args.flag("observe")) {
    if (value !== undefined) throw usageError("--observe does not campaign: leave the value out");
    return observe(run, name);
  }
  return value === undefined ? show(run, name) : campaign(run, name, value);
}

async function campaign(run: Run, name: string, text: string): Promise<ExitCode> {
  if (run.session !== undefined)
    throw usageError(
      "a kvcli prompt or script cannot hold a leadership: run kvcli elect NAME VALUE -- COMMAND from your shell",
    );
  const words = heldWordsOf(run.args);
  if (text === "-" && words.length === 0)
    throw usageError(
      "reading the value from stdin would end the leadership at once: name a command after --",
    );
  const value = await readValue(run, text);
  return holdDuring(run, words, async (client, signal) => {
    const leadership = await client.campaign(name, value, { ...ttlOptionOf(run.args), signal });
    const { key, token, leaseId } = leadership;
    if (words.length === 0) printResult(run, resultOf(name, { key, token, leaseId, value: bytesOf(value) }));
    return { title: `the leadership of ${name}`, lock: leadership, release: () => leadership.resign() };
  });
}

async function show(run: Run, name: string): Promise<Result> {
  const { holder } = await withClient(run, (client) => client.lockHolder(name));
  if (holder === undefined) {
    throw notFound(`the election ${name} has no leader`);
  }
  return resultOf(name, holder);
}

async function observe(run: Run, name: string): Promise<ExitCode> {
  const interruption = new EndSignals();
  const timeoutMs = namedTimeoutOf(run);
  const over = new AbortController();
  const timer = timeoutMs === undefined ? undefined : new SystemTimers().after(timeoutMs, () => over.abort());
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
  } finally {
    timer?.cancel();
    interruption.release();
  }
}

function resultOf(name: string, holder: Holder | undefined): Result {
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
