import { equalBytes, toHex } from "../../core/base/bytes.ts";
import { KvdError } from "../../core/base/errors.ts";
import type { ObserveOptions, WatchOptions } from "../options.ts";
import type { Holder, WatchEvent } from "../replies.ts";
import { type Contender, contenderInterval, contenderOf, inOrder } from "./contenders.ts";
import type { LockRequests } from "./locks.ts";

export interface ObserveRequests extends Pick<LockRequests, "contenders"> {
  readonly watch: (options: WatchOptions) => AsyncIterable<WatchEvent>;
}

/**
 * Yields the current holder of a lock or election, then every change; undefined while it is free. Ends when
 * `signal` fires. Throws if the cluster is unreachable at first.
 */
export async function* observeHolder(
  name: Uint8Array,
  options: ObserveOptions,
  requests: ObserveRequests,
): AsyncGenerator<Holder | undefined, void, undefined> {
  const { signal } = options;
  const until = signal === undefined ? {} : { signal };
  let told: Holder | undefined | "nothing" = "nothing";
  while (signal?.aborted !== true) {
    const { found, revision } = await requests.contenders(name, until);
    const queue = new Map(found.map((contender) => [toHex(contender.key), contender]));
    const [first] = inOrder(queue.values());
    if (told === "nothing" || !isSame(told, first)) {
      told = first;
      yield first;
    }
    try {
      for await (const event of requests.watch({
        ...contenderInterval(name),
        from: revision + 1,
        ...options,
      })) {
        if (event.kind === "progress") continue;
        note(name, event, queue);
        if (!event.endsRevision) continue;
        const [holder] = inOrder(queue.values());
        if (isSame(told, holder)) continue;
        told = holder;
        yield holder;
      }
      return;
    } catch (error) {
      // The history was compacted. Read the current holder again.
      if (!(error instanceof KvdError) || error.failure.code !== "compacted") throw error;
    }
  }
}

function note(
  name: Uint8Array,
  event: Exclude<WatchEvent, { kind: "progress" }>,
  queue: Map<string, Contender>,
): void {
  const id = toHex(event.key);
  const contender =
    event.kind === "delete" ? undefined : contenderOf(name, { key: event.key, record: event.record });
  if (contender === undefined) queue.delete(id);
  else queue.set(id, contender);
}

function isSame(left: Holder | undefined, right: Holder | undefined): boolean {
  if (left === undefined || right === undefined) return left === right;
  return left.token === right.token && equalBytes(left.value, right.value);
}
