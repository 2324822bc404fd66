import { useEffect, useRef, useState } from "preact/hooks";
import { type Problem, problemOf, type Watched } from "../api.ts";
import { excerpt } from "../bytes-text.ts";
import { timeOfDay } from "../figures.ts";
import { type Kind, kindOf } from "./change-kind.tsx";
import { sleep } from "./polling.ts";
import { useViewer } from "./viewer.ts";

const ROWS_MAX = 200;
const EXCERPT_BYTES = 120;
const RETRY_MS = 1_000;
/** The page is drawn at most this often, however fast the changes come. */
const DRAW_MS = 200;

export interface Row {
  /** Counts the changes of this feed from 1. */
  readonly number: number;
  readonly arrivedAt: string;
  readonly revision: number;
  readonly kind: Kind;
  readonly key: Uint8Array;
  readonly before: string | undefined;
  readonly after: string | undefined;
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
          for await (const watched of api.watch(prefix, feed.current.cursor, stop.signal))
            feed.current = extended(feed.current, watched);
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

function extended({ rows }: Feed, { changes, cursor }: Watched): Feed {
  const count = (rows[0]?.number ?? 0) + changes.length;
  const arrivedAt = timeOfDay();
  const added = changes
    .slice(-ROWS_MAX)
    .toReversed()
    .map((change, index): Row => {
      const [before, after] = [change.previous, change.value].map(
        (value) => value && excerpt(value, EXCERPT_BYTES),
      );
      const { key, revision } = change;
      return { number: count - index, arrivedAt, revision, kind: kindOf(change), key, before, after };
    });
  return { rows: [...added, ...rows].slice(0, ROWS_MAX), cursor };
}
