import type { QueueStore } from "../../core/calls/lock-queue.ts";
import type { RangeItem } from "../../core/wire/reply-messages.ts";
import type { Caller } from "../calls/caller.ts";
import type { ObserveOptions, ReadOptions, RequestOptions } from "../options.ts";
import { rangePages } from "../ranges/ranges.ts";
import type { Watches } from "../watches/watches.ts";
import type { Leases } from "./leases.ts";

/** The timeout for leaving a queue after the caller has given up. */
export const LEAVE_MS = 2_000;

export interface LockSource {
  readonly caller: Caller;
  readonly leases: Leases;
  readonly watches: Watches;
}

/** The options of a queue's next read and write. A watch reports its outages to `watching`. */
export interface QueueOptions {
  readonly reading: () => ReadOptions;
  readonly writing: () => RequestOptions;
  readonly watching?: Pick<ObserveOptions, "onOutage">;
}

/** Sends the requests of a lock's queue with a client. */
export function queueStore(source: LockSource, options: QueueOptions): QueueStore {
  const { caller, leases, watches } = source;
  const leaving = () => ({ timeoutMs: LEAVE_MS });
  return {
    timers: caller.timers,
    write: (choice) => caller.change(() => ({ kind: "txn", ...choice }), options.writing()),
    detached: () => queueStore(source, { reading: leaving, writing: leaving }),
    async read({ end, ...read }) {
      const items: RangeItem[] = [];
      let revision: number | undefined;
      for await (const page of rangePages(caller, { ...options.reading(), ...read, ...(end && { end }) })) {
        items.push(...page.items);
        revision ??= page.revision;
      }
      return { items, revision: revision ?? 0 };
    },
    async *changes({ start, end }, from, signal) {
      for await (const event of watches.begin({
        start,
        ...(end && { end }),
        from,
        signal,
        ...options.watching,
      }))
        if (event.kind !== "progress")
          yield { ...event, record: event.kind === "put" ? event.record : undefined };
    },
    onOutage(error) {
      if (leases.isClosed) throw error;
      options.watching?.onOutage?.(error);
    },
  };
}
