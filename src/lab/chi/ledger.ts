import type { Answer } from "./chi-world.ts";
import type { Content, Question } from "./script.ts";

const ABSENT: Content = { kind: "absent" };

interface KeyContents {
  /** The value after the last acknowledged write, or as returned by the last get. */
  known: Content;
  /** Values of writes with an unknown outcome, which may have been applied or may be applied later. */
  readonly open: Content[];
}

/**
 * Tracks the values that each key may hold, given the answers so far. Requests are made one at a time. Every get must return
 * one of these values, even if the script has no expectation for it.
 */
export class Ledger {
  readonly #entries = new Map<string, KeyContents>();

  /** Returns the possible contents of the key if the answer contradicts them, and undefined otherwise. */
  onAnswer(question: Question, answer: Answer): readonly Content[] | undefined {
    const entry = this.#entries.getOrInsertComputed(question.key, () => ({ known: ABSENT, open: [] }));
    if (question.kind === "get") return this.#onSeen(entry, answer);
    const made: Content = question.kind === "delete" ? ABSENT : { kind: "value", value: question.value };
    if (answer.kind !== "error") entry.known = made;
    else if (answer.outcome === "unknown") entry.open.push(made);
    return undefined;
  }

  #onSeen(entry: KeyContents, answer: Answer): readonly Content[] | undefined {
    if (answer.kind !== "value" && answer.kind !== "absent") return undefined;
    const seen: Content = answer.kind === "value" ? { kind: "value", value: answer.value } : ABSENT;
    if (isSame(entry.known, seen)) return undefined;
    const index = entry.open.findIndex((content) => isSame(content, seen));
    if (index === -1) return [entry.known, ...entry.open];
    entry.open.splice(index, 1);
    entry.known = seen;
    return undefined;
  }
}

export function isSame(left: Content, right: Content): boolean {
  if (left.kind === "absent" || right.kind === "absent") return left.kind === right.kind;
  return left.value === right.value;
}
