import t from "tap";
import { settledPromises } from "../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";
import { HealthTrial } from "./health-trial.ts";

/** `SEEDS=from..to`, both included. */
const { SEEDS = "1..16" } = process.env;
const [FROM, TO = FROM] = SEEDS.split("..").map(Number) as [number, number?];
const WORLDS = TO - FROM + 1;

t.setTimeout(120_000 * WORLDS);

let stops = 0;
for (let seed = FROM; seed <= TO; seed++)
  t.test(
    `a stop that the verdict allows causes no outage (seed ${seed})`,
    { timeout: 120_000 },
    async (t) => {
      try {
        stops += await new HealthTrial({ seed, crypto: new SystemCrypto(), settle: settledPromises }).run();
        t.pass("no rule is broken");
      } catch (error) {
        const { message } = error as Error;
        t.fail(message.split("\n")[0] ?? "", { trace: message });
      }
    },
  );

if (WORLDS >= 10)
  t.test("the verdict also allows stops in damaged clusters", async (t) => {
    t.ok(stops >= WORLDS / 2, `${stops} stops in ${WORLDS} damaged clusters`);
  });
