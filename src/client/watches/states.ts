import { copyBytes, equalBytes } from "../../core/base/bytes.ts";
import { keyText } from "../../core/kv/key-text.ts";
import { lockOf } from "../../core/kv/lock-key.ts";
import type { CurrentWatch } from "./current-watch.ts";
import type { Watch } from "./watch.ts";
import { offsetOf } from "./watch-cursor.ts";

export interface Item {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** A state that the watched keys had. */
export interface State {
  /** By `keyText`. The map changes when the next state is requested, but an item never does. */
  readonly items: ReadonlyMap<string, Item>;
  /** A revision at which the state can be read. Undefined if the keys span groups, which have their own revisions. */
  readonly revision: number | undefined;
  /** False if the watch has only confirmed the previous state. */
  readonly isNew: boolean;
}

/** Turns a watch with `now` and `progress` into whole states, without the keys of locks. The first is yielded even if there are no keys. */
export async function* statesOf(watch: Watch | CurrentWatch): AsyncGenerator<State, void, undefined> {
  const items = new Map<string, Item>();
  let isNew = true;
  for await (const event of watch) {
    if (event.kind !== "progress") {
      const name = keyText(event.key);
      const value = event.kind === "put" && !lockOf(event.key, event.record) ? event.record.value : undefined;
      const known = items.get(name)?.value;
      if (value === undefined) isNew = items.delete(name) || isNew;
      else if (known === undefined || !equalBytes(known, value)) {
        // A view would keep its whole page in memory.
        items.set(name, { key: copyBytes(event.key), value: copyBytes(value) });
        isNew = true;
      }
    }
    // The first listing is followed by a progress event, which would pass for a confirmation of it.
    if (event.kind !== "progress" && (event.initial || !event.endsRevision)) continue;
    const next = offsetOf(watch.cursor ?? "")?.from;
    yield { items, revision: next && next - 1, isNew };
    isNew = false;
  }
}
