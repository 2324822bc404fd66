import { useEffect, useRef, useState } from "preact/hooks";
import { sleep, type Watched } from "../api.ts";
import type { Stamp } from "../listings.ts";
import { type Problem, problemOf } from "../problem.ts";
import { valueExcerpt } from "../value-excerpt.ts";
import { type Kind, kindOf } from "./change-kind.tsx";
import { useViewer } from "./viewer.ts";

const ROWS_MAX = 200;
const OTHERS_MAX = 8;
const RETRY_MS = 1_000;
/** Minimum interval between redraws. */
const DRAW_MS = 200;

/** The changes made by one request: the first in full, and the remaining keys. */
export interface Row extends Stamp {
  /** The 1-based row number in this feed. */
  readonly number: number;
  readonly revision: number;
  readonly kind: Kind;
  readonly key: Uint8Array;
  /** The longest common prefix of its keys. */
  readonly shared: Uint8Array;
  readonly before: string | undefined;
  readonly after: string | undefined;
  readonly otherCount: number;
  /** The first few of the other keys. */
  readonly others: readonly Uint8Array[];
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
  for (const change of changes) {
    const { key, revision, timeMs, author } = change;
    const kind = kindOf(change);
    const last = rows.at(-1);
    if (last?.revision === revision) {
      const others = last.otherCount < OTHERS_MAX ? [...last.others, key] : last.others;
      const both = last.kind === kind ? kind : "changed";
      const differing = last.shared.findIndex((byte, index) => byte !== key[index]);
      const shared = differing === -1 ? last.shared : last.shared.subarray(0, differing);
      rows[rows.length - 1] = { ...last, kind: both, shared, otherCount: last.otherCount + 1, others };
      continue;
    }
    const before = change.previous && valueExcerpt(change.previous);
    const after = change.value && valueExcerpt(change.value, change.previous);
    const first = { timeMs, author, revision, kind, key, shared: key, before, after };
    rows.push({ ...first, number: (last?.number ?? 0) + 1, otherCount: 0, others: [] });
  }
  return { rows: rows.slice(-ROWS_MAX).reverse(), cursor };
}
