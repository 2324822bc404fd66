// kvd's load generator. systems/generator.ts describes its commands.
// Arguments: the URL of a client library, and the client's options as JSON.
import { createInterface } from "node:readline";
import type { Load } from "./load.ts";
import { Workload } from "./workload.ts";

const PROBE_PERIOD_MS = 5;

const [library, access] = process.argv.slice(2) as [string, string];
const { openClient }: typeof import("../../src/client/open.ts") = await import(library);
const open = () => openClient(JSON.parse(access));
const workload = new Workload(open);

/** Puts until one succeeds that began after the mark. Its last line has the longest time between two successes, in ms. */
async function probe(mark: AbortSignal): Promise<void> {
  const client = await open();
  await client.put("probe", "");
  console.log("START");
  let [lastMs, longestMs] = [performance.now(), 0];
  await new Promise<void>((resolve) => {
    const timer = setInterval(async () => {
      const isAfterMark = mark.aborted;
      const reply = await client.put("probe", "").catch(() => undefined);
      if (reply === undefined) return;
      longestMs = Math.max(longestMs, performance.now() - lastMs);
      lastMs = performance.now();
      if (!isAfterMark) return;
      clearInterval(timer);
      resolve();
    }, PROBE_PERIOD_MS);
  });
  console.log(`END ${Math.round(longestMs)}`);
  client.close();
}

async function obey(line: string, mark: AbortSignal): Promise<void> {
  const fields = [...new URLSearchParams(line)].map(([name, text]) => [
    name,
    /^[\d.]+$/.test(text) ? Number(text) : text,
  ]);
  const { command, warmUpMs, windowMs, ...load } = Object.fromEntries(fields);
  if (command === "probe") await probe(mark);
  else if (command === "fill") console.log(String(await workload.fill(load as Load)));
  else console.log(JSON.stringify(await workload.run(load as Load, { warmUpMs, windowMs }, mark)));
}

let mark = new AbortController();
for await (const line of createInterface({ input: process.stdin })) {
  if (line === "mark") mark.abort();
  else {
    mark = new AbortController();
    obey(line, mark.signal).catch((error: unknown) => {
      console.error(`kvd's load generator: ${String(error)}`);
      process.exit(1);
    });
  }
}
process.exit();
