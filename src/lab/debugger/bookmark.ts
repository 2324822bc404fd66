import type { Filter } from "./filter.ts";
import { storyOf } from "./summary.ts";
import type { Timeline } from "./timeline.ts";

/** Everything that a link to the page restores. */
export interface Bookmark {
  readonly cursor: number;
  /** The moment whose causes are shown. */
  readonly why: number | undefined;
  readonly filter: Filter;
}

/** The fragment of a link, such as `#at=120&node=n2`. */
export function fragmentOf({ cursor, why, filter }: Bookmark): string {
  const { showsRoutine, ...texts } = filter;
  const fields = { at: `${cursor}`, why: `${why ?? ""}`, ...texts, routine: showsRoutine ? "1" : "" };
  return `#${new URLSearchParams(Object.entries(fields).filter(([, value]) => value !== ""))}`;
}

/** Reads a fragment. Without a valid moment the cursor is at `opensAt`, or at the moment that the summary describes. */
export function bookmarkOf(fragment: string, timeline: Timeline): Bookmark {
  const fields = new URLSearchParams(fragment.replace(/^#/, ""));
  const text = (name: string): string => fields.get(name) ?? "";
  const moment = (name: string): number | undefined =>
    /^\d+$/.test(text(name)) && Number(text(name)) <= timeline.last ? Number(text(name)) : undefined;
  return {
    cursor: moment("at") ?? timeline.execution.opensAt ?? storyOf(timeline).moment,
    why: moment("why"),
    filter: {
      node: text("node"),
      slot: text("slot"),
      key: text("key"),
      kind: text("kind"),
      showsRoutine: text("routine") === "1",
    },
  };
}
