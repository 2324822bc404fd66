import { assert } from "../../../../core/base/assert.ts";
import { KvdError } from "../../../../core/base/errors.ts";
import type { TextInterval } from "../../../../core/kv/interval-index.ts";
import type { KeyInterval } from "../../../../core/kv/key-record.ts";
import { keyText } from "../../../../core/kv/key-text.ts";
import type { EtcdChange } from "../../../../core/wire/clients/etcd-page.ts";

/** The pause after an empty page from a node that has not applied the wanted revision yet. */
export const LAG_MS = 5;

/** Turns a failed request into a value. Any other error is a bug, and is thrown again. */
export function asKvdError(error: unknown): KvdError {
  if (error instanceof KvdError) return error;
  throw error;
}

/** The changes that a watch or a feed needs. `previous` says whether it needs the replaced records too. */
export interface Scope extends KeyInterval {
  readonly previous: boolean;
}

/** The size of a change in a response. The constant is a generous bound on its tag and length. */
export function changeBytes({ event, previous }: EtcdChange, hasPrevious: boolean): number {
  return 16 + event.length + (hasPrevious ? previous.length : 0);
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
    assert(revision >= this.last, "a cursor learns of its changes in order");
    this.skipTo(revision);
    this.last = revision;
  }

  /** Skips the revisions below this one if it has sent all that the feed has seen. */
  skipTo(revision: number): void {
    if (this.next > this.last) this.next = Math.max(this.next, revision);
  }
}
