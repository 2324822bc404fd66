import type { TraceLine } from "../../recorder/trace-line.ts";
import { type BlameReport, barOf } from "./blame-report.ts";
import { labRecorder } from "./lab-recorder.ts";
import type { PageFile } from "./page-file.ts";
import { runSeed, titleOf } from "./seed.ts";

const MARKER = "blame:";
/** A recording keeps only its last lines, so too many lines after the marker would push it out. */
const LINES_AFTER_MAX = 150_000;

/** Records the failing run, and writes a page that opens at a marker before the decisive millisecond. */
export async function writeBlamePage(page: PageFile, report: BlameReport): Promise<void> {
  const { outcome, decisiveMs = Number.POSITIVE_INFINITY } = report;
  const { seed, without } = outcome;
  let linesAfter = 0;
  const onLine = (line: TraceLine): void => {
    if (line.at >= decisiveMs && linesAfter++ === 0) page.recording.add(markerOf(report, decisiveMs));
    if (linesAfter <= LINES_AFTER_MAX) page.recording.add(line);
  };
  await runSeed({ seed, without }, labRecorder({ seed, onLine }));
  const execution = page.recorded(`blame of ${titleOf(outcome)}`, "ms");
  const opensAt = execution.moments.findIndex(({ kind }) => kind === MARKER);
  const cut = linesAfter > LINES_AFTER_MAX ? ["the end of the run did not fit; kvlab replay shows it"] : [];
  await page.writeExecution({
    ...execution,
    notes: [...execution.notes, ...cut],
    ...(opensAt < 0 ? {} : { opensAt }),
  });
}

function markerOf({ samples }: BlameReport, at: number): TraceLine {
  const detail = [
    "the next ms makes the failure inevitable",
    "branches that break the same rule (#) or another (+):",
    ...samples.map((sample) => `${barOf(sample)} from ${sample.atMs} ms`),
  ].join("\n");
  return { type: "event", at, who: "lab", kind: MARKER, detail };
}
