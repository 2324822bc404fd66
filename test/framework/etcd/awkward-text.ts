import { fc } from "../fast-check.ts";

const PIECES = [
  ..." \t\n\r\0\x1b\x7f\x85\xa0\u2028\u2029\ufeff\uffff\u{1f600}#:-?,[]{}&*!|>'\"%@`\\~=._+/()",
  ...[
    "0",
    "1",
    "0X1F",
    "0o644",
    "0b1",
    "1e3",
    "1_0",
    "1:20",
    ".inf",
    ".NaN",
    "2031-05-17",
    "<<",
    "---",
    "...",
    "a",
    "web",
    "1Gi",
  ],
  ...["y", "No", "ON", "null", "True", ": ", " #", "\n\n", "\n ", "a\n", "x".repeat(1100)],
];

/** Texts that readers of YAML may take for something else. */
export const AWKWARD_TEXT = fc
  .array(fc.constantFrom(...PIECES), { maxLength: 5 })
  .map((pieces) => pieces.join(""));
