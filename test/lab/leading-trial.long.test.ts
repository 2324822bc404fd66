import t from "tap";
import { LeadingTrial, STORIES } from "../../src/lab/leading-trial.ts";
import { settledPromises } from "../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";

/** `SEEDS=from..to`, both included. */
const { SEEDS = `1..${STORIES.length}` } = process.env;
const [FROM, TO = FROM] = SEEDS.split("..").map(Number) as [number, number?];
/** Seeds that are asked for get the whole five minutes. */
const STAY_MS = "SEEDS" in process.env ? 300_000 : 30_000;

t.setTimeout(300_000 * (TO - FROM + 1));

for (let seed = FROM; seed <= TO; seed++)
  t.test(`the lead moves only where that helps (seed ${seed})`, { timeout: 300_000 }, async (t) => {
    const trial = new LeadingTrial({ seed, crypto: new SystemCrypto(), settle: settledPromises }, STAY_MS);
    const failure = await trial.run().catch((error: Error) => error.message);
    t.equal(failure, undefined, failure?.split("\n")[0] ?? "no rule is broken");
  });
