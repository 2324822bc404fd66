import { useEffect, useRef, useState } from "preact/hooks";
import { SLOT_KEYS_MAX } from "../../../core/base/limits.ts";
import { sleep, type Watched } from "../api.ts";
import type { Stamp } from "../listings.ts";
import { type Problem, problemOf } from "../problem.ts";
import { changeExcerpts } from "../value-excerpt.ts";
import { type Kind, kindOf } from "./change-kind.tsx";
import { useViewer } from "./viewer.ts";

const ROWS_MAX = 200;
/** Of all rows together. */
const KEYS_MAX = 2 * SLOT_KEYS_MAX;
const RETRY_MS = 1_000;
/** Minimum interval between redraws. */
const DRAW_MS = 200;

/** The values are excerpts. */
export interface KeyChange {
  readonly key: Uint8Array;
  readonly kind: Kind;
  readonly before: string | undefined;
  readonly after: string | undefined;
}

/** The changes made by one request. */
export interface Row extends Stamp {
  /** The 1-based row number in this feed. */
  readonly number: number;
  readonly revision: number;
  /** The longest common prefix of its keys. */
  readonly shared: Uint8Array;
  readonly counts: Readonly<Partial<Record<Kind, number>>>;
  /** All of them, except of a very large range delete. */
  readonly changes: readonly KeyChange[];
}

export interface Feed {
  /** Newest first. */
  readonly rows: readonly Row[];
  /** Undefined until the watch has begun. */
  readonly cursor?: string | undefined;
  readonly problem?: Problem;
}

/** The latest changes below a prefix. After a pause or a lost connection it continues without a gap. */
export function useFeed(prefix: Uint8Array, isPaused: boolean): Feed {
  const { api } = useViewer();
  const [shown, show] = useState<Feed>({ rows: [] });
  const feed = useRef(shown);
  useEffect(() => {
    if (isPaused) return undefined;
    const stop = new AbortController();
    const follow = async (): Promise<void> => {
      while (!stop.signal.aborted && feed.current.problem?.retryable !== false) {
        try {
          const { cursor } = feed.current;
          const stream =
            cursor === undefined
              ? api.watchRecent(prefix, stop.signal)
              : api.watch(prefix, cursor, stop.signal);
          for await (const watched of stream) feed.current = extended(feed.current, watched);
        } catch (error) {
          if (!stop.signal.aborted) feed.current = { ...feed.current, problem: problemOf(error) };
        }
        await sleep(RETRY_MS);
      }
    };
    void follow();
    const drawing = setInterval(() => show(feed.current), DRAW_MS);
    return () => {
      stop.abort();
      clearInterval(drawing);
    };
  }, [isPaused]);
  return shown;
}

function extended(feed: Feed, { changes, cursor }: Watched): Feed {
  const rows = feed.rows.toReversed();
  for (const [revision, made] of Map.groupBy(changes, (change) => change.revision)) {
    // The changes of a large request arrive in several parts.
    const earlier = rows.at(-1)?.revision === revision ? rows.pop() : undefined;
    const kept = earlier?.changes ?? [];
    const counts = { ...earlier?.counts };
    for (const kind of made.map(kindOf)) counts[kind] = (counts[kind] ?? 0) + 1;
    const keys = made.map(({ key }) => key);
    rows.push({
      number: earlier?.number ?? (rows.at(-1)?.number ?? 0) + 1,
      revision,
      timeMs: made[0]?.timeMs,
      author: made[0]?.author,
      shared: (earlier ? [earlier.shared, ...keys] : keys).reduce(commonPrefix),
      counts,
      changes: [...kept, ...made.slice(0, SLOT_KEYS_MAX - kept.length).map(summaryOf)],
    });
  }
  let room = KEYS_MAX;
  const fits = (row: Row): boolean => {
    room -= row.changes.length;
    return room >= 0;
  };
  return { rows: rows.slice(-ROWS_MAX).reverse().filter(fits), cursor };
}

function summaryOf(change: Watched["changes"][number]): KeyChange {
  const { key, previous, value } = change;
  return { key, kind: kindOf(change), ...changeExcerpts({ before: previous, after: value }) };
}

function commonPrefix(left: Uint8Array, right: Uint8Array): Uint8Array {
  const differing = left.findIndex((byte, index) => byte !== right[index]);
  return differing === -1 ? left : left.subarray(0, differing);
}
