/** The reason for which a build was found to be broken. */
export type Finding =
  /** An oracle of the lab, or an assertion of kvd itself, named by its rule. */
  | { readonly kind: "rule"; readonly rule: string; readonly text: string }
  /** Anything else: the mutant makes no sense, and proves nothing. */
  | { readonly kind: "crash"; readonly text: string };

/** `seed 7, at 12.000 ms: NAME: MESSAGE`: the error that ended the run, as its stack begins. */
const ENDED_BY = /(?:^|: )(Violation|\w*Error): (.+)/;

/** `not ok 2 - NAME # time=9.7ms`, at the outermost level. */
const FAILED_TEST = /^not ok \d+ - (.+?)(?: # time=.*)?$/;
/**
 * Errors of these types mean that the mutant is itself faulty. A test that detects a broken rule throws other types.
 */
const BUG = /^\s+type: (?:Type|Reference|Syntax)Error$/;

/** Reads the report of a failed run. */
export function findingOf(report: string): Finding {
  const match = ENDED_BY.exec(report);
  const [, name, message] = match ?? [];
  if (message === undefined) return { kind: "crash", text: report.slice(0, 400) };
  // One of the lab's own requests failed, although a healed cluster must serve it.
  if (name === "KvdError") return { kind: "rule", rule: "I42 a healed cluster serves", text: message };
  if (name !== "Violation" && name !== "AssertionError")
    return { kind: "crash", text: `${name}: ${message}` };
  return { kind: "rule", rule: ruleOf(message), text: message };
}

/** Reads the output of a test file that ended with `end`. The first test that failed is the rule. */
export function findingOfTest(lines: readonly string[], end: string): Finding {
  // A later test may crash on a request that only the mutant lets through.
  const first = lines.findIndex((line) => FAILED_TEST.test(line));
  const bug = (first < 0 ? lines : lines.slice(0, first)).find((line) => BUG.test(line));
  if (bug !== undefined) return { kind: "crash", text: bug.trim() };
  const failed = lines.map((line) => FAILED_TEST.exec(line)?.[1]).find((name) => name !== undefined);
  return failed === undefined ? { kind: "crash", text: end } : { kind: "rule", rule: failed, text: end };
}

/** The rule's name stands before the first colon. For an assertion of kvd, its whole text is the rule. */
function ruleOf(message: string): string {
  const [first, second] = message.split(": ");
  return /^I\d+$/.test(first ?? "") ? `${first} ${second}` : (first ?? message);
}
