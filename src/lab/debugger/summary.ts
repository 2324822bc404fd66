import type { Timeline } from "./timeline.ts";
import { explain } from "./why.ts";

/** Joins as many whole effects as fit into `characters`, and counts the rest. */
export function summaryOf(effects: readonly string[], characters: number): string {
  let summary = "";
  for (let shown = 0; shown <= effects.length; shown++) {
    const rest = shown < effects.length ? [`+${effects.length - shown} more`] : [];
    const text = [...effects.slice(0, shown), ...rest].join(" · ");
    if (text.length <= characters) summary = text;
  }
  return summary;
}

/** A summary of an execution, and its key event. */
export interface Story {
  readonly text: string;
  readonly moment: number;
}

/** Describes the first violation, or else the last election, or else the first fault. */
export function storyOf(timeline: Timeline): Story {
  const told = (index: number): string =>
    `${timeline.who(index)} ${timeline.moment(index).title}`.replace(/^world |\.$/g, "");
  const [violation] = timeline.marked("violation");
  if (violation !== undefined)
    return {
      text: `An invariant was violated at ${timeline.when(violation)}: ${told(violation)}.`,
      moment: violation,
    };
  const election = timeline.marked("election").at(-1);
  if (election !== undefined) {
    const count = timeline.marked("election").length;
    const among = count > 1 ? `, in the last of ${count} elections` : "";
    const { root } = explain(timeline, election);
    const cause = root === election ? "" : ` The root cause was at ${timeline.when(root)}: ${told(root)}.`;
    const text = `${timeline.who(election)} became leader at ${timeline.when(election)}${among}.${cause}`;
    return { text, moment: election };
  }
  const leader = timeline.nodes.find(
    (_, lane) => timeline.stateAt(lane, timeline.last)?.replica?.role === "leader",
  );
  const calm =
    leader === undefined ? "No leader was elected" : `${leader} was leader, and no other was elected`;
  const [fault] = timeline.marked("fault");
  if (fault !== undefined)
    return {
      text: `${calm}. The first fault occurred at ${timeline.when(fault)}: ${told(fault)}.`,
      moment: fault,
    };
  const { unit, moments } = timeline.execution;
  if (unit === "step") return { text: "No invariant was violated.", moment: 0 };
  const moment = moments.findLastIndex(({ isRoutine }) => !isRoutine);
  return { text: `${calm}. No fault was recorded.`, moment: moment === -1 ? timeline.last : moment };
}
