// gRPC retries a refused call only once, on any ready connection. A listener that has redirected a call must not accept
// that client's next connection, or the retry could come back and fail. It cannot refuse all connections either, because
// operators query its status. It therefore refuses only that client, with exponential backoff.

import type { Clock } from "../../../core/base/seams.ts";
import type { Peer } from "./callers.ts";

/** Short enough that `etcdctl`, run from the same address, can still connect within its timeout. */
const PAUSE_MS_MIN = 500;
/** With more clients than this, the listener refuses all of them. */
const CLIENTS_MAX = 4096;

/** Tracks clients redirected to other members while the node is lagging. */
export class SentAway {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #pauses = new Map<string, { readonly lengthMs: number; readonly untilMs: number }>();

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  add(peer: Peer): void {
    if (this.#pauses.size >= CLIENTS_MAX) return;
    const last = this.#pauses.get(nameOf(peer));
    const lengthMs = last === undefined ? PAUSE_MS_MIN : last.lengthMs * (this.has(peer) ? 1 : 2);
    this.#pauses.set(nameOf(peer), { lengthMs, untilMs: this.#clock.nowMs() + lengthMs });
  }

  has(peer: Peer): boolean {
    if (this.#pauses.size === 0) return false;
    return (
      this.#pauses.size >= CLIENTS_MAX || this.#clock.nowMs() < (this.#pauses.get(nameOf(peer))?.untilMs ?? 0)
    );
  }

  clear(): void {
    this.#pauses.clear();
  }
}

function nameOf({ remoteAddress, subject }: Peer): string {
  return `${remoteAddress} ${typeof subject === "object" ? subject.CN : ""}`;
}
