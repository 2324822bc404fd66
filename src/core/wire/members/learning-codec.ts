import { PAGE_SLOTS_MAX } from "../../base/limits.ts";
import type { FetchMessage } from "../../paxos/messages.ts";
import type { Value } from "../../paxos/value.ts";
import { converted, count, optional, slot, usedBallot } from "../declared-message.ts";
import { malformed, slotField } from "../fields.ts";
import { kvd } from "../schema.generated.js";
import { declaredPeer } from "./group-message.ts";
import { valueField, valueKindNumber } from "./value-codec.ts";

export const LEARNING = {
  fetch: declaredPeer("fetch", kvd.Fetch, {
    from: slot("from"),
    range: optional(converted(rangeField, (range) => range)),
  }),
  chosen: declaredPeer("chosen", kvd.Chosen, {
    from: slot("from"),
    learned: slot("learned"),
    firstKept: slot("first kept"),
    values: converted(valuesField, (values) => ({
      valueKinds: values.map(valueKindNumber),
      values: values.map(({ bytes }) => bytes),
    })),
    end: optional(slot("end")),
  }),
  "read-index": declaredPeer("read-index", kvd.ReadIndex, {
    id: count("id"),
    ballot: optional(usedBallot("ballot")),
  }),
  "read-index-reply": declaredPeer("read-index-reply", kvd.ReadIndexReply, {
    id: count("id"),
    index: converted(
      ({ granted, index }) => (granted ? slotField(index, "index") : undefined),
      (index) => ({ granted: index !== undefined, index }),
    ),
  }),
};

function rangeField({ start, end }: Pick<kvd.Fetch, "start" | "end">): FetchMessage["range"] {
  return end === 0 ? undefined : { start: slotField(start, "start"), end: slotField(end, "end") };
}

function valuesField({
  valueKinds: kinds,
  values,
}: Pick<kvd.Chosen, "valueKinds" | "values">): readonly Value[] {
  if (kinds.length !== values.length) malformed(`${kinds.length} kinds for ${values.length} values`);
  if (values.length > PAGE_SLOTS_MAX) malformed(`a page has too many values: ${values.length}`);
  return values.map((bytes, index) => valueField(kinds[index] ?? 0, bytes));
}
