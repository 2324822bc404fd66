import type { WatchEvent } from "../../../src/client/replies.ts";
import { Watch } from "../../../src/client/watches/watch.ts";
import * as polls from "../../../src/client/watches/watch-poll.ts";
import { override } from "../../framework/override.ts";
import { type Mutant, SWARM } from "./mutant.ts";

/** Returns the events after which a page has ended inside their revision. */
function pageEnds(): WeakSet<WatchEvent> {
  const ends = new WeakSet<WatchEvent>();
  override(polls, "eventsOf", (eventsOf) => (items, next) => {
    const events = eventsOf(items, next);
    const last = events.at(-1);
    if (last !== undefined && last.kind !== "progress" && !last.endsRevision) ends.add(last);
    return events;
  });
  return ends;
}

/** Calls `note` before a watch's reader gets an event. */
function onEachEvent(note: (watch: Watch, event: WatchEvent) => unknown): void {
  const iterate = Watch.prototype[Symbol.asyncIterator];
  Watch.prototype[Symbol.asyncIterator] = async function* () {
    for await (const event of iterate.call(this)) {
      note(this, event);
      yield event;
    }
  };
}

/** Faults in what the HTTP routes add to the library. They need a page to end early. */
export const HTTP_MUTANTS: readonly Mutant[] = [
  {
    name: "event-ids-count-on",
    breaks:
      "after a revision that spans pages, the count in an event ID includes its changes, so a reconnect skips some",
    invariants: [22],
    detectors: [SWARM],
    apply() {
      const ends = pageEnds();
      const splits = new WeakMap<Watch, number>();
      onEachEvent((watch, event) => ends.has(event) && splits.set(watch, event.revision));
      override(Watch, "cursorOf", (cursorOf) => (watch) => {
        const { unfinished, ...cursor } = cursorOf(watch);
        const surplus = Number((splits.get(watch) ?? Number.POSITIVE_INFINITY) < (unfinished?.from ?? 0));
        return { ...cursor, unfinished: unfinished && { ...unfinished, skip: unfinished.skip + surplus } };
      });
    },
  },
  {
    name: "long-poll-ends-inside-revision",
    breaks: "a long poll takes the end of a page for that of a revision, so the next poll repeats changes",
    invariants: [22],
    detectors: [SWARM],
    apply() {
      const ends = pageEnds();
      const betweenPages = new WeakMap<Watch, boolean>();
      onEachEvent((watch, event) => betweenPages.set(watch, ends.has(event)));
      override(
        Watch,
        "isMidRevision",
        (isMidRevision) => (watch) => !betweenPages.get(watch) && isMidRevision(watch),
      );
      override(Watch, "cursorOf", (cursorOf) => (watch) => {
        const cursor = cursorOf(watch);
        return betweenPages.get(watch) ? { marks: cursor.marks } : cursor;
      });
    },
  },
];
