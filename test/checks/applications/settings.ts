// The programs of the check: one recipe, and the files and commands that run it in each setting.
import type { CommandLine } from "../../framework/processes/processes.ts";

/**
 * A worker registers, and counts under a lock until its watch tells it to stop. It then reports how often
 * it has counted.
 */
const RECIPE = `async function work() {
  const name = process.env.SETTING;
  const client = await openClient({ timeoutMs: 30_000 });
  const large = new Uint8Array(300_000).map((_, at) => at % 251);
  await client.put(name + "/large", large);
  if ((await client.get(name + "/large")).record.value.join() !== large.join()) throw new Error("another value");
  const refusal = await client.put(name + "/large", "", { ifAbsent: true }).catch((error) => error);
  if (!(refusal instanceof KvdError)) throw new Error("no refusal");
  const watch = client.watch({ key: name + "/stop" });
  await watch.started;
  let isStopped = false;
  watch[Symbol.asyncIterator]().next().then(() => (isStopped = true));
  await client.put(name + "/ready/" + process.pid, "");
  let count = 0;
  for (; !isStopped || count < 30; count++) {
    const lock = await client.lock(name + "/lock", { ttlMs: 60_000 });
    await client.modify(name + "/count", { op: "incr" }, { fence: lock.fence });
    await lock.release();
  }
  watch.close();
  await client.put(name + "/done/" + process.pid, String(count));
  client.close();
}`;
const IMPORTED = `import { KvdError, openClient } from "kvd-client";\n${RECIPE}`;
const REQUIRED = `const { KvdError, openClient } = require("kvd-client");\n${RECIPE}`;
const TYPED = `import { type Client, openClient } from "kvd-client";
export const client: Promise<Client> = openClient();
// @ts-expect-error
openClient({ endpoints: 1 });`;

export const FILES = {
  "app.mjs": `${IMPORTED}\nwork();`,
  "app.cjs": `${REQUIRED}\nwork();`,
  "workers.cjs": `${REQUIRED}
    const cluster = require("node:cluster");
    if (cluster.isPrimary) for (let count = 0; count < 4; count++) cluster.fork();
    else work().then(() => process.disconnect());`,
  "pm2.cjs": `${REQUIRED}\nwork().then(() => process.exit());`,
  "jest.test.js": `${REQUIRED}\njest.useFakeTimers();\ntest("work", work, 120_000);`,
  "vitest.test.mjs": `import { test, vi } from "vitest";\n${IMPORTED}\nvi.useFakeTimers();\ntest("work", work, 120_000);`,
  "typed.ts": TYPED,
  "typed.mts": TYPED,
};

export interface Setting {
  readonly command: CommandLine;
  /** The number of processes that run the recipe; 1 by default. */
  readonly workers?: number;
}

const bundled = (format: string, file: string): Setting => ({
  command: [
    "sh",
    "-c",
    `esbuild app.mjs --bundle --minify --platform=node --format=${format} --outfile=${file} && exec node ${file}`,
  ],
});

export const SETTINGS: Readonly<Record<string, Setting>> = {
  esm: { command: ["node", "app.mjs"] },
  commonjs: { command: ["node", "app.cjs"] },
  cluster: { command: ["node", "workers.cjs"], workers: 4 },
  pm2: { command: ["sh", "-c", "pm2-runtime --no-autorestart -i 4 pm2.cjs; true"], workers: 4 },
  jest: { command: ["jest", "jest.test.js"] },
  vitest: { command: ["vitest", "run", "vitest.test.mjs"] },
  // The bundles lie outside the project, where they find no node_modules.
  "bundled-esm": bundled("esm", "../bundle.mjs"),
  "bundled-commonjs": bundled("cjs", "../bundle.cjs"),
  bun: { command: ["bun", "app.mjs"] },
  deno: { command: ["deno", "run", "--allow-net", "--allow-env", "--allow-read", "app.mjs"] },
};
