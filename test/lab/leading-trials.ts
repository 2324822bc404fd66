import type { Test } from "tap";
import { settledPromises } from "../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";
import { LeadingTrial, STORIES } from "./leading-trial.ts";

/** Adds a test for each seed. `stayMs` is how long it observes a leader that should not change. */
export function testLeadingTrials(t: Test, seeds: readonly number[], stayMs: number): void {
  t.setTimeout(300_000 * seeds.length);
  for (const seed of seeds) {
    const title = `leadership moves only where that helps: ${STORIES[(seed - 1) % STORIES.length]} (seed ${seed})`;
    t.test(title, { timeout: 300_000 }, async (t) => {
      const trial = new LeadingTrial({ seed, crypto: new SystemCrypto(), settle: settledPromises }, stayMs);
      const failure = await trial.run().catch((error: Error) => error.message);
      t.equal(failure, undefined, failure?.split("\n")[0] ?? "no rule is broken");
    });
  }
}
