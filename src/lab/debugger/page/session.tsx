import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import { type Bookmark, bookmarkOf, fragmentOf } from "../bookmark.ts";
import { filtered, including } from "../filter.ts";
import type { Position } from "../moves.ts";
import type { Timeline } from "../timeline.ts";
import { type Explanation, explain } from "../why.ts";

/** Browsers limit how often a page may change its URL. */
const ADDRESS_DELAY_MS = 150;

/** The state of the page. Its rows are the matches, the highlighted moments and the cursor. */
export interface Session extends Position {
  /** The events that match the filter. */
  readonly matches: readonly number[];
  readonly explanation: Explanation | undefined;
  /** The explained moment and its causes; empty without an explanation. */
  readonly highlighted: readonly number[];
  readonly change: (bookmark: Partial<Bookmark>) => void;
}

export interface SessionProps {
  readonly session: Session;
}

/** Keeps the bookmark, and mirrors it in the page's URL. */
export function useSession(timeline: Timeline): Session {
  const [bookmark, setBookmark] = useState(() => bookmarkOf(location.hash, timeline));
  const { cursor, why, filter } = bookmark;
  useLayoutEffect(() => {
    const follow = (event: HashChangeEvent): void =>
      setBookmark(bookmarkOf(new URL(event.newURL).hash, timeline));
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, [timeline]);
  useEffect(() => {
    const timer = setTimeout(() => history.replaceState(null, "", fragmentOf(bookmark)), ADDRESS_DELAY_MS);
    return () => clearTimeout(timer);
  }, [bookmark]);
  const matches = useMemo(() => filtered(timeline.execution, filter), [timeline, filter]);
  const explained = useMemo(() => {
    if (why === undefined) return { explanation: undefined, highlighted: [] };
    const explanation = explain(timeline, why);
    return { explanation, highlighted: [why, ...explanation.causes.map(({ moment }) => moment)] };
  }, [timeline, why]);
  const steady = useMemo(() => including(matches, explained.highlighted), [matches, explained]);
  const rows = useMemo(() => including(steady, [cursor]), [steady, cursor]);
  const change = (next: Partial<Bookmark>): void => setBookmark((before) => ({ ...before, ...next }));
  return { ...bookmark, ...explained, timeline, matches, rows, change };
}
