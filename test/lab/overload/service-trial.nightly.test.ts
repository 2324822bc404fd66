import t from "tap";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { ServiceTrial, WORST_MOMENTS } from "./service-trial.ts";

/** `SEEDS=from..to`, both included. */
const { SEEDS = `1..${WORST_MOMENTS.length}` } = process.env;
const [FROM, TO = FROM] = SEEDS.split("..").map(Number) as [number, number?];

t.setTimeout(120_000 * (TO - FROM + 1));

for (let seed = FROM; seed <= TO; seed++)
  t.test(
    `writes go on when the leader is lost while a member is far behind (seed ${seed})`,
    { timeout: 120_000 },
    async (t) => {
      const trial = new ServiceTrial({ seed, crypto: new SystemCrypto(), settle: settledPromises });
      const failure = await trial.run().catch((error: Error) => error.message);
      t.equal(failure, undefined, failure?.split("\n")[0] ?? "no rule is broken");
    },
  );
