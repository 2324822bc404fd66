import { OUTSTANDING_MAX, SCHEDULE_OPTIONS, scheduleOf } from "../cluster/options.ts";
import { choices, commandLine, PlanError, runCommand, whole, wholes } from "../command-line.ts";
import { CURVES, type Curve, measureCurve } from "../growth/curves.ts";
import { DEFAULT_LOAD } from "../load/load.ts";
import { Report } from "../report/report.ts";

const DIMENSIONS = Object.keys(CURVES) as readonly Curve[];

await runCommand(async () => {
  const options = commandLine(
    "growth",
    "Puts, memory and restart time of an encrypted cluster as one dimension grows.",
  )
    .options(SCHEDULE_OPTIONS)
    .default({ seconds: 2 })
    .option("only", { type: "string", default: DIMENSIONS.join(","), describe: "the dimensions to measure" })
    .option("points", { type: "string", describe: "the values of the one curve that --only names" })
    .option("budget", {
      type: "number",
      default: 90,
      describe: "seconds for each dimension; a point that has begun is completed",
    })
    .option("outstanding", { type: "number", default: 256, describe: "requests in flight" })
    .example("$0 --only keys --budget 900", "up to ten million keys")
    .example("$0 --only nodes --points 3,5", "two points of one curve")
    .parseSync();
  const curves = choices("only", options.only, DIMENSIONS).map((curve) => {
    const { points, min, max } = CURVES[curve];
    return {
      curve,
      points: wholes("points", options.points ?? points, max, min).toSorted((left, right) => left - right),
    };
  });
  if (options.points !== undefined && curves.length !== 1)
    throw new PlanError("--points needs one curve: add, for example, --only keys");
  const load = { ...DEFAULT_LOAD, outstanding: whole("outstanding", options.outstanding, OUTSTANDING_MAX) };
  const growth = { ...scheduleOf(options), load, budgetMs: whole("budget", options.budget, 86_400) * 1000 };
  const report = new Report(`kvd as it grows, at ${load.outstanding} outstanding`, options);
  for (const { curve, points } of curves) report.add(await measureCurve(curve, points, growth));
});
