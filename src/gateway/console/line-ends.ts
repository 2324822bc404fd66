import { diffArrays } from "diff";

const LINE_END = /\r\n|\r|\n/g;
/** The search takes quadratic time. After a larger edit, all lines get the usual end. */
const EDITS_MAX = 1_000;

/**
 * A text area turns every line end into LF. This gives each line of the edited text the end that it had in the original,
 * and a new line the more common of CRLF and LF.
 */
export function withLineEnds(edited: string, original: string): string {
  const ends = original.match(LINE_END) ?? [];
  const countOf = (wanted: string): number => ends.filter((end) => end === wanted).length;
  const usual = countOf("\r\n") > countOf("\n") ? "\r\n" : "\n";
  const parts = diffArrays(original.split(LINE_END), edited.split("\n"), { maxEditLength: EDITS_MAX }) ?? [];
  const kept: (string | undefined)[] = [];
  let next = 0;
  let replaced: readonly string[] = [];
  for (const { count, added, removed } of parts) {
    const own = added ? replaced : ends.slice(next, next + count);
    if (!added) next += count;
    if (!removed) for (let line = 0; line < count; line++) kept.push(own[line]);
    replaced = removed ? own : [];
  }
  let line = 0;
  return edited.replaceAll("\n", () => kept[line++] ?? usual);
}
