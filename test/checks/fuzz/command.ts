import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { runCheck, whole } from "../../framework/long-check.ts";
import { fuzz } from "./fuzz.ts";
import { openTargets } from "./targets.ts";

const USAGE = `npm run check -- fuzz [--inputs N] [--seed S]

Gives damaged datagrams, frames and messages to everything that reads them: 1,000,000 by default, which
takes 15 seconds of a processor. Nothing may be thrown, and memory may not grow. The same seed gives the
same inputs.`;

/** The allowed growth of memory, as fixed-size buffers fill up. */
const GROWTH_BYTES_MAX = 64 * 1024 * 1024;

setFlagsFromString("--expose-gc");
const collectGarbage: () => void = runInNewContext("gc");

function heldBytes(): number {
  collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

await runCheck(
  { usage: USAGE, options: { inputs: whole(1_000_000), seed: whole(1, 0) } },
  async ({ inputs, seed }) => {
    const targets = await openTargets();
    fuzz(targets, seed + 1, 20_000);
    const before = heldBytes();
    const { taken, failure } = fuzz(targets, seed, inputs, (done) => {
      if (process.stderr.isTTY) process.stderr.write(`\r${done.toLocaleString("en-US")}`);
    });
    if (process.stderr.isTTY) process.stderr.write("\r");
    for (const [name, [took, given]] of taken) {
      console.log(
        `${name.padEnd(24)}${given.toLocaleString("en-US").padStart(12)} given ${took.toLocaleString("en-US").padStart(12)} taken`,
      );
    }
    const grown = heldBytes() - before;
    console.log(`memory grew by ${(grown / 2 ** 20).toFixed(1)} MiB`);
    if (failure !== undefined) return [failure];
    return grown > GROWTH_BYTES_MAX ? ["memory grew too much"] : [];
  },
);
