import { ERROR_CODES, type ErrorCode } from "../../core/base/errors.ts";
import { nearestName } from "../../core/base/text/nearest.ts";
import type { Content, Expectation } from "./script.ts";
import { problem } from "./script-error.ts";
import type { Word } from "./words.ts";

type CheckNode = (word: Word) => string;

/**
 * Parses the words after `expect`: `ok`, `absent`, a value, `one-of A B absent`, `error CODE|CODE`,
 * `error any`, `leader NODE`, `leader not NODE`. In quotes, each of these words is a value.
 */
export function parseExpectation(words: readonly Word[], first: Word, checkNode: CheckNode): Expectation {
  const [what, ...rest] = words;
  if (what === undefined) {
    throw problem(first.column, "expect requires a value, absent, ok, one-of ..., error ... or leader ...");
  }
  switch (what.isQuoted ? undefined : what.text) {
    case "one-of":
      if (rest.length === 0) throw problem(what.column, "one-of must be followed by values or absent");
      return { kind: "content", contents: rest.map(contentOf) };
    case "error":
      return { kind: "error", codes: parseCodes(only(rest, what, "a code, or any")) };
    case "leader":
      return parseLeader(rest, what, checkNode);
    case "ok":
      refuseMore(rest);
      return { kind: "ok" };
    default:
      refuseMore(rest);
      return { kind: "content", contents: [contentOf(what)] };
  }
}

function contentOf(word: Word): Content {
  return word.text === "absent" && !word.isQuoted ? { kind: "absent" } : { kind: "value", value: word.text };
}

function parseLeader(rest: readonly Word[], what: Word, checkNode: CheckNode): Expectation {
  const isLeader = rest[0]?.text !== "not";
  const node = checkNode(only(isLeader ? rest : rest.slice(1), what, "a node's name"));
  return { kind: "leader", node, isLeader };
}

function parseCodes(word: Word): readonly ErrorCode[] {
  if (word.text === "any") return [];
  return word.text.split("|").map((text) => {
    const code = ERROR_CODES.find((candidate) => candidate === text);
    if (code !== undefined) return code;
    const nearest = nearestName(text, ERROR_CODES);
    const hint =
      nearest === undefined ? `valid codes are any, ${ERROR_CODES.join(", ")}` : `did you mean ${nearest}?`;
    throw problem(word.column, `'${text}' is not an error code; ${hint}`);
  });
}

function only(words: readonly Word[], before: Word, what: string): Word {
  const [word, ...rest] = words;
  if (word === undefined) throw problem(before.column, `'${before.text}' must be followed by ${what}`);
  refuseMore(rest);
  return word;
}

function refuseMore(words: readonly Word[]): void {
  const [extra] = words;
  if (extra === undefined) return;
  throw problem(extra.column, `unexpected argument '${extra.text}'; quote values that contain spaces`);
}
