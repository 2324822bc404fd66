import t from "tap";
import { physicalLines, wrapped } from "../../../../src/cli/shared/terminal/physical-lines.ts";

t.test("a long line counts as often as the terminal breaks it", async (t) => {
  t.equal(physicalLines("a\nb\n", 80), 2);
  t.equal(physicalLines(`${"x".repeat(80)}\n`, 80), 1);
  t.equal(physicalLines(`${"x".repeat(81)}\n\n${"y".repeat(161)}\n`, 80), 6);
  t.equal(physicalLines("", 80), 0);
});

t.test("long lines break between words, and continue under their head", async (t) => {
  t.equal(
    wrapped("short\n  do: use --data-dir DIR\n", 18, /^ *\w+: /),
    "short\n  do: use\n      --data-dir\n      DIR\n",
  );
  t.equal(wrapped("  a /path/that/is/too/long b", 10), "  a\n  /path/that/is/too/long\n  b");
  t.equal(wrapped("a b c", Number.POSITIVE_INFINITY), "a b c");
});
