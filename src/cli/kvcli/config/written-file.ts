// `kvcli watch --write FILE` replaces the file, and runs the command, for the first state and for the latest after each change.

import { once } from "node:events";
import { existsSync, readFileSync, statSync } from "node:fs";
import type { Client } from "../../../client/client.ts";
import type { StateReader } from "../../../client/live/live.ts";
import { nameOf, treeOf } from "../../../client/live/tree-keys.ts";
import type { Item } from "../../../client/watches/states.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import { pauseBeforeRetry } from "../../../core/calls/pause.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import type { Run } from "../../shared/program/command.ts";
import { print, printResult } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { timeLimitOf } from "../../shared/session/session.ts";
import {
  type ChangeJob,
  type CommandInput,
  endText,
  inputOf,
  runForChange,
  unchanged,
} from "../commands/watch-command.ts";
import { QUIET_TIMES_MAX } from "../data/bursts.ts";
import { changeFields, changeResult, changeWords } from "../data/change-lines.ts";
import { jsonRecord } from "../data/record-text.ts";
import { modeOf, writeWatched } from "../data/watched-file.ts";
import { type Followed, Follower } from "./follower.ts";

const EMPTY_OBJECT = "{}\n";

export interface Writing extends Pick<Followed<unknown>, "keys" | "signal"> {
  readonly job: ChangeJob | undefined;
  readonly quietMs: number | undefined;
}

/** What a state means for the file, the command and the output. */
interface Delivery {
  readonly content: Uint8Array;
  readonly input: CommandInput;
  readonly result: Result;
}

/** Made only for the states that are delivered. Undefined until a watched key first exists. */
type Pending = (() => Delivery) | undefined;

export async function keepWritten(
  run: Run,
  client: Client,
  { keys, signal, job, quietMs }: Writing,
): Promise<void> {
  const read = "key" in keys ? keyReader(run, keys.key) : prefixReader(run, keys.prefix);
  using follower = await Follower.start(run, client, { keys, read, signal });
  if (follower === undefined) return;
  const limitMs = timeLimitOf(run);
  using _timer =
    limitMs === undefined ? undefined : new SystemTimers().after(limitMs, () => follower[Symbol.dispose]());
  await deliverAll(run, follower, { keys, signal, job, quietMs });
}

async function deliverAll(
  run: Run,
  follower: Follower<Pending>,
  { signal, job, quietMs }: Writing,
): Promise<void> {
  const isOnce = run.args.flag("once");
  let failure: ProgramError | undefined;
  if (follower.value === undefined)
    print(run, { note: "kvcli: the key does not exist; the file will be written once it does\n" });
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    const { value, outdated } = follower;
    failure = value && (await deliver(run, value(), job).then(() => undefined, asProgramError));
    // Interruption by Ctrl-C does not count as a failure.
    if (signal.aborted) return;
    // A file that was never written is a mistake in the command line.
    if (failure && (isOnce || (isFirst && failure.code !== "command_failed"))) throw failure;
    if (isOnce && !isFirst) return;
    if (failure) await follower.retry(failure.message, outdated);
    else if (!outdated.aborted) await once(outdated, "abort");
    if (quietMs !== undefined) await untilQuiet(follower, quietMs);
    if (follower.hasEnded && follower.value === value) break;
  }
  if (!signal.aborted && (failure || isOnce)) throw failure ?? unchanged();
}

function asProgramError(error: unknown): ProgramError {
  if (error instanceof ProgramError) return error;
  throw error;
}

async function untilQuiet(follower: Follower<Pending>, quietMs: number): Promise<void> {
  const endMs = performance.now() + QUIET_TIMES_MAX * quietMs;
  for (let isQuiet = false; !isQuiet && !follower.hasEnded && performance.now() < endMs;) {
    const { outdated } = follower;
    await pauseBeforeRetry(new SystemTimers(), Math.min(quietMs, endMs - performance.now()), outdated);
    isQuiet = !outdated.aborted;
  }
}

async function deliver(
  run: Run,
  { content, input, result }: Delivery,
  job: ChangeJob | undefined,
): Promise<void> {
  await writeWatched(run.args.text("write"), content, modeOf(run.args));
  if (job === undefined) printResult(run, result);
  const end = job && (await runForChange(job, input, run.terminal));
  await run.terminal.flushed();
  if (end === undefined || (end.kind === "status" && end.status === 0)) return;
  const revision = input.variables["KVD_REVISION"];
  throw new ProgramError(
    `the command ${endText(end)}${revision === undefined ? "" : ` at revision ${revision}`}`,
    {
      reason: "local",
      code: "command_failed",
      details: revision === undefined ? {} : { revision: Number(revision) },
    },
  );
}

/** The file keeps the last value of a deleted key. */
function keyReader(run: Run, key: Uint8Array): StateReader<Pending> {
  let last: Uint8Array | undefined;
  return ({ items, revision = 0, cursor, change: reported }) => {
    const [item] = items.values();
    const content = item?.value ?? last;
    last = content;
    if (content === undefined) return undefined;
    // A key that vanished while the watch was down has no event.
    const change = reported ?? {
      kind: "delete",
      key,
      revision,
      previousRevision: 0,
      time: undefined,
      author: undefined,
    };
    return () => ({
      content,
      input: inputOf({ ...change, endsRevision: true }),
      result: {
        ...changeResult(run, change),
        json: () => ({
          ...changeFields(change, { previous: undefined, cursor }, jsonRecord),
          ends_revision: true,
        }),
        text: `${changeWords(change).join("  ")}\n`,
      },
    });
  };
}

function prefixReader({ args }: Run, prefix: Uint8Array): StateReader<Pending> {
  const file = args.optionalPath("write") ?? "";
  const size = existsSync(file) ? statSync(file).size : 0;
  const isEmpty = size === 0 || (size === EMPTY_OBJECT.length && readFileSync(file, "utf8") === EMPTY_OBJECT);
  let mayBeMisspelled = !isEmpty && !args.flag("allow-empty");
  const jsonOf = ({ value }: Item): unknown => utf8Text(value) ?? jsonBytes("value", value);
  const lines = new WeakMap<Item, string>();
  const lineOf = (item: Item): string =>
    `  ${JSON.stringify(nameOf(item.key, prefix))}: ${JSON.stringify(jsonOf(item))}`;
  return ({ items, revision }) => {
    const keys = items.size;
    if (keys === 0 && mayBeMisspelled)
      throw new Error("the file is kept; check the prefix, or add --allow-empty");
    mayBeMisspelled = false;
    const sorted = [...items].sort(([left], [right]) => (left < right ? -1 : 1)).map(([, item]) => item);
    const tree = args.flag("nested") ? treeOf(sorted, prefix, jsonOf) : undefined;
    const members = tree ? [] : sorted.map((item) => lines.getOrInsertComputed(item, lineOf));
    return () => {
      const flat = keys === 0 ? EMPTY_OBJECT : `{\n${members.join(",\n")}\n}\n`;
      const content = Buffer.from(tree ? `${JSON.stringify(tree, null, 2)}\n` : flat);
      const text = `written  keys=${keys}${revision === undefined ? "" : `  rev=${revision}`}\n`;
      return {
        content,
        input: { variables: { KVD_REVISION: revision?.toString() }, stdin: content },
        result: { kind: "snapshot", json: { keys, revision: revision ?? null }, text, value: content },
      };
    };
  };
}
