import { LINEARIZABLE } from "../../core/wire/request-messages.ts";
import { ATTEMPT_TIMEOUT_MS } from "./attempt-timeouts.ts";
import type { Calls } from "./calls.ts";

/** A node omits the prefixes that the principal cannot access. Its permissions may grow, so an unchanged map is fetched this often. */
const REFETCH_MS = 1_000;

/** Keeps the client's shard map up to date. All calls waiting for a shard move share one fetch. */
export class MapFetcher {
  readonly #calls: Pick<Calls, "start" | "directory">;
  readonly #onChange: (() => void) | undefined;
  #isFetching = false;
  #refetchedMs = Number.NEGATIVE_INFINITY;

  constructor(calls: Pick<Calls, "start" | "directory">, onChange?: () => void) {
    this.#calls = calls;
    this.#onChange = onChange;
  }

  fetch(nowMs: number): void {
    if (this.#isFetching) return;
    this.#isFetching = true;
    const { directory } = this.#calls;
    const { epoch } = directory.shards.map;
    const isRefetchDue = nowMs - this.#refetchedMs >= REFETCH_MS;
    if (isRefetchDue) this.#refetchedMs = nowMs;
    const known = isRefetchDue ? 0 : epoch;
    this.#calls.start({
      target: { kind: "leader" },
      changes: false,
      timeoutMs: ATTEMPT_TIMEOUT_MS,
      giveUpMs: nowMs + ATTEMPT_TIMEOUT_MS,
      request: (id, timeoutMs) => ({ kind: "map", id, timeoutMs, known, consistency: LINEARIZABLE }),
      settle: ({ body }) => {
        this.#isFetching = false;
        if (body.kind !== "shards" || body.content.length === 0) return;
        directory.learnMap(body.content);
        if (directory.shards.map.epoch !== epoch) this.#onChange?.();
      },
      fail: () => {
        this.#isFetching = false;
      },
    });
  }
}
