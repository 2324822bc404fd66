import t from "tap";
import { settledPromises } from "../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";
import { FitnessTrial } from "./fitness-trial.ts";

/** `SEEDS=from..to`, both included. */
const { SEEDS = "1..3" } = process.env;
const [FROM, TO = FROM] = SEEDS.split("..").map(Number) as [number, number?];

t.setTimeout(300_000 * (TO - FROM + 1));

for (let seed = FROM; seed <= TO; seed++)
  t.test(
    `a healthy majority keeps serving despite full and stalled disks (seed ${seed})`,
    { timeout: 300_000 },
    async (t) => {
      const trial = new FitnessTrial({ seed, crypto: new SystemCrypto(), settle: settledPromises });
      const failure = await trial.run().catch((error: Error) => error.message);
      t.equal(failure, undefined, failure?.split("\n")[0] ?? "no rule is broken");
    },
  );
