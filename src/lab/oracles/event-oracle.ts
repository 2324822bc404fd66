import { keyText } from "../../core/kv/key-text.ts";
import { equalRecords, type Model } from "./reference/model.ts";
import type { StateRows } from "./state-rows.ts";
import { demand } from "./violation.ts";

const RULE = "I18 a state keeps every change that is not compacted";

/** Checks a member's on-disk changes and their tombstones against the model. */
export function checkEvents(name: string, state: StateRows, model: Model): void {
  const { watermark, meta, events } = state;
  let count = 0;
  let last = 0;
  for (const row of events) {
    for (const { key, revision, record, previousRevision } of row.events) {
      demand(revision >= last, RULE, () => `${name} at ${watermark} has revision ${revision} after ${last}`);
      last = revision;
      if (revision <= meta.compacted) continue;
      const right = model.changeOf(keyText(key), revision);
      const isRight =
        right !== undefined &&
        equalRecords(record, right.record) &&
        previousRevision === right.previousRevision;
      const what = (): string =>
        `${name} at ${watermark}: ${keyText(key)}@${revision} after ${previousRevision}`;
      demand(isRight, RULE, () => `${what()} instead of ${JSON.stringify(right)}`);
      count++;
    }
    demand(
      row.revision === last,
      RULE,
      () => `${name} at ${watermark}: a row of revision ${last} is labeled ${row.revision}`,
    );
  }
  const expected = model.changeCount(meta.compacted, meta.revision);
  demand(count === expected, RULE, () => `${name} at ${watermark} has ${count} changes, not ${expected}`);
  checkTombstones(name, state, model);
}

function checkTombstones(name: string, { watermark, meta, deleted }: StateRows, model: Model): void {
  for (const key of model.keys()) {
    const gone =
      model.recordAt(key, watermark) === undefined ? model.lastChangeAt(key, watermark) : undefined;
    if (gone === undefined || gone <= meta.compacted) continue;
    const found = deleted.get(key);
    demand(
      found === gone,
      RULE,
      () =>
        `${name} at ${watermark}: ${key} was deleted at revision ${gone}, but its tombstone is ${found ?? "missing"}`,
    );
  }
}
