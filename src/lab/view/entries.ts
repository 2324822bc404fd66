import type { EventLine, JsonObject, StepLine } from "../../node/recorder/trace-line.ts";
import { eventFields, LIFE_EVENTS, PAYLOAD_EVENTS } from "../report/event-text.ts";
import { messageText } from "../report/message-text.ts";
import { fieldNumber, fieldText, items, part, texts } from "../report/record-fields.ts";

/** A step or an event, with the messages that it receives and sends. */
export interface ViewEntry {
  /** May be increased when the clocks of real nodes are aligned. */
  at: number;
  readonly who: string;
  readonly line: StepLine | EventLine;
  /** The fields of a `sends` or `receives` event. */
  readonly payload?: JsonObject;
  /** The signature of the received message. */
  readonly arrival?: string | undefined;
  readonly departures: Departure[];
  /** The steps whose writes this step reports as durable, oldest first. */
  readonly written: ViewEntry[];
}

/** One message to one recipient. */
export interface Departure {
  /** Matches a message's send event to its receive event, because traces have no message ids. */
  readonly signature: string;
  /** Undefined for a payload, whose event does not name the recipient. */
  readonly to: string | undefined;
  readonly message: JsonObject;
  readonly made: ViewEntry;
  /** Later than `made` if the message waited for the disk. */
  readonly left: ViewEntry;
}

export type NameOf = (id: string) => string;

interface OpenWrite {
  readonly sequence: number;
  readonly entry: ViewEntry;
  readonly waiting: Omit<Departure, "left">[];
}

/** Creates an entry for each line. A message whose write never became durable has no send event. */
export function entriesOf(lines: readonly (StepLine | EventLine)[], nameOf: NameOf): readonly ViewEntry[] {
  const openWrites = new Map<string, OpenWrite[]>();
  return lines.map((line) => {
    if (line.type === "event") {
      if (LIFE_EVENTS.has(line.kind)) openWrites.delete(line.who);
      return eventEntry(line);
    }
    const open = openWrites.get(line.node) ?? [];
    openWrites.set(line.node, open);
    return stepEntry(line, open, nameOf);
  });
}

export function eventEntry(line: EventLine): ViewEntry {
  const bare: ViewEntry = { at: line.at, who: line.who, line, departures: [], written: [] };
  const payload = PAYLOAD_EVENTS.has(line.kind) ? eventFields(line) : undefined;
  if (payload === undefined) return bare;
  const signature = fieldText(payload, "crc32");
  if (line.kind === "receives") return { ...bare, payload, arrival: signature };
  const entry = { ...bare, payload };
  entry.departures.push({ signature, to: undefined, message: payload, made: entry, left: entry });
  return entry;
}

function stepEntry(line: StepLine, open: OpenWrite[], nameOf: NameOf): ViewEntry {
  const { at, node: who, input, effects } = line;
  const isReceived = input["kind"] === "received";
  const arrival = isReceived
    ? signatureOf(nameOf(fieldText(input, "from")), who, part(input, "message"))
    : undefined;
  const entry: ViewEntry = { at, who, line, arrival, departures: [], written: [] };
  const messagesIn = (field: string): OpenWrite["waiting"] =>
    items(effects, field).flatMap((envelope) => {
      const message = part(envelope, "message");
      const recipients = texts(envelope, "to").map(nameOf);
      return recipients.map((to) => ({ signature: signatureOf(who, to, message), to, message, made: entry }));
    });
  const leaving = messagesIn("messages");
  const durable = open.findLastIndex(({ sequence }) => sequence <= fieldNumber(input, "writeSequence"));
  for (const write of open.splice(0, durable + 1)) {
    entry.written.push(write.entry);
    leaving.push(...write.waiting);
  }
  const sequence = fieldNumber(effects, "writeSequence");
  if (sequence > 0) open.push({ sequence, entry, waiting: [] });
  (open.at(-1)?.waiting ?? leaving).push(...messagesIn("messagesAfterWrites"));
  for (const message of leaving) entry.departures.push({ ...message, left: entry });
  return entry;
}

function signatureOf(from: string, to: string, message: JsonObject): string {
  return `${from}>${to} ${messageText(message)}`;
}
