import { useEffect, useRef, useState } from "preact/hooks";
import { type Problem, problemOf, type Watched } from "../api.ts";
import { excerpt } from "../bytes-text.ts";
import { timeOfDay } from "../figures.ts";
import { type Kind, kindOf } from "./change-kind.tsx";
import { sleep } from "./polling.ts";
import { useViewer } from "./viewer.ts";

const ROWS_MAX = 200;
const OTHERS_MAX = 8;
const EXCERPT_BYTES = 120;
const RETRY_MS = 1_000;
/** The page is drawn at most this often, however fast the changes come. */
const DRAW_MS = 200;

/** One request: the change of its first key, and the other keys that it changed. */
export interface Row {
  /** Counts the rows of this feed from 1. */
  readonly number: number;
  /** Undefined if it happened before the feed began. */
  readonly arrivedAt: string | undefined;
  readonly revision: number;
  readonly kind: Kind;
  readonly key: Uint8Array;
  readonly before: string | undefined;
  readonly after: string | undefined;
  readonly otherCount: number;
  /** The first few of the other keys. */
  readonly others: readonly Uint8Array[];
}

export interface Feed {
  /** The newest first. */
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

function extended(feed: Feed, { changes, cursor, pastRevision = 0 }: Watched): Feed {
  const rows = feed.rows.toReversed();
  const now = timeOfDay();
  for (const change of changes) {
    const { key, revision } = change;
    const kind = kindOf(change);
    const last = rows.at(-1);
    if (last?.revision === revision) {
      const others = last.otherCount < OTHERS_MAX ? [...last.others, key] : last.others;
      const both = last.kind === kind ? kind : "changed";
      rows[rows.length - 1] = { ...last, kind: both, otherCount: last.otherCount + 1, others };
      continue;
    }
    const [before, after] = [change.previous, change.value].map(
      (value) => value && excerpt(value, EXCERPT_BYTES),
    );
    const [number, arrivedAt] = [(last?.number ?? 0) + 1, revision > pastRevision ? now : undefined];
    rows.push({ number, arrivedAt, revision, kind, key, before, after, otherCount: 0, others: [] });
  }
  return { rows: rows.slice(-ROWS_MAX).reverse(), cursor };
}
