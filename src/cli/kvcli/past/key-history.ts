// A key's newest changes come from its chain in the history, which needs no leader and stops at `--limit`. All older ones are read
// as those of any period, and reversed.

import type { Client } from "../../../client/client.ts";
import type { HistoryOptions } from "../../../client/options.ts";
import type { KeyChange } from "../../../client/replies.ts";
import { hasCode, KvdError } from "../../../core/base/errors.ts";
import { notFound } from "../../../core/base/program-error.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Write } from "../../../tools/history/writes.ts";
import type { Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { printResult } from "../../shared/program/output.ts";
import { withClient } from "../../shared/session/session.ts";
import { changeResult } from "../data/change-lines.ts";
import { readOptionsOf } from "../data/data-options.ts";
import { decoderOf } from "../kube/options.ts";
import { hasChanges, type Missing, type Period, periodOf, readPeriod } from "./period-history.ts";
import { atOf, tellRevisionAt } from "./points.ts";

const LIMIT_MAX = 1_000_000_000;
/** The memory for reversing the older changes. */
const OLDER_BYTES_MAX = 256 * 1024 * 1024;
const WRITE_OVERHEAD_BYTES = 1024;
const NOTHING_MISSING: Missing = { gaps: [], reason: "" };

/** `kvcli history KEY`, newest first. */
export async function keyHistory(run: Run): Promise<ExitCode> {
  const limit = run.args.integer("limit", 1, LIMIT_MAX) ?? LIMIT_MAX;
  const before = run.args.integer("before", 1, Number.MAX_SAFE_INTEGER);
  const options = { ...readOptionsOf(run), limit, ...(before && { before }), ...(await atOf(run, "before")) };
  const period = await periodOf(run);
  const { root: key, since } = period;
  const decoder = await decoderOf(run);
  const resultOf = decoder?.decodedChange ?? changeResult;
  let count = 0;
  let oldest: KeyChange | undefined;
  // A change is printed once the one before it is known, because a decoded one shows their difference.
  const add = (change: KeyChange): void => {
    if (oldest !== undefined)
      printResult(run, resultOf(run, oldest, decoder && change.kind === "put" ? change.record : undefined));
    oldest = change;
    count++;
  };
  const missing = await withClient(run, async (client) => {
    let replaced: KeyRecord | undefined;
    try {
      await readRetained(run, client, { ...options, key }, add);
      const last = (oldest?.revision ?? before ?? Number.POSITIVE_INFINITY) - 1;
      if (oldest && (decoder || oldest.kind === "delete")) replaced = await recordBefore(run, client, oldest);
      if (count === limit) return NOTHING_MISSING;
      const untilMs = Math.min(period.untilMs, oldest?.time?.getTime() ?? period.untilMs);
      const older = await readOlder(run, client, { ...period, untilMs, last }, limit - count);
      for (const write of older.writes) add(changeOf(write));
      if (older.writes.length > 0)
        replaced = decoder || oldest?.kind === "delete" ? older.writes.at(-1)?.records?.previous : undefined;
      return older.missing;
    } finally {
      if (oldest !== undefined) printResult(run, resultOf(run, oldest, replaced));
    }
  });
  if (hasChanges(run, count, missing)) return EXIT_CODES.done;
  throw notFound(`${showKey(key)}: no changes found since ${since.toISOString()}`, jsonBytes("key", key));
}

/** Reads nothing if the requested end precedes the history. */
async function readRetained(
  run: Run,
  client: Client,
  { key, ...options }: HistoryOptions & { readonly key: Uint8Array },
  add: (change: KeyChange) => void,
): Promise<void> {
  try {
    await tellRevisionAt(run, client, { key, ...options });
    for await (const change of client.history(key, options)) add(change);
  } catch (error) {
    if (!hasCode(error, "compacted")) throw error;
  }
}

/** The last `limit` writes up to the period's last revision, newest first. */
async function readOlder(
  run: Run,
  client: Client,
  period: Period & { readonly last: number },
  limit: number,
) {
  const fromMs = period.since.getTime();
  const writes = new Set<Write>();
  let [bytes, droppedMs] = [0, 0];
  const keep = (write: Write): void => {
    writes.add(write);
    bytes += bytesOf(write);
    for (const first of writes) {
      if (writes.size <= limit && bytes <= OLDER_BYTES_MAX) return;
      if (writes.size <= limit) droppedMs = first.time?.getTime() ?? 0;
      writes.delete(first);
      bytes -= bytesOf(first);
    }
  };
  const missing = await (fromMs > period.untilMs
    ? NOTHING_MISSING
    : readPeriod(run, client, period, async (page) =>
        page.filter(({ revision }) => revision <= period.last).forEach(keep),
      ).catch((error: unknown): Missing => {
        const isOutage = error instanceof KvdError && error.failure.retryable;
        if (!isOutage || (readOptionsOf(run).consistency ?? "linearizable") === "linearizable") throw error;
        return { gaps: [{ fromMs, untilMs: Math.min(period.untilMs, Date.now()) }], reason: error.message };
      }));
  // A gap before the last of these changes hides none that was asked for.
  const firstMs = writes.size === limit ? (writes.values().next().value?.time?.getTime() ?? 0) : 0;
  const tooMany = {
    gaps: [{ fromMs, untilMs: droppedMs }],
    reason: "they are too many; --since lists all, oldest first",
  };
  const gaps = missing.gaps.filter(({ untilMs }) => untilMs >= firstMs);
  return {
    writes: [...writes].reverse(),
    missing: droppedMs > 0 && firstMs === 0 ? tooMany : { ...missing, gaps },
  };
}

function bytesOf({ value, previous }: Write): number {
  return WRITE_OVERHEAD_BYTES + (value?.length ?? 0) + (previous?.length ?? 0);
}

function changeOf({ key, revision, time, author, records }: Write): KeyChange {
  const change = { key, revision, previousRevision: records?.previous?.modRevision ?? 0, time, author };
  return records?.value ? { kind: "put", ...change, record: records.value } : { kind: "delete", ...change };
}

/** The record that a change replaced or deleted. It appears nowhere else if it predates the retained history. */
async function recordBefore(run: Run, client: Client, change: KeyChange): Promise<KeyRecord | undefined> {
  if (change.kind === "put" && change.record.version === 1) return undefined;
  try {
    return (await client.get(change.key, { ...readOptionsOf(run), revision: change.revision - 1 })).record;
  } catch (error) {
    if (hasCode(error, "compacted")) return undefined;
    throw error;
  }
}
