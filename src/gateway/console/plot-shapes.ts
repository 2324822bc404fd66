/** A round upper bound for an axis that starts at 0. Its midpoint is also a round number. */
export function axisEnd(highest: number): number {
  if (highest <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(highest));
  return power * ([1, 2, 3, 4, 6, 8].find((step) => step * power >= highest) ?? 10);
}

/** Consecutive indexes that have the same value. `end` is exclusive. */
export interface Run<Value> {
  readonly value: Value;
  readonly start: number;
  readonly end: number;
}

export function runsOf<Value>(values: readonly Value[]): readonly Run<Value>[] {
  const starts = values.flatMap((value, start) =>
    start > 0 && value === values[start - 1] ? [] : [{ value, start }],
  );
  return starts.map((run, index) => ({ ...run, end: starts[index + 1]?.start ?? values.length }));
}

/** SVG paths of a line and of the area down to `floor`. A null breaks both, and a lone point becomes a dot. */
export function shapesOf(
  xs: readonly number[],
  ys: readonly (number | null)[],
  floor: number,
): { readonly line: string; readonly area: string } {
  let [line, area] = ["", ""];
  for (const { value: isKnown, start, end } of runsOf(ys.map((y) => y !== null))) {
    if (!isKnown) continue;
    const points = xs.slice(start, end).map((x, index) => `${x},${ys[start + index]}`);
    line += `M${points.join(" ")}h0`;
    area += `M${points.join(" ")}V${floor}H${xs[start]}Z`;
  }
  return { line, area };
}

/** The index of the number that is closest to `wanted`; 0 for an empty list. */
export function nearest(numbers: readonly number[], wanted: number): number {
  const distances = numbers.map((number) => Math.abs(number - wanted));
  return Math.max(0, distances.indexOf(Math.min(...distances)));
}
