import { present } from "../../core/base/assert.ts";
import { append } from "../../core/base/lists.ts";
import type { EventLine, JsonObject, StepLine } from "../../node/recorder/trace-line.ts";
import type { Arrow, Execution, Lane, Mark, Moment } from "../debugger/execution.ts";
import { eventText, LIFE_EVENTS } from "../report/event-text.ts";
import { messageText } from "../report/message-text.ts";
import { fieldText, part, texts } from "../report/record-fields.ts";
import { CHATTER, StepText } from "../report/step-text.ts";
import { Causes, hasNotice, isTimeOut } from "./causes.ts";
import type { Departure, NameOf, ViewEntry } from "./entries.ts";
import { Faults, isFault } from "./faults.ts";
import { NodeStates } from "./node-states.ts";
import { Subjects } from "./subjects.ts";

/** A message sent this close to the end of the recording may still be in flight. */
const UNDER_WAY_MS = 1000;

interface Deliveries {
  /** The send event of each received message, if recorded. */
  readonly sources: ReadonlyMap<ViewEntry, Departure>;
  /** The messages that never arrived. */
  readonly lost: ReadonlySet<Departure>;
}

type Draft = { -readonly [Field in keyof Moment]: Moment[Field] };
type Content = Omit<Moment, "at" | "lane" | "causes">;

export interface MomentsOptions {
  readonly lanes: readonly Lane[];
  readonly nameOf: NameOf;
  /** Whether this message's delivery would have been recorded. Only then can a loss be inferred. */
  readonly isObserved: (departure: Departure) => boolean;
}

/** Creates an event for each entry, and one for each lost message right after it was sent. */
export function momentsOf(
  entries: readonly ViewEntry[],
  options: MomentsOptions,
): Pick<Execution, "moments" | "states"> {
  const { sources, lost } = deliveriesOf(entries);
  const moments = new Moments(options);
  const losingPaths = new Set<string>();
  for (const entry of entries) {
    moments.add(entry, sources.get(entry));
    for (const departure of entry.departures.filter(options.isObserved)) {
      const path = pathOf(departure);
      if (lost.has(departure)) {
        moments.addLoss(departure, !losingPaths.has(path));
        losingPaths.add(path);
      } else losingPaths.delete(path);
    }
  }
  return moments.finish();
}

class Moments {
  readonly #options: MomentsOptions;
  readonly #drafts: Draft[] = [];
  readonly #indexes = new Map<ViewEntry, number>();
  readonly #stepTexts = new Map<string, StepText>();
  /** The ballots that had a leader. A leader re-prepares its ballot after a membership change. */
  readonly #elected = new Set<string>();
  readonly #faults = new Faults();
  readonly #subjects = new Subjects();
  readonly #states: NodeStates;
  readonly #causes: Causes;

  constructor(options: MomentsOptions) {
    const { nameOf } = options;
    this.#options = options;
    this.#states = new NodeStates(nameOf);
    this.#causes = new Causes({ nameOf, faults: this.#faults, moments: this.#indexes });
  }

  add(entry: ViewEntry, source: Departure | undefined): void {
    const lane = this.#laneOf(entry.who);
    this.#indexes.set(entry, this.#drafts.length);
    const ended = this.#faults.add(entry, this.#drafts.length);
    const content = this.#contentOf(entry, source);
    const outlasted = content.marks.includes("fault") ? [] : ended;
    this.#drafts.push({
      at: entry.at,
      lane,
      causes: [
        ...this.#causes.of(entry, source),
        ...outlasted.map((moment) => ({ moment, reason: "lasted until then" })),
      ],
      arrow: source && this.#arrowOf(source, false),
      state: this.#options.lanes[lane]?.kind === "node" ? this.#states.add(entry) : undefined,
      ...content,
    });
  }

  /** `isFirst`: the previous message on the same path was not lost. */
  addLoss(departure: Departure, isFirst: boolean): void {
    const { left, to = "", message } = departure;
    const kind = fieldText(message, "kind");
    this.#drafts.push({
      at: left.at,
      lane: this.#laneOf(to),
      kind,
      title: `✕ ${left.who} ${messageText(message)}`,
      effects: ["never arrived"],
      marks: isFirst ? ["loss"] : [],
      isRoutine: !isFirst && CHATTER.has(kind),
      causes: this.#causes.ofLoss(departure, this.#drafts.length),
      arrow: this.#arrowOf(departure, true),
      ...this.#subjects.of(left.who, [message]),
    });
  }

  finish(): Pick<Execution, "moments" | "states"> {
    const moments = this.#drafts;
    for (const { moment, until } of this.#faults.all)
      this.#draft(moment).until = Math.min(until, moments.length);
    // If an arrow is visible, its source event must be visible too.
    for (const { arrow, isRoutine } of moments)
      if (arrow !== undefined && !isRoutine) this.#draft(arrow.from).isRoutine = false;
    return { moments, states: this.#states.all };
  }

  #contentOf(entry: ViewEntry, source: Departure | undefined): Content {
    const { line, payload } = entry;
    if (line.type === "step") return this.#stepContent(entry, line);
    if (LIFE_EVENTS.has(line.kind)) this.#stepTexts.delete(line.who);
    return payload === undefined ? eventContent(line) : this.#payloadContent(entry, payload, source);
  }

  #stepContent(entry: ViewEntry, step: StepLine): Content {
    const { input, effects } = step;
    const text = this.#stepTexts.get(step.node) ?? new StepText(this.#options.nameOf);
    this.#stepTexts.set(step.node, text);
    const told = text.tell(step);
    const untold = entry.departures.filter(
      ({ made, message }) => made !== entry || CHATTER.has(fieldText(message, "kind")),
    );
    const marks: Mark[] = [];
    const ballot = fieldText(step.view, "ballot");
    if (hasNotice(step, "became-leader") && !this.#elected.has(ballot)) marks.push("election");
    if (step.view["role"] === "leader") this.#elected.add(ballot);
    if (effects["writes"] !== undefined || input["kind"] === "durable") marks.push("write");
    if (effects["chosen"] !== undefined) marks.push("learned");
    const subject = this.#subjects.ofStep(entry, step);
    return {
      kind: fieldText(entry.arrival === undefined ? input : part(input, "message"), "kind"),
      title: isTimeOut(entry)
        ? "election timeout"
        : `${marks.includes("election") ? "elected " : ""}${told.input}`,
      effects: [...told.effects, ...untold.map(({ to, message }) => `→ ${to} ${fieldText(message, "kind")}`)],
      marks,
      isRoutine: told.isQuiet && subject.slots.length === 0,
      input: JSON.stringify(input, (field, value: unknown) => (field === "base64" ? undefined : value)),
      ...subject,
    };
  }

  #payloadContent(entry: ViewEntry, payload: JsonObject, source: Departure | undefined): Content {
    const kind = fieldText(payload, "kind");
    const direction = entry.arrival === undefined ? "sends" : `← ${source?.left.who ?? "?"}`;
    // A reply inherits the keys of its request.
    const origin = source?.left ?? this.#causes.requestOf(entry);
    const keys = origin === undefined ? texts(payload, "keys") : this.#draft(this.#indexOf(origin)).keys;
    const title = `${direction} ${kind}: ${fieldText(payload, "text")}`;
    return { kind, title, effects: [], marks: [], isRoutine: false, slots: [], keys };
  }

  #arrowOf({ left, message }: Departure, isLost: boolean): Arrow {
    return { from: this.#indexOf(left), ballot: texts(message, "ballot").join(), isLost };
  }

  #laneOf(who: string): number {
    return this.#options.lanes.findIndex(({ name, kind }) => name === who || kind === "world");
  }

  #indexOf(entry: ViewEntry): number {
    return present(this.#indexes.get(entry), "a message leaves before it arrives");
  }

  #draft(index: number): Draft {
    return present(this.#drafts[index], "an earlier entry has its moment");
  }
}

function eventContent(event: EventLine): Content {
  const { kind } = event;
  const [title = kind, ...effects] = eventText(event).split("\n");
  const marks: Mark[] = isFault(event) ? ["fault"] : [];
  if (kind === "violation") marks.push(kind);
  return { kind, title, effects, marks, isRoutine: false, slots: [], keys: [] };
}

/**
 * Matches receives to sends. If identical messages were sent more often than received, the earlier ones count as lost;
 * if received more often, they share a send event.
 */
function deliveriesOf(entries: readonly ViewEntry[]): Deliveries {
  const sources = new Map<ViewEntry, Departure>();
  const lost = new Set<Departure>();
  const endMs = entries.at(-1)?.at ?? 0;
  /** Unmatched receives, newest first. */
  const waiting = new Map<string, ViewEntry[]>();
  const pathsUsedLater = new Set<string>();
  for (const entry of entries.toReversed()) {
    for (const departure of entry.departures.toReversed()) {
      const arrivals = waiting.get(departure.signature) ?? [];
      const path = pathOf(departure);
      for (const arrival of arrivals) sources.set(arrival, departure);
      if (arrivals.shift() !== undefined) pathsUsedLater.add(path);
      else if (pathsUsedLater.has(path) || endMs - entry.at > UNDER_WAY_MS) lost.add(departure);
    }
    if (entry.arrival !== undefined) append(waiting, entry.arrival, entry);
  }
  return { sources, lost };
}

function pathOf({ left, to }: Departure): string {
  return `${left.who}>${to}`;
}
