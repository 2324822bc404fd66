import type { Filter } from "./filter.ts";
import { storyOf } from "./summary.ts";
import type { Timeline } from "./timeline.ts";

/** The view state that a link restores. */
export interface Bookmark {
  readonly cursor: number;
  /** The event whose causes are shown. */
  readonly why: number | undefined;
  readonly filter: Filter;
}

/** The URL fragment, such as `#at=120&node=n2`. */
export function fragmentOf({ cursor, why, filter }: Bookmark): string {
  const { showsRoutine, ...texts } = filter;
  const fields = { at: `${cursor}`, why: `${why ?? ""}`, ...texts, routine: showsRoutine ? "1" : "" };
  return `#${new URLSearchParams(Object.entries(fields).filter(([, value]) => value !== ""))}`;
}

/** Parses a fragment. Without a valid event, the cursor defaults to `opensAt` or the summary's event. */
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
