import type { VNode } from "preact";
import { exactTime, timeText } from "../format.ts";
import type { Author } from "../listings.ts";
import { linkTo } from "./route.ts";

const CAUSES = { expiry: "expired", lease: "lease ended", anonymous: "" } as const;

/** A timestamp in the viewer's time zone, with the exact value in a tooltip. */
export function Timestamp({ timeMs }: { readonly timeMs: number | undefined }): VNode {
  if (timeMs === undefined) return <span class="moment muted">–</span>;
  const exact = exactTime(timeMs);
  return (
    <time class="moment muted" dateTime={exact} title={exact}>
      {timeText(timeMs)}
    </time>
  );
}

/** Who made a change. It is empty in a cluster without principals. */
export function By({ author }: { readonly author: Author | undefined }): VNode {
  if (author?.kind === "principal") return <span class="author">by {author.id}</span>;
  return <span class="author muted">{author && CAUSES[author.kind]}</span>;
}

/**
 * The URL of a folder as it was just before a change. A time also works where the folder has several groups. After a
 * deletion, a restore from there covers only deleted keys.
 */
export function linkBefore(prefix: Uint8Array, timeMs: number, isDeletion: boolean): string {
  return linkTo("past", prefix, { from: exactTime(timeMs - 1), restore: isDeletion ? "deleted" : "" });
}
