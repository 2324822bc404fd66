import t from "tap";
import { runSeed } from "../../src/cli/kvlab/seed.ts";
import { blame, type Sample } from "../../src/lab/blame.ts";
import type { Branch } from "../../src/lab/simulation.ts";

async function blamed(ruleOf: (branch: Branch) => string | undefined) {
  const samples: Sample[] = [];
  const decisiveMs = await blame({
    violated: "I1",
    failedMs: 30_000.5,
    withinMs: 0,
    trials: 4,
    run: async (branch) => ruleOf(branch),
    onSample: (sample) => samples.push(sample),
  });
  return { decisiveMs, samples };
}

t.test("the millisecond of the deciding draw is found with few samples", async (t) => {
  for (const drawMs of [0, 0.5, 12_345.6, 29_997, 30_000.5]) {
    const { decisiveMs, samples } = await blamed(({ atMs, variant }) =>
      atMs > drawMs || variant > 0 ? "I1" : undefined,
    );
    t.equal(decisiveMs, Math.floor(drawMs));
    t.ok(samples.length <= 22);
  }
});

t.test("another broken rule is counted apart", async (t) => {
  const { decisiveMs, samples } = await blamed(({ atMs }) => (atMs > 100 ? "I1" : "I2"));
  t.equal(decisiveMs, 100);
  t.strictSame(
    samples.find(({ atMs }) => atMs === 100),
    { atMs: 100, trials: 4, same: 0, other: 4 },
  );
});

t.test("a failure that no branch escapes has no decisive moment", async (t) => {
  t.equal((await blamed(() => "I1")).decisiveMs, undefined);
});

t.test("a branch equals its seed before its time, differs afterwards, and can be repeated", async (t) => {
  const stepTimes = async (atMs: number, variant: number): Promise<readonly number[]> => {
    const times: number[] = [];
    const observer = { onEvent: () => undefined, onStep: (at: number) => times.push(at) };
    await runSeed({ seed: 3, without: [], branch: { atMs, variant, untilMs: 1200 } }, observer);
    return times;
  };
  const [original, branched] = [await stepTimes(9999, 0), await stepTimes(800, 0)];
  t.ok((branched.find((at, index) => at !== original[index]) ?? 0) >= 800);
  t.equal(`${await stepTimes(800, 0)}`, `${branched}`);
  t.not(`${await stepTimes(800, 1)}`, `${branched}`);
});
