import type { ChangesPage } from "../../../../client/replies.ts";
import type { KvdError } from "../../../../core/base/errors.ts";
import type { TextInterval } from "../../../../core/kv/interval-index.ts";
import type { KeyInterval } from "../../../../core/kv/key-record.ts";
import { keyText } from "../../../../core/kv/key-text.ts";

export type Change = ChangesPage["changes"][number];

/** The changes that a watch or a feed needs. `previous` says whether it needs the replaced records too. */
export interface Scope extends KeyInterval {
  readonly previous: boolean;
}

/** The size of a change in a response. The constant is a generous bound on its numbers and field tags. */
export function changeBytes(change: Change, hasPrevious: boolean): number {
  const value = change.kind === "put" ? change.record.value.length : 0;
  const previous = hasPrevious && change.previous ? change.key.length + change.previous.value.length : 0;
  return 128 + change.key.length + value + previous;
}

/**
 * The position of one watch. It holds no changes, only the revisions in which it may have some, so a slow watcher costs no
 * more memory than a fast one.
 */
export class Cursor {
  readonly scope: Scope;
  readonly interval: TextInterval;
  /** Called when the cursor may have become due. */
  readonly onDue: () => void;
  /** All of its changes below this revision were sent. */
  next: number;
  /** The feed has seen no change of its keys above this revision. */
  last = 0;
  /** Set when no feed can serve its keys any more. */
  failure: KvdError | undefined;

  constructor(scope: Scope, next: number, onDue: () => void) {
    this.scope = scope;
    this.interval = { start: keyText(scope.start), end: scope.end && keyText(scope.end) };
    this.next = next;
    this.onDue = onDue;
  }

  /** Whether it may have unsent changes up to this revision. */
  isDue(upTo: number): boolean {
    return this.next <= Math.min(this.last, upTo);
  }

  /** The feed has seen a change of its keys at this revision. */
  touch(revision: number): void {
    this.skipTo(revision);
    this.last = revision;
  }

  /** Skips the revisions below this one if it has sent all that the feed has seen. */
  skipTo(revision: number): void {
    if (this.next > this.last) this.next = Math.max(this.next, revision);
  }
}
