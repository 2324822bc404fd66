import { copyBytes, equalBytes } from "../../core/base/bytes.ts";
import { keyText } from "../../core/kv/key-text.ts";
import { lockOf } from "../../core/kv/lock-key.ts";
import type { KeyChange } from "../replies.ts";
import type { CurrentWatch } from "./current-watch.ts";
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
  readonly cursor: string | undefined;
  /** The last change that led to it, if the watch has reported one. */
  readonly change: KeyChange | undefined;
  /** False if the watch has only confirmed the previous state. */
  readonly isNew: boolean;
}

/** A copy of watched keys, without those of locks. It outlives a watch, so that the next one reports only what is new. */
export class States {
  readonly #items = new Map<string, Item>();
  #isNew = true;

  /** Takes a watch with `progress`. The first state is yielded even if there are no keys. */
  async *of(watch: CurrentWatch): AsyncGenerator<State, void, undefined> {
    const unlisted = new Set(this.#items.keys());
    let change: KeyChange | undefined;
    for await (const event of watch) {
      if (event.kind !== "progress") {
        const name = keyText(event.key);
        unlisted.delete(name);
        const value =
          event.kind === "put" && !lockOf(event.key, event.record) ? event.record.value : undefined;
        this.#set(name, value && { key: event.key, value });
        change = event;
        // The first listing is followed by a progress event, which would pass for a confirmation of it.
        if (event.initial || !event.endsRevision) continue;
      }
      for (const name of unlisted) this.#set(name, undefined);
      unlisted.clear();
      const { cursor } = watch;
      const next = offsetOf(cursor ?? "")?.from;
      const state = { items: this.#items, revision: next && next - 1, cursor, change, isNew: this.#isNew };
      [this.#isNew, change] = [false, undefined];
      yield state;
    }
  }

  #set(name: string, item: Item | undefined): void {
    const known = this.#items.get(name);
    if (item && known ? equalBytes(item.value, known.value) : item === known) return;
    this.#isNew = true;
    if (item === undefined) this.#items.delete(name);
    // A view would keep its whole page in memory.
    else this.#items.set(name, { key: copyBytes(item.key), value: copyBytes(item.value) });
  }
}
