import { present } from "../../core/base/assert.ts";
import { append } from "../../core/base/lists.ts";
import type { Execution, Mark, Moment, NodeState } from "./execution.ts";
import { countBefore } from "./sorted.ts";

/** The number of ballot colors in the style sheet. */
const COLOURS = 7;
const TIME_OF_DAY = new Intl.DateTimeFormat("en", { timeStyle: "medium", hourCycle: "h23", timeZone: "UTC" });

/** An indexed execution, so that moving the cursor does not require a full scan. */
export class Timeline {
  readonly execution: Execution;
  /** The names of the nodes, by lane. */
  readonly nodes: readonly string[];
  readonly #changesByLane = new Map<number, number[]>();
  readonly #arrivalsBySender = new Map<number, number[]>();
  readonly #colours = new Map<string, number>();
  readonly #marked = new Map<Mark, number[]>();

  constructor(execution: Execution) {
    this.execution = execution;
    this.nodes = execution.lanes.filter(({ kind }) => kind === "node").map(({ name }) => name);
    const ballots = new Set(execution.states.map(({ replica }) => replica?.ballot ?? "0.0"));
    ballots.delete("0.0");
    for (const ballot of ballots) this.#colours.set(ballot, this.#colours.size % COLOURS);
    execution.moments.forEach(({ lane, state, arrow, marks }, index) => {
      if (state !== undefined) append(this.#changesByLane, lane, index);
      if (arrow !== undefined) append(this.#arrivalsBySender, arrow.from, index);
      for (const mark of marks) append(this.#marked, mark, index);
    });
  }

  get last(): number {
    return this.execution.moments.length - 1;
  }

  moment(index: number): Moment {
    return present(this.execution.moments[index], "the execution has this moment");
  }

  /** The name of the event's lane. */
  who(index: number): string {
    return present(this.execution.lanes[this.moment(index).lane], "each moment has a lane").name;
  }

  /** The event's timestamp. For real nodes it is in UTC, like their logs. */
  when(index: number): string {
    const { at } = this.moment(index);
    const { unit, wallMs } = this.execution;
    if (unit === "step") return `step ${at}`;
    if (wallMs === undefined) return `${at.toFixed(3)} ms`;
    const microseconds = Math.round((wallMs + at) * 1000);
    const time = TIME_OF_DAY.format(Math.floor(microseconds / 1e6) * 1000);
    return `${time}.${`${microseconds % 1e6}`.padStart(6, "0")}`;
  }

  /** The last event at or before `time`, falling back to the first event. */
  indexAt(time: number): number {
    return Math.max(0, countBefore(this.execution.moments, ({ at }) => at <= time) - 1);
  }

  /** The state of a lane's node after an event, or undefined if the node has recorded nothing yet. */
  stateAt(lane: number, index: number): NodeState | undefined {
    const changes = this.#changesByLane.get(lane) ?? [];
    const change = changes[countBefore(changes, (other) => other <= index) - 1];
    return change === undefined ? undefined : this.execution.states[this.moment(change).state ?? -1];
  }

  /** The receive or drop events of the messages sent at `index`. */
  arrivalsOf(index: number): readonly number[] {
    return this.#arrivalsBySender.get(index) ?? [];
  }

  /** The CSS class for a ballot's color. Colors are assigned in rotation, so successive ballots differ. */
  colourOf(ballot: string): string {
    return `ballot-${this.#colours.get(ballot) ?? "none"}`;
  }

  marked(mark: Mark): readonly number[] {
    return this.#marked.get(mark) ?? [];
  }

  /** Returns the faults that are active at this event. */
  faultsAt(index: number): readonly number[] {
    return this.marked("fault").filter((fault) => fault <= index && index < (this.moment(fault).until ?? 0));
  }
}
