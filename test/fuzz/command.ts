import { parseArgs } from "node:util";
import { fuzz } from "./fuzz.ts";
import { openTargets } from "./targets.ts";

const USAGE = `npm run fuzz -- [--inputs N] [--seed S]

Gives damaged datagrams, frames and messages to everything that reads them: 1,000,000 by default, which
takes 15 seconds of a processor. Nothing may be thrown, and memory may not grow. The same seed gives the
same inputs.

Exit codes: 0 clean, 1 something was thrown or kept, 2 usage.`;

/** The allowed growth of memory, as fixed-size buffers fill up. */
const GROWTH_BYTES_MAX = 64 * 1024 * 1024;

function heldBytes(): number {
  globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

function main(args: string[]): number {
  let inputs = 1_000_000;
  let seed = 1;
  try {
    const { values } = parseArgs({ args, options: { inputs: { type: "string" }, seed: { type: "string" } } });
    inputs = Number(values.inputs ?? inputs);
    seed = Number(values.seed ?? seed);
  } catch {
    inputs = Number.NaN;
  }
  if (!Number.isSafeInteger(inputs) || inputs < 1 || !Number.isSafeInteger(seed)) {
    console.error(USAGE);
    return 2;
  }
  const targets = openTargets();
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
  if (failure !== undefined) console.error(failure);
  return failure === undefined && grown <= GROWTH_BYTES_MAX ? 0 : 1;
}

process.exitCode = main(process.argv.slice(2));
