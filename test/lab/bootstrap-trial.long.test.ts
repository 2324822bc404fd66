import t from "tap";
import { BootstrapTrial } from "../../src/lab/bootstrap-trial.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";

/** `SEEDS=from..to`, both included. */
const { SEEDS = "1..40" } = process.env;
const [FROM, TO] = SEEDS.split("..").map(Number) as [number, number];
const crypto = new SystemCrypto();
const settle = () => new Promise<void>((resolve) => setImmediate(resolve));
const trial = (seed: number) => new BootstrapTrial({ seed, crypto, settle }).run();

t.test(`a cluster is bootstrapped once, whichever members are wiped (seeds ${FROM}..${TO})`, async (t) => {
  const counts = { bootstrapped: 0, wiped: 0, notBootstrapped: 0 };
  const failures: unknown[] = [];
  for (let seed = FROM; seed <= TO; seed++) {
    const result = await trial(seed).catch((error: unknown) => failures.push(`seed ${seed}: ${error}`));
    if (typeof result === "number") continue;
    if (result.wiped > 0) counts.wiped++;
    if (result.isBootstrapped) counts.bootstrapped++;
    else counts.notBootstrapped++;
  }
  t.same(failures.slice(0, 3), []);
  t.comment(JSON.stringify(counts));
  t.ok(counts.bootstrapped > 0 && counts.wiped > 0 && counts.notBootstrapped > 0, "all of it happened");
});

t.test("a seed repeats its trial", async (t) => {
  t.same(await trial(5), await trial(5));
});
