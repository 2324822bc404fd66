// The skeleton's load generator. systems/generator.ts describes its commands. Argument: the leader's port.

import { createInterface } from "node:readline";
import { SystemClock } from "../../src/system/io/system-clock.ts";
import { runClosedLoop } from "../../src/tools/load/closed-loop.ts";
import { DEFAULT_LOAD } from "../load/load.ts";
import { batchOf, KEY_BYTES, KIND, openLink } from "./link.ts";

/** As many as fit a datagram, roughly. */
const BATCH_MAX = 128;

const leader = Number(process.argv[2]);
const waiting: (() => void)[] = [];
let unsent = 0;

const send = await openLink(0, ([, count]) => {
  for (const answer of waiting.splice(0, count)) answer();
});

function flush(kind: number): void {
  const bytesEach = KEY_BYTES + (kind === KIND.put ? DEFAULT_LOAD.valueBytes : 0);
  if (unsent > 0) send(leader, batchOf(kind, unsent, bytesEach));
  unsent = 0;
}

function request(kind: number): Promise<void> {
  if (++unsent === 1) setImmediate(flush, kind);
  if (unsent === BATCH_MAX) flush(kind);
  return new Promise((resolve) => waiting.push(resolve));
}

for await (const line of createInterface({ input: process.stdin })) {
  const { command, keys, op, outstanding, warmUpMs, windowMs } = Object.fromEntries(
    new URLSearchParams(line),
  );
  if (command === "fill") {
    console.log(keys);
    continue;
  }
  const result = await runClosedLoop({
    outstanding: Number(outstanding),
    warmUpMs: Number(warmUpMs),
    windowMs: Number(windowMs),
    clock: new SystemClock(),
    request: () => request(op === "put" ? KIND.put : KIND.get),
    onStart: () => console.log("START"),
    onEnd: () => console.log("END"),
  });
  console.log(JSON.stringify(result));
}
process.exit();
