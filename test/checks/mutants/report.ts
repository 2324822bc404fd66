import type { Hunt } from "./hunt.ts";
import { CONTROL, type Mutant, nameOf } from "./mutant.ts";

/** A build, broken or not, and the results of its detectors. */
export interface Case {
  readonly mutant: Mutant;
  /** One per detector. */
  readonly hunts: readonly Hunt[];
}

/**
 * A mutant must be noticed by every detector that it names, because of a broken rule; the unchanged build by
 * none.
 */
export function isAsItShouldBe({ mutant, hunts }: Case): boolean {
  if (mutant.name === CONTROL) return hunts.every(({ finding }) => finding === undefined);
  return hunts.every(({ finding }) => finding?.kind === "rule");
}

/** A line that says what a detector noticed, and after how much work. */
export function verdictOf({ detector, finding, effort, seconds }: Hunt): string {
  const where = nameOf(detector);
  const after = `${effort === "" ? "" : `${effort}, `}${seconds.toFixed(1)} s`;
  if (finding === undefined) return `${where}: nothing in ${after}`;
  if (finding.kind === "crash") return `${where}: a crash that proves nothing: ${finding.text}`;
  return `${where}: ${finding.rule} (${after})`;
}

export function lineOf(one: Case): string {
  const mark = isAsItShouldBe(one) ? "ok  " : "BAD ";
  const { name, breaks } = one.mutant;
  const verdicts = one.hunts.map((hunt) => `       ${verdictOf(hunt)}`);
  return [`${mark} ${name}: ${breaks}`, ...verdicts].join("\n");
}

/** A table without times, so that two runs can be compared. */
export function tableOf(cases: readonly Case[]): string {
  const rows = cases.map(({ mutant, hunts }) => {
    const noticed = hunts.map(({ detector, finding, effort }) => {
      const where = nameOf(detector);
      return `${where}: ${finding?.kind === "rule" ? finding.rule : "nothing"} (${effort})`;
    });
    return `| ${mutant.name} | ${mutant.breaks} | ${noticed.join("; ").replaceAll("|", "\\|")} |`;
  });
  return ["| mutant | what is broken | noticed by |", "|---|---|---|", ...rows].join("\n");
}
