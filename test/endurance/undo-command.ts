import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { Client } from "../../src/client/client.ts";
import { withCluster } from "../e2e/with-cluster.ts";
import { REPOSITORY } from "../tidy/source-files.ts";

/** Times `kvcli diff` and `kvcli restore` on one node with many keys, and fails unless all keys come back. */

const USAGE = "npm run check -- undo [--keys 1000000]";
const BATCH_KEYS = 1_000;
const PATIENT = { timeoutMs: 600_000 };

const { values } = parseArgs({
  options: { keys: { type: "string", default: "1000000" }, help: { type: "boolean" } },
});
const keys = Number(values.keys);
if (values.help || !Number.isSafeInteger(keys) || keys < 1) {
  console.log(USAGE);
  process.exit(values.help ? 0 : 2);
}

async function fill(client: Client): Promise<number> {
  let revision = 0;
  for (let first = 0; first < keys; first += BATCH_KEYS) {
    const numbers = Array.from({ length: Math.min(BATCH_KEYS, keys - first) }, (_, index) => first + index);
    const entries = numbers.map(
      (number) => [`app/${`${number}`.padStart(12, "0")}`, `${number}`.padEnd(100, ".")] as const,
    );
    ({ revision } = await client.putAll(entries, PATIENT));
  }
  await client.compact(revision);
  return revision;
}

async function digestOf(client: Client): Promise<string> {
  const hash = createHash("sha256");
  for await (const { items } of client.pages({ limit: 10_000, ...PATIENT }))
    for (const { key, record } of items) hash.update(key).update(record.value);
  return hash.digest("hex");
}

/** The greatest resident memory that a process has had; 0 once it has ended. */
function peakMib(pid: number | undefined): number {
  try {
    return Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0) / 1024;
  } catch {
    return 0;
  }
}

async function measure(title: string, endpoints: string, line: string): Promise<void> {
  const startMs = performance.now();
  const argv = [join(REPOSITORY, "bin/kvcli"), ...line.split(" "), "-E", endpoints, "--timeout", "60s"];
  const child = spawn(process.execPath, argv, { stdio: ["ignore", "ignore", "inherit"] });
  let mib = 0;
  const timer = setInterval(() => {
    mib = Math.max(mib, peakMib(child.pid));
  }, 50);
  const [status] = await once(child, "exit");
  clearInterval(timer);
  if (status !== 0) throw new Error(`kvcli ${line} ended with status ${status}`);
  console.log(
    `${title}: ${((performance.now() - startMs) / 1000).toFixed(1)} s, ${Math.round(mib)} MiB in kvcli`,
  );
}

await withCluster(async (cluster, client) => {
  const endpoints = cluster.endpoints().join(",");
  const revision = await fill(client);
  const digest = await digestOf(client);
  await client.put("app/000000000000", "changed");
  await measure("a diff after one change", endpoints, `diff app/ --from ${revision}`);
  await client.deleteRange({ prefix: "app/", ...PATIENT });
  await measure("a diff after a delete of all", endpoints, `diff app/ --from ${revision}`);
  await measure("their restore", endpoints, `restore --prefix app/ --rev ${revision} --yes`);
  if ((await digestOf(client)) !== digest) throw new Error("the restored keys differ");
  console.log(`all ${keys} keys are back`);
}, 1);
