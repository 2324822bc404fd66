// JSON (RFC 8259) as a table of transitions, which `json-tokens.ts` runs. One lookup for each character is several times
// faster than a recursive parser, and the reader can stop after any character.

/** A transition is the next state, plus these flags. 0 means that the character is not allowed here. */
export const STATE_MASK = 0x3f;
/** The previous scalar or name ended before this character. */
export const ENDS = 0x40;
export const BEGINS_VALUE = 0x80;
export const BEGINS_NAME = 0x100;
/** One of `[{:,}]`. The reader's stack decides on the next state. */
export const IS_MARK = 0x200;

/** Columns per state. The last one also covers all non-ASCII characters. */
export const ROW = 128;
export const TRANSITIONS = new Uint16Array((STATE_MASK + 1) * ROW);

/** Deeper nesting is refused, because merging it could overflow the stack on every node. */
export const DEPTH_MAX = 128;
export const TOO_DEEP = `it is nested deeper than ${DEPTH_MAX}`;

/** For each state: the syntax error to report, and how many characters earlier it starts. */
export const FAULTS: { readonly reason: string | undefined; readonly back: number }[] = [
  { reason: "", back: 0 },
];

/** Defines a state, inheriting the transitions of `like`. Without a reason, errors refer to whatever follows a value. */
function state(reason?: string, back = 0, like?: number): number {
  const made = FAULTS.push({ reason, back }) - 1;
  if (like !== undefined) TRANSITIONS.copyWithin(made * ROW, like * ROW, (like + 1) * ROW);
  return made;
}

function on(from: number, characters: string, transition: number): number {
  for (const character of characters) TRANSITIONS[from * ROW + character.charCodeAt(0)] = transition;
  return transition & STATE_MASK;
}

function betweenTokens(reason?: string): number {
  const made = state(reason);
  return on(made, " \t\n\r", made);
}

/** The state after a token: behaves like `next`, and records the end of the token. */
function endedBefore(next: number, reason?: string): number {
  const made = state(reason, 0, next);
  for (let at = made * ROW; at < (made + 1) * ROW; at++)
    if (TRANSITIONS[at] !== 0) TRANSITIONS[at] = (TRANSITIONS[at] as number) | ENDS;
  return made;
}

function stringBefore(ended: number): number {
  const inside = state("a string has a control character in it");
  TRANSITIONS.fill(inside, inside * ROW + 0x20, (inside + 1) * ROW);
  on(inside, '"', ended);
  const escaped = on(inside, "\\", state(BAD_ESCAPE));
  on(escaped, '"\\/bfnrt', inside);
  let hex = on(escaped, "u", state(BAD_ESCAPE, 1));
  for (const back of [2, 3, 4]) hex = on(hex, HEX_DIGITS, state(BAD_ESCAPE, back));
  on(hex, HEX_DIGITS, inside);
  return inside;
}

const NO_VALUE = "a value is missing";
const NO_NAME = "a name is missing";
const NO_COLON = "a colon is missing";
const BAD_ESCAPE = "an escape is malformed";
const DIGITS = "0123456789";
const HEX_DIGITS = `${DIGITS}abcdefABCDEF`;

export const AFTER_VALUE = betweenTokens();
on(AFTER_VALUE, ",]}", IS_MARK);
const ENDED = endedBefore(AFTER_VALUE);

export const BEFORE_VALUE = betweenTokens(NO_VALUE);
on(BEFORE_VALUE, "[{", BEGINS_VALUE | IS_MARK);
export const IN_STRING = on(BEFORE_VALUE, '"', BEGINS_VALUE | stringBefore(ENDED));

for (const word of ["true", "false", "null"]) {
  let last = on(BEFORE_VALUE, word.charAt(0), BEGINS_VALUE | state(NO_VALUE, 1));
  for (let at = 1; at < word.length; at++)
    last = on(last, word.charAt(at), at === word.length - 1 ? ENDED : state(NO_VALUE, at + 1));
}

const EXPONENT = state(undefined, 0, ENDED);
const AFTER_E = state(undefined, 1);
for (const from of [EXPONENT, AFTER_E, on(AFTER_E, "+-", state(undefined, 2))]) on(from, DIGITS, EXPONENT);
const FRACTION = state(undefined, 0, ENDED);
on(FRACTION, "eE", AFTER_E);
const ZERO = state(undefined, 0, FRACTION);
for (const from of [FRACTION, on(ZERO, ".", state(undefined, 1))]) on(from, DIGITS, FRACTION);
const INTEGER = state(undefined, 0, ZERO);
on(INTEGER, DIGITS, INTEGER);
const MINUS = on(BEFORE_VALUE, "-", BEGINS_VALUE | state(NO_VALUE, 1));
on(MINUS, DIGITS, on(BEFORE_VALUE, DIGITS, BEGINS_VALUE | INTEGER));
on(MINUS, "0", on(BEFORE_VALUE, "0", BEGINS_VALUE | ZERO));

export const BEFORE_FIRST_ITEM = state(NO_VALUE, 0, BEFORE_VALUE);
on(BEFORE_FIRST_ITEM, " \t\n\r", BEFORE_FIRST_ITEM);
export const IN_DEEPEST_ARRAY = betweenTokens(TOO_DEEP);
for (const from of [BEFORE_FIRST_ITEM, IN_DEEPEST_ARRAY]) on(from, "]", IS_MARK);

const BEFORE_COLON = betweenTokens(NO_COLON);
on(BEFORE_COLON, ":", IS_MARK);
export const IN_NAME = stringBefore(endedBefore(BEFORE_COLON, NO_COLON));
export const BEFORE_NAME = betweenTokens(NO_NAME);
export const BEFORE_FIRST_NAME = betweenTokens(NO_NAME);
for (const from of [BEFORE_NAME, BEFORE_FIRST_NAME]) on(from, '"', BEGINS_NAME | IN_NAME);
on(BEFORE_FIRST_NAME, "}", IS_MARK);
