import type { LinkId } from "../../../core/transport/service.ts";
import type { LinkRights } from "../access/link-rights.ts";
import type { NodeBase } from "../replica/context.ts";
import type { Replies } from "../replies/replies.ts";

/** Shorter waits do not trigger the client's failure detection. */
const TOLD_WAIT_MS_MIN = 100;
/** Notices are resent at this interval, before they expire on the client. */
const NOTICE_EVERY_MS = 1_000;
/** It is repeated sooner if the wait has grown by this factor. A client follows up after twice the announced wait. */
const GROWTH = 1.5;

interface Context extends Pick<NodeBase, "clock"> {
  readonly rights: LinkRights;
}

/**
 * Tells clients that their requests are queued. Otherwise they would retransmit, probe the node and finally reconnect, all of
 * which adds load and would sustain the overload indefinitely.
 */
export class WaitNotices {
  readonly #context: Context;
  readonly #home: { readonly replies: Pick<Replies, "notify"> };
  readonly #told = new Map<LinkId, { readonly atMs: number; readonly waitMs: number }>();

  constructor(context: Context, home: { readonly replies: Pick<Replies, "notify"> }) {
    this.#context = context;
    this.#home = home;
  }

  /** Call when a packet or request from this link will be queued for about `waitMs`. */
  onWait(link: LinkId, waitMs: number): void {
    if (waitMs < TOLD_WAIT_MS_MIN) return;
    const nowMs = this.#context.clock.nowMs();
    const told = this.#told.get(link);
    const isKnown =
      told !== undefined && nowMs - told.atMs < NOTICE_EVERY_MS && waitMs < GROWTH * told.waitMs;
    if (isKnown || this.#context.rights.isMember(link)) return;
    this.#told.set(link, { atMs: nowMs, waitMs });
    this.#home.replies.notify(link, { kind: "pong", waitMs: Math.round(waitMs) });
  }

  onLinkDown(link: LinkId): void {
    this.#told.delete(link);
  }
}
