/** The ratios of one operation through one interface. One that was not measured is NaN. */
interface Ratios {
  readonly interface: string;
  readonly usualRatio: number;
  readonly tenfoldRatio: number;
}

/** A summary for each interface, and then one for all. A single ratio is noisy, but their geometric mean is not. */
export function meansOf(rows: readonly Ratios[]) {
  return [...Map.groupBy(rows, (row) => row.interface), ["all", rows] as const].flatMap(([name, own]) => {
    const ratios = own.flatMap((row) => [row.usualRatio, row.tenfoldRatio]).filter(Number.isFinite);
    if (ratios.length === 0) return [];
    return {
      interface: name,
      mean: Math.exp(ratios.reduce((sum, ratio) => sum + Math.log(ratio), 0) / ratios.length),
      ratios: ratios.length,
      atMostOne: ratios.filter((ratio) => ratio <= 1).length,
      aboveTwo: ratios.filter((ratio) => ratio > 2).length,
    };
  });
}
