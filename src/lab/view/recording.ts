import type { EventLine, HeaderLine, StepLine, TraceLine } from "../../node/recorder/trace-line.ts";
import type { Execution, Lane } from "../debugger/execution.ts";
import { TOLD_BY_STEPS } from "../report/event-text.ts";
import { fieldText } from "../report/record-fields.ts";
import { aligned } from "./aligned.ts";
import { type Departure, entriesOf, type NameOf, type ViewEntry } from "./entries.ts";
import { momentsOf } from "./moments.ts";
import { withSilences } from "./silences.ts";

/** Limits memory usage in this process and the browser. */
const LINES_MAX = 200_000;

/** Collects trace lines, and builds a debugger execution from the last `linesMax` of them. */
export class Recording {
  readonly #linesMax: number;
  /** A ring buffer: each new line replaces the oldest. */
  readonly #lines: (StepLine | EventLine)[] = [];
  #count = 0;
  #header: HeaderLine | undefined;

  constructor(linesMax = LINES_MAX) {
    this.#linesMax = linesMax;
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  /** The number of lines that did not fit. */
  get omitted(): number {
    return this.#count - this.#lines.length;
  }

  /** The Unix time in ms that corresponds to time 0. Undefined in a simulated run. */
  get wallMs(): number | undefined {
    return this.#header?.wallMs;
  }

  readonly add = (line: TraceLine): void => {
    if (line.type === "trace") this.#header ??= line;
    else if (line.type === "dropped") {
      const detail = `${line.count} lines of a trace: messages near here may seem lost`;
      this.add({ type: "event", at: line.at, who: "lab", kind: "dropped", detail });
    } else if (line.type === "step" || (line.type === "event" && !TOLD_BY_STEPS.has(line.kind))) {
      this.#lines[this.#count++ % this.#linesMax] = line;
    }
  };

  execution(about: Pick<Execution, "title" | "unit" | "notes">): Execution {
    const members = new Map(Object.entries(this.#header?.members ?? {}));
    const nameOf = (id: string): string => members.get(id) ?? `node ${id}`;
    const oldest = this.#count % this.#linesMax;
    const recorded = entriesOf([...this.#lines.slice(oldest), ...this.#lines.slice(0, oldest)], nameOf);
    const isReal = this.wallMs !== undefined;
    const entries = isReal ? withSilences(aligned(recorded)) : recorded;
    const tracedFromMs = new Map<string, number>();
    for (const { who, line, at } of entries)
      if (line.type === "step" && !tracedFromMs.has(who)) tracedFromMs.set(who, at);
    // A header also lists members that were removed long ago.
    const seen = namesIn(entries, nameOf);
    const nodes = [...members.values()].filter((name) => about.unit === "step" || seen.has(name));
    const lanes = lanesOf(new Set([...nodes, ...tracedFromMs.keys()]), entries);
    const isObserved = ({ to, message, left }: Departure): boolean =>
      to !== undefined &&
      (!isReal || left.at >= (tracedFromMs.get(to) ?? Number.POSITIVE_INFINITY)) &&
      // The explorer usually answers pre-votes itself.
      !(about.unit === "step" && message["kind"] === "pre-vote");
    return { ...about, wallMs: this.wallMs, lanes, ...momentsOf(entries, { lanes, nameOf, isObserved }) };
  }
}

/** All nodes that have recorded something, or have sent or been sent a message. */
function namesIn(entries: readonly ViewEntry[], nameOf: NameOf): ReadonlySet<string | undefined> {
  const names = new Set<string | undefined>();
  for (const { who, line, departures } of entries) {
    names.add(who);
    if (line.type === "step") names.add(nameOf(fieldText(line.input, "from")));
    for (const { to } of departures) names.add(to);
  }
  return names;
}

function lanesOf(nodes: ReadonlySet<string>, entries: readonly ViewEntry[]): readonly Lane[] {
  const clients = new Set(
    entries.flatMap(({ who, payload }) => (payload === undefined || nodes.has(who) ? [] : [who])),
  );
  return [
    ...[...nodes].map((name): Lane => ({ name, kind: "node" })),
    ...[...clients].sort().map((name): Lane => ({ name, kind: "client" })),
    { name: "world", kind: "world" },
  ];
}
