import t from "tap";
import { SpaceTrial } from "./space-trial.ts";

/** `SEEDS=from..to`, both included. */
const { SEEDS = "1..3" } = process.env;
const [FROM, TO = FROM] = SEEDS.split("..").map(Number) as [number, number?];

t.setTimeout(120_000 * (TO - FROM + 1));

for (let seed = FROM; seed <= TO; seed++)
  t.test(
    `no delete exhausts a disk, and a full one can be freed (seed ${seed})`,
    { timeout: 120_000 },
    async (t) => {
      const failure = await new SpaceTrial(seed).run().catch((error: Error) => error.message);
      t.equal(failure, undefined, failure?.split("\n")[0] ?? "no rule is broken");
    },
  );
