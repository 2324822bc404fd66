import type { VNode } from "preact";
import { useContext, useEffect, useState } from "preact/hooks";
import type { Pages } from "../../pages.ts";
import { type Problem, problemOf } from "../../problem.ts";
import { Notice } from "../notice.tsx";
import { ContactContext } from "../polling.ts";
import { useViewer } from "../viewer.ts";

/** The request limit per click, so that a search never scans a large store unprompted. */
const REQUESTS_MAX = 25;
const RETRY_MS = 2_000;

export interface Paged<Item> {
  /** Undefined until the first ones are loaded. */
  readonly items?: readonly Item[] | undefined;
  readonly problem?: Problem | undefined;
  /** Absent at the end of the list. */
  readonly more?: () => void;
}

/**
 * Shows a list `step` items at a time. It loads again when `trigger` changes, and after a temporary failure. The old
 * items stay until the new ones are there.
 */
export function usePages<Item>(
  open: (signal: AbortSignal) => Pages<Item>,
  step: number,
  trigger: unknown,
): Paged<Item> {
  const [paged, setPaged] = useState<Paged<Item>>({});
  const [retries, setRetries] = useState(0);
  useEffect(() => {
    if (paged.problem?.retryable !== true) return undefined;
    const timer = setTimeout(() => setRetries(retries + 1), RETRY_MS);
    return () => clearTimeout(timer);
  }, [paged]);
  useEffect(() => {
    const stop = new AbortController();
    const pages = open(stop.signal);
    const loaded: Item[] = [];
    let isOver = false;
    const load = async (wanted: number): Promise<Paged<Item>> => {
      for (let requests = 0; loaded.length <= wanted && requests < REQUESTS_MAX && !isOver; requests++) {
        const page = await pages.next();
        if (page.done) return { items: loaded };
        loaded.push(...page.value);
      }
      const items = loaded.slice(0, wanted);
      return { items, more: () => void show(items.length + step) };
    };
    const show = async (wanted: number): Promise<void> => {
      const next = await load(wanted).catch((error) => ({
        items: loaded.length > 0 ? loaded : paged.items,
        problem: problemOf(error),
      }));
      if (!isOver) setPaged(next);
      isOver ||= next.problem !== undefined;
    };
    void show(Math.max(step, paged.items?.length ?? 0));
    return () => {
      isOver = true;
      stop.abort();
    };
  }, [trigger, retries, useViewer().api, useContext(ContactContext)]);
  return paged;
}

interface EndProps {
  readonly paged: Paged<unknown>;
  readonly empty: string;
  readonly more?: string;
  readonly loading?: string;
}

/** The end of a list: a problem, a button for more, or the text for an empty list. */
export function ListEnd({ paged, empty, more = "Show more", loading = "Loading…" }: EndProps): VNode | null {
  if (paged.problem?.code === "forbidden") return <p class="hint">Not allowed: {paged.problem.detail}</p>;
  if (paged.problem !== undefined) return <Notice text={paged.problem.detail} />;
  if (paged.items === undefined) return <p class="hint">{loading}</p>;
  if (paged.more === undefined) return paged.items.length === 0 ? <p class="hint">{empty}</p> : null;
  return (
    <button type="button" class="entry more" onClick={paged.more}>
      {more}
    </button>
  );
}
