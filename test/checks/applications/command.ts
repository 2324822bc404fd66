import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { type Client, openClient } from "../../../src/client/open.ts";
import { present } from "../../../src/core/base/assert.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { onScratchCluster, runCheck, TEXT, TEXTS, UsageError } from "../../framework/long-check.ts";
import { type CommandLine, outputOf } from "../../framework/processes/processes.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { until } from "../../framework/until.ts";
import { FILES, SETTINGS } from "./settings.ts";

const TOOLS = [
  "@arethetypeswrong/cli@0.18.6",
  "@types/node@26.6.13",
  "bun@1.5.0",
  "deno@2.9.10",
  "esbuild@0.28.2",
  "jest@30.5.2",
  "pm2@7.1.5",
  "publint@0.3.25",
  "typescript@7.1.2",
  "vitest@5.1.2",
];
const NAMES = [...Object.keys(SETTINGS), "types"];
const USAGE = `npm run check -- applications [--only NAME]... [--tools DIR]

Installs the packed library into an empty project, and runs a recipe in each setting against three
encrypted nodes, whose leader is killed meanwhile. Then publint, attw and TypeScript 5 check the package.

  --only NAME   ${NAMES.join(", ")}
  --tools DIR   keeps the tools in this directory, for the next run`;
const INSTALL = ["npm", "install", "--no-audit", "--no-fund", "--prefer-offline", "--save-exact"] as const;
const RUN_MS_MAX = 180_000;

type Run = (command: CommandLine, setting?: string) => Promise<string>;

/** Installs the tools, and the library in `project`. Returns the name of its archive there. */
async function install(project: string, tools: string): Promise<string> {
  for (const directory of [project, tools]) mkdirSync(directory, { recursive: true });
  await outputOf([...INSTALL, "--prefix", tools, ...TOOLS]);
  const archive = await outputOf(["npm", "pack", "--silent", join(REPOSITORY, "build/client")], {
    cwd: project,
  });
  await outputOf([...INSTALL, "--prefix", project, join(project, archive)]);
  for (const [name, code] of Object.entries(FILES)) writeFileSync(join(project, name), code);
  return archive;
}

async function checkTypes(run: Run, archive: string, tools: string): Promise<void> {
  await run(["publint", "--strict", archive]);
  await run(["attw", archive]);
  const tsc = ["tsc", "--noEmit", "--strict", "--target", "es2022", "--types", "node"] as const;
  const roots = ["--typeRoots", join(tools, "node_modules/@types")];
  await run([...tsc, ...roots, "--module", "commonjs", "typed.ts"]);
  await run([...tsc, ...roots, "--module", "node16", "typed.ts", "typed.mts"]);
}

async function checkSetting(run: Run, name: string, cluster: DevCluster, client: Client): Promise<void> {
  const { command, workers = 1 } = present(SETTINGS[name], "the setting exists");
  const numbers = async (prefix: string): Promise<number[]> => {
    const { items } = await client.range({ prefix: `${name}/${prefix}` });
    return items.map(({ record }) => Number(Buffer.from(record.value)));
  };
  let hasEnded = false;
  const running = run(command, name).finally(() => (hasEnded = true));
  running.catch(() => undefined);
  await until("all workers are ready", async () => hasEnded || (await numbers("ready/")).length === workers);
  await client.put("leader", "found");
  const leader = present(client.leader, "a write finds the leader");
  await cluster.kill(leader);
  await client.put(`${name}/stop`, "");
  const output = await running.finally(() => cluster.restart(leader));
  const [counts, [total]] = [await numbers("done/"), await numbers("count")];
  if (counts.length !== workers)
    throw new Error(`${counts.length} of ${workers} workers finished: ${output}`);
  if (counts.reduce((sum, count) => sum + count) !== total)
    throw new Error(`the workers counted ${counts.join(" + ")}, but the cluster has ${total}`);
}

await runCheck({ usage: USAGE, options: { only: TEXTS, tools: TEXT } }, ({ only, tools: kept }) => {
  const unknown = only.find((name) => !NAMES.includes(name));
  if (unknown !== undefined) throw new UsageError(`there is no setting ${unknown}`);
  return onScratchCluster({ name: "applications", isEncrypted: true }, async (cluster, directory) => {
    const [project, tools] = [join(directory, "project"), resolve(kept ?? join(directory, "tools"))];
    const archive = await install(project, tools);
    const env = {
      PATH: `${join(tools, "node_modules/.bin")}:${process.env["PATH"]}`,
      HOME: directory,
      TMPDIR: directory,
      KVD_ENDPOINTS: cluster.endpoints().join(),
      KVD_KEY_FILE: cluster.keyFile,
      // Otherwise the tools would contact their makers.
      DO_NOT_TRACK: "1",
      DENO_NO_UPDATE_CHECK: "1",
      PM2_DISCRETE_MODE: "true",
      PM2_DISABLE_VERSION_CHECK: "true",
    };
    const run: Run = (command, SETTING) =>
      outputOf(command, { cwd: project, env: { ...env, SETTING }, timeout: RUN_MS_MAX });
    const client = await openClient({ ...cluster.access, timeoutMs: 30_000 });
    const faults: string[] = [];
    for (const name of only.length > 0 ? only : NAMES)
      await (name === "types"
        ? checkTypes(run, archive, tools)
        : checkSetting(run, name, cluster, client)
      ).then(
        () => console.log(`ok ${name}`),
        (error: Error) => faults.push(`${name}: ${error.message}`),
      );
    client.close();
    return faults;
  });
});
