import { unreachable } from "../../core/base/assert.ts";
import type { EventLine, StepLine, TraceLine } from "../../node/recorder/trace-line.ts";
import { eventText, LIFE_EVENTS, PAYLOAD_EVENTS, TOLD_BY_STEPS } from "./event-text.ts";
import { isChatter, StepText } from "./step-text.ts";
import { type Layout, layoutOf } from "./transcript-layout.ts";

/** The column for non-node events. */
const WORLD = "world";
/** Shorter pauses are not shown. */
const PAUSE_MS_MIN = 20;
const ROWS_PER_HEADER = 60;

export interface TranscriptOptions {
  /** Member names by id, in column order. */
  readonly members: Readonly<Record<string, string>>;
  /** The row width in characters. */
  readonly width: number;
}

/**
 * Turns a trace into readable rows, with a column for each node. It expects lines in chronological order, and
 * summarizes pauses and no-op heartbeats.
 */
export class Transcript {
  readonly #names: readonly string[];
  readonly #layout: Layout;
  readonly #steps: ReadonlyMap<string, StepText>;
  #shownMs: number | undefined;
  #heartbeats = 0;
  #rowsSinceHeader = ROWS_PER_HEADER;

  constructor({ members, width }: TranscriptOptions) {
    const names = Object.values(members);
    const nameOf = (node: string): string => members[node] ?? `node ${node}`;
    this.#names = [...names, WORLD];
    this.#layout = layoutOf(this.#names, width);
    this.#steps = new Map(names.map((name) => [name, new StepText(nameOf)]));
  }

  /** Returns the rows for this line, if any, without newlines. */
  add(line: TraceLine): readonly string[] {
    switch (line.type) {
      case "step":
        return this.#addStep(line);
      case "event":
        return this.#addEvent(line);
      case "dropped":
        return this.#show(line.at, WORLD, [`${line.count} lines of the trace are missing`]);
      case "trace":
      case "clock":
        return [];
      default:
        return unreachable(line);
    }
  }

  #addStep(line: StepLine): readonly string[] {
    const told = this.#steps.get(line.node)?.tell(line);
    if (told === undefined) return [];
    if (!told.isQuiet)
      return this.#show(line.at, line.node, [told.input, ...told.effects.map((text) => `  ${text}`)]);
    if (isChatter(line.input)) this.#heartbeats++;
    return [];
  }

  #addEvent(event: EventLine): readonly string[] {
    const { at, who, kind } = event;
    if (TOLD_BY_STEPS.has(kind) || PAYLOAD_EVENTS.has(kind)) return [];
    const steps = this.#steps.get(who);
    if (LIFE_EVENTS.has(kind)) steps?.forget();
    const text = eventText(event).split("\n")[0];
    return steps === undefined
      ? this.#show(at, WORLD, [`${who} ${text}`])
      : this.#show(at, who, [`■ ${text}`]);
  }

  #show(at: number, who: string, lines: readonly string[]): readonly string[] {
    const rows = [...this.#headerRows(), ...this.#pauseRows(at)];
    const shown = this.#layout.rows(this.#names.indexOf(who), lines, at.toFixed(3));
    this.#rowsSinceHeader += shown.length;
    this.#shownMs = at;
    this.#heartbeats = 0;
    return [...rows, ...shown];
  }

  #headerRows(): readonly string[] {
    if (this.#rowsSinceHeader < ROWS_PER_HEADER) return [];
    this.#rowsSinceHeader = 0;
    return this.#layout.header();
  }

  #pauseRows(at: number): readonly string[] {
    const pauseMs = this.#shownMs === undefined ? 0 : at - this.#shownMs;
    if (pauseMs < PAUSE_MS_MIN) return [];
    const heartbeats = this.#heartbeats === 0 ? "" : `, heartbeats and replies: ${this.#heartbeats}`;
    return [this.#layout.across(`⋯ ${pauseMs.toFixed(0)} ms${heartbeats}`)];
  }
}
