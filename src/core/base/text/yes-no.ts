const WORDS: Readonly<Record<string, boolean>> = {
  yes: true,
  true: true,
  on: true,
  y: true,
  "1": true,
  no: false,
  false: false,
  off: false,
  n: false,
  "0": false,
};

/** The accepted forms, for error messages. */
export const YES_NO_FORMS = "yes or no (also true, on, 1 and false, off, 0)";

/** Parses a boolean word, ignoring case. Returns undefined if it is not recognized. */
export function yesOrNo(text: string): boolean | undefined {
  const word = text.trim().toLowerCase();
  return Object.hasOwn(WORDS, word) ? WORDS[word] : undefined;
}
