import type { Clearing } from "../../../core/kv/clearings.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import type { Model, ModelChange } from "./model.ts";
import { isCovered } from "./reference-clearing.ts";

/** The model's history as readers see it: a range delete is atomic at its revision, even if keys are removed later. */
export class ShownPast {
  readonly #model: Model;
  /** The initial state of each clearing, keyed by the delete's revision. */
  readonly #clearings = new Map<number, Clearing>();
  #watermark = 1;

  constructor(model: Model) {
    this.#model = model;
  }

  /** The key's last change that has taken effect at a revision. */
  lastChangeOf(key: string, revision: number): ModelChange | undefined {
    const stored = this.#model.lastChangeOf(key, revision);
    if (stored === undefined) return undefined;
    const put = stored.record ? stored : this.#model.lastChangeOf(key, stored.revision - 1);
    const upTo = stored.record ? revision : stored.revision - 1;
    const clearing = put && this.#begun(upTo).find((one) => isCovered([one], key, put.revision));
    if (put === undefined || clearing === undefined) return stored;
    const { wallMs } = this.#model.changeAt(this.#model.placeOf(clearing.revision))?.change ?? stored;
    const removal = stored.record ? this.#changeAfter(key, revision) : stored;
    return {
      ...(removal ?? put),
      revision: clearing.revision,
      record: undefined,
      previousRevision: put.revision,
      wallMs,
    };
  }

  recordAt(key: string, revision: number): KeyRecord | undefined {
    return this.lastChangeOf(key, revision)?.record;
  }

  /** The keys in [start, end) with their records at a revision, ascending. */
  between(start: string, end: string | undefined, revision: number): { key: string; record: KeyRecord }[] {
    return [...this.#model.keys()]
      .filter((key) => key >= start && (end === undefined || key < end))
      .sort()
      .flatMap((key) => {
        const record = this.recordAt(key, revision);
        return record === undefined ? [] : { key, record };
      });
  }

  #begun(upTo: number): Clearing[] {
    for (; this.#watermark < this.#model.watermark; this.#watermark++)
      for (const clearing of this.#model.metaAt(this.#watermark + 1).clearings ?? [])
        if (!this.#clearings.has(clearing.revision)) this.#clearings.set(clearing.revision, clearing);
    return [...this.#clearings.values()].filter(({ revision }) => revision <= upTo);
  }

  #changeAfter(key: string, revision: number): ModelChange | undefined {
    for (let place = this.#model.placeOf(revision + 1); ; place++) {
      const logged = this.#model.changeAt(place);
      if (logged === undefined || logged.key === key) return logged?.change;
    }
  }
}
