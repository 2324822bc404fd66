import Benchmark from "benchmark";
import type { AsyncCase, RatioCase, SyncCase } from "./micro-case.ts";

export interface Measured {
  readonly suite: string;
  readonly name: string;
  readonly opsPerSecond: number;
  readonly microsecondsPerOp: number;
  /** Relative margin of error of the mean, percent, at 95 % confidence. */
  readonly marginPercent: number;
  readonly samples: number;
}

/** Samples the case for about `seconds`; rejects with what the case threw. */
export function measure(suite: string, target: SyncCase | AsyncCase, seconds: number): Promise<Measured> {
  return new Promise((resolve, reject) => {
    new Benchmark({
      name: target.name,
      defer: target.kind === "async",
      maxTime: seconds,
      minSamples: 5,
      fn: (deferred) => {
        if (target.kind === "async") target.run(() => deferred.resolve());
        else target.run();
      },
      onError: ({ target: failed }) => reject(failed.error),
      onComplete: ({ target: done }) => {
        if (done.error !== undefined) return;
        const opsPerSecond = done.hz * target.operations;
        resolve({
          suite,
          name: target.name,
          opsPerSecond,
          microsecondsPerOp: 1_000_000 / opsPerSecond,
          marginPercent: done.stats.rme,
          samples: done.stats.sample.length,
        });
      },
    }).run({ async: true });
  });
}

/** The speed of `run` in relation to that of `against`: the median over short samples of both, one after the other. */
export interface Compared {
  readonly suite: string;
  readonly name: string;
  readonly ratio: number;
  readonly quartiles: readonly [number, number];
}

/** Long enough for the clock, short enough that both meet the same machine. */
const SAMPLE_MS = 5;

export function compare(suite: string, target: RatioCase, seconds: number): Compared {
  const sample = (run: () => void): number => {
    const beganMs = performance.now();
    let runs = 0;
    let ms = 0;
    for (; ms < SAMPLE_MS; ms = performance.now() - beganMs) {
      run();
      runs++;
    }
    return runs / ms;
  };
  const ratios: number[] = [];
  const untilMs = performance.now() + seconds * 1000;
  while (performance.now() < untilMs) {
    const isFirst = ratios.length % 2 === 0;
    const before = isFirst ? sample(() => target.run()) : 0;
    const against = sample(() => target.against());
    ratios.push((isFirst ? before : sample(() => target.run())) / against);
  }
  ratios.sort((left, right) => left - right);
  const at = (share: number): number => ratios[Math.floor(share * (ratios.length - 1))] ?? Number.NaN;
  return { suite, name: target.name, ratio: at(0.5), quartiles: [at(0.25), at(0.75)] };
}
