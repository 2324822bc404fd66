import { assert } from "../../../../core/base/assert.ts";
import { KvdError } from "../../../../core/base/errors.ts";
import type { TextInterval } from "../../../../core/kv/interval-index.ts";
import type { KeyInterval } from "../../../../core/kv/key-record.ts";
import { keyText } from "../../../../core/kv/key-text.ts";
import type { EtcdChange } from "../../../../core/wire/clients/etcd-page.ts";

/** Retry delay when the node has not yet applied the requested revision. */
export const LAG_MS = 5;

/** Returns request failures as values. Any other error is a bug and is rethrown. */
export function asKvdError(error: unknown): KvdError {
  if (error instanceof KvdError) return error;
  throw error;
}

/** The changes that a watch or feed subscribes to. `previous` requests the previous records too. */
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
  /** Called when the cursor may have pending changes. */
  readonly onDue: () => void;
  /** All changes below this revision have been sent. */
  next: number;
  /** Upper bound on the revisions of matching changes that the feed has seen. */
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

  /** Records a matching change at this revision. */
  touch(revision: number): void {
    assert(revision >= this.last, "a cursor learns of its changes in order");
    this.skipTo(revision);
    this.last = revision;
  }

  /** Advances to this revision if no changes are pending. */
  skipTo(revision: number): void {
    if (this.next > this.last) this.next = Math.max(this.next, revision);
  }
}
