import { commandFields, commandsIn } from "../../node/recorder/command-fields.ts";
import type { JsonObject, StepLine } from "../../node/recorder/trace-line.ts";
import type { Moment } from "../debugger/execution.ts";
import { contentOf, fieldNumber, fieldText, items, part, texts } from "../report/record-fields.ts";
import type { ViewEntry } from "./entries.ts";

type Subject = Pick<Moment, "slots" | "keys">;

/** Finds the slots that a step or message refers to, and the keys in those slots. */
export class Subjects {
  readonly #keysByChecksum = new Map<string, readonly string[]>();
  /** The keys of the value that each node has last written to each slot. */
  readonly #keysBySlot = new Map<string, readonly string[]>();

  /** Call for each step in order. */
  ofStep({ who, written }: ViewEntry, step: StepLine): Subject {
    const { input, effects } = step;
    if (input["keys"] !== undefined)
      this.#keysByChecksum.set(fieldText(part(input, "bytes"), "crc32"), texts(input, "keys"));
    for (const entry of logEntries(step)) {
      this.#keysBySlot.set(
        `${who} ${fieldNumber(entry, "slot")}`,
        this.#keysIn(part(part(entry, "value"), "bytes")),
      );
    }
    const durable = written.flatMap(({ line }) => (line.type === "step" ? logEntries(line) : []));
    return this.of(who, [
      part(input, "message"),
      ...logEntries(step),
      ...durable,
      ...items(effects, "chosen"),
    ]);
  }

  /** Returns the slots and keys of messages or log entries, according to the log of `node`. */
  of(node: string, records: readonly JsonObject[]): Subject {
    const slots = [...new Set(records.flatMap(slotsIn))];
    return {
      slots,
      keys: [...new Set(slots.flatMap((slot) => this.#keysBySlot.get(`${node} ${slot}`) ?? []))],
    };
  }

  #keysIn(bytes: JsonObject): readonly string[] {
    const known = this.#keysByChecksum.get(fieldText(bytes, "crc32"));
    if (known !== undefined) return known;
    const content = contentOf(bytes);
    return commandFields((content && commandsIn(content)) ?? []).keys;
  }
}

function logEntries({ effects }: StepLine): readonly JsonObject[] {
  return items(effects, "writes").flatMap((write) =>
    write["kind"] === "entry" ? [part(write, "entry")] : [],
  );
}

function slotsIn(record: JsonObject): readonly number[] {
  return [
    ...[...texts(record, "slot"), ...texts(record, "slots")].map(Number),
    ...items(record, "reports").flatMap(slotsIn),
    ...items(record, "values").map((_, offset) => fieldNumber(record, "from") + offset),
  ];
}
