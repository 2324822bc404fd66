import type { Cause, Execution, Lane, Moment } from "../debugger/execution.ts";
import type { BrokenRule } from "../explore/broken-rule.ts";
import { stepColumns } from "../explore/step-columns.ts";

/** A process's variables, keyed by name. */
export type Variables = Readonly<Record<string, string>>;

/** A human-readable sequence of steps, rendered as a transcript or a debugger page. */
export interface Story {
  /** The initial state of each process, keyed by name. */
  readonly processes: Readonly<Record<string, Variables>>;
  readonly steps: readonly StoryStep[];
}

export interface StoryStep {
  readonly process: string;
  /** A word to filter by, such as the kind of the message. */
  readonly kind: string;
  readonly title: string;
  readonly effects: readonly string[];
  /** The state of the process afterwards. */
  readonly variables: Variables;
  /** The message that ends here. `sentIn` is an index of `steps`. */
  readonly message?: { readonly sentIn: number; readonly isLost: boolean };
}

/** Renders the story with one column per process, `columns` characters wide. */
export function storyText({ processes, steps }: Story, columns: number): string {
  const names = Object.keys(processes);
  const cells = steps.map(({ process, title, effects }) => ({
    column: names.indexOf(process),
    lines: [title, ...effects.map((effect) => `  ${effect}`)],
  }));
  return stepColumns(names, cells, columns);
}

const EMPTY_MOMENT = { effects: [], marks: [], isRoutine: false, slots: [], keys: [], causes: [] } as const;

/** Converts the story to debugger events: one per process start, one per step, and one for the violation. */
export function storyExecution(story: Story, title: string, broken: BrokenRule | undefined): Execution {
  const names = Object.keys(story.processes);
  const moments = names.map(
    (_, lane): Moment => ({ ...EMPTY_MOMENT, at: 0, lane, kind: "start", title: "starts", state: lane }),
  );
  for (const step of story.steps) moments.push(momentOf(step, names, moments));
  if (broken !== undefined) {
    const causes = [{ moment: moments.length - 1, reason: "broke the rule" }];
    const place = { at: story.steps.length, lane: names.length };
    moments.push({
      ...EMPTY_MOMENT,
      ...place,
      kind: "violation",
      title: broken.message,
      marks: ["violation"],
      causes,
    });
  }
  const states = [...Object.values(story.processes), ...story.steps.map(({ variables }) => variables)];
  return {
    title,
    unit: "step",
    notes: [],
    lanes: [...names.map((name): Lane => ({ name, kind: "node" })), { name: "world", kind: "world" }],
    moments,
    states: states.map((variables) => ({ status: "running", variables })),
  };
}

function momentOf(step: StoryStep, names: readonly string[], earlier: readonly Moment[]): Moment {
  const { kind, title, effects, message } = step;
  const lane = names.indexOf(step.process);
  const arrow = message && { from: names.length + message.sentIn, ballot: "", isLost: message.isLost };
  const previous = earlier.findLastIndex((moment) => moment.lane === lane && moment.arrow?.isLost !== true);
  const cause: Cause =
    arrow === undefined
      ? { moment: previous, reason: "was its previous step" }
      : { moment: arrow.from, reason: "sent the message" };
  const at = earlier.length - names.length + 1;
  const marks = arrow?.isLost === true ? (["loss"] as const) : [];
  return {
    ...EMPTY_MOMENT,
    at,
    lane,
    kind,
    title,
    effects,
    marks,
    arrow,
    causes: [cause],
    state: earlier.length,
  };
}
