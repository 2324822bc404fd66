import { type Item, statesOf } from "../../../client/watches/states.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { Timer } from "../../../core/base/seams.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Run } from "../../shared/program/command.ts";
import { printResult } from "../../shared/program/output.ts";
import { timeLimitOf } from "../../shared/session/session.ts";
import { type ChangeJob, endText, runForChange } from "../commands/watch-command.ts";
import { closeInTime, type Follower, unchanged } from "../commands/watch-follower.ts";
import { bursts } from "../data/bursts.ts";
import { writeWatched } from "../data/watched-file.ts";

/** One state of a prefix, as the text of a JSON object. */
interface Snapshot {
  readonly content: Uint8Array;
  readonly keys: number;
  /** Undefined if the prefix spans groups. */
  readonly revision: number | undefined;
}

/** `kvcli watch --prefix P --write FILE`: replaces the file, and runs the command, for the first state and each new one. */
export async function keepSnapshot(run: Run, prefix: Uint8Array, follower: Follower): Promise<void> {
  const { watch, signal, job, quietMs } = follower;
  const file = run.args.optionalPath("write") ?? "";
  const snapshots = snapshotsOf(run, prefix, follower);
  try {
    for await (const snapshot of quietMs === undefined
      ? snapshots
      : bursts(snapshots, quietMs, (_, later) => later)) {
      if (signal.aborted) return;
      const { content, keys, revision } = snapshot;
      await writeWatched(file, content);
      const text = `written  keys=${keys}${revision === undefined ? "" : `  rev=${revision}`}\n`;
      if (job === undefined)
        printResult(run, {
          kind: "snapshot",
          json: { keys, revision: revision ?? null },
          text,
          value: content,
        });
      else await execute(run, job, snapshot, signal);
      await run.terminal.flushed();
    }
  } finally {
    watch.close();
    await snapshots.return(undefined);
  }
}

async function* snapshotsOf(
  run: Run,
  prefix: Uint8Array,
  { watch, signal, onReady }: Follower,
): AsyncGenerator<Snapshot> {
  const lines = new WeakMap<Item, string>();
  const cachedLineOf = (item: Item) => lines.getOrInsertComputed(item, () => lineOf(item, prefix));
  let timer: Timer | undefined;
  let isFirst = true;
  try {
    for await (const { items, revision, isNew } of statesOf(watch)) {
      onReady();
      timer ??= closeInTime(watch, timeLimitOf(run));
      if (!isNew) continue;
      const members = [...items]
        .sort(([left], [right]) => (left < right ? -1 : 1))
        .map(([, item]) => cachedLineOf(item));
      const content = Buffer.from(items.size === 0 ? "{}\n" : `{\n${members.join(",\n")}\n}\n`);
      yield { content, keys: items.size, revision };
      if (!isFirst && run.args.flag("once")) return;
      isFirst = false;
    }
  } finally {
    timer?.cancel();
  }
  if (!signal.aborted && run.args.flag("once")) throw unchanged();
}

async function execute(
  run: Run,
  job: ChangeJob,
  { content, revision }: Snapshot,
  signal: AbortSignal,
): Promise<void> {
  const end = await runForChange(
    job,
    { variables: { KVD_REVISION: revision?.toString() }, stdin: content },
    run.terminal,
  );
  // Interruption by Ctrl-C does not count as a command failure.
  if (signal.aborted || (end.kind === "status" && end.status === 0)) return;
  const message = `the command ${endText(end)}${revision === undefined ? "" : ` at revision ${revision}`}`;
  throw new ProgramError(message, { reason: "local", code: "command_failed", details: { revision } });
}

/** Names stay flat, because a key and a folder of the same name could not both be nested. */
function lineOf({ key, value }: Item, prefix: Uint8Array): string {
  const name = utf8Text(key.subarray(prefix.length));
  if (name === undefined)
    throw new ProgramError(`the key ${showKey(key)} is not UTF-8, so JSON cannot name it: delete it`, {
      reason: "refused",
      code: "bad_value",
    });
  return `  ${JSON.stringify(name)}: ${JSON.stringify(utf8Text(value) ?? jsonBytes("value", value))}`;
}
