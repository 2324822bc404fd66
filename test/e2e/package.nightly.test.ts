import { execFile } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import t, { type Test } from "tap";
import { withDirectory } from "../framework/clusters/with-cluster.ts";

const PROGRAM = `
import { type Client, KvdError, openClient } from "kvd/client";
const [host = "", port] = (process.env["KVD_ENDPOINTS"] ?? "").split(":");
const client: Client = await openClient({ endpoints: [{ host, port: Number(port) }] });
await client.put("large", new Uint8Array(500_000));
await client.put("colour", "green");
const { record } = await client.get("colour");
if (record !== undefined) console.log(new TextDecoder().decode(record.value));
const refused: unknown = await client.put("colour", "red", { ifRevision: 1_000 }).catch((error: unknown) => error);
if (refused instanceof KvdError) console.log(refused.failure.code);
client.close();
`;
const STRICT = {
  compilerOptions: {
    strict: true,
    exactOptionalPropertyTypes: true,
    module: "nodenext",
    target: "es2022",
    types: ["node"],
    typeRoots: [resolve("node_modules/@types")],
  },
  files: ["program.ts"],
};

/** Maps that name a source which is neither in them nor beside them. */
function emptyMaps(directory: string): readonly string[] {
  const maps = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((path) =>
    path.endsWith(".map"),
  );
  return maps.filter((path) => {
    const { sources, sourcesContent } = JSON.parse(readFileSync(join(directory, path), "utf8"));
    return sources.some((_source: string, index: number) => typeof sourcesContent?.[index] !== "string");
  });
}

/** Runs programs in `directory`, without this user's settings for npm. */
function shellIn(directory: string) {
  mkdirSync(directory);
  const inherited = Object.entries(process.env).filter(([name]) => !/^(?:npm_|TAP|NODE_OPTIONS)/i.test(name));
  const settings = {
    npm_config_cache: join(directory, "cache"),
    npm_config_userconfig: join(directory, "npmrc"),
  };
  const env = { ...Object.fromEntries(inherited), ...settings };
  return (program: string, args: readonly string[], more = {}) =>
    promisify(execFile)(program, args, { cwd: directory, env: { ...env, ...more } });
}

/** Packs the directories, installs them in this order in a new project, and compiles PROGRAM there for `library`. */
async function project(t: Test, directory: string, packages: readonly string[], library: string) {
  const run = shellIn(directory);
  writeFileSync(join(directory, "package.json"), JSON.stringify({ type: "module" }));
  // No scripts: the build that runs this test is up to date.
  const packed = await run("npm", [
    "pack",
    ...packages.map((path) => resolve(path)),
    "--ignore-scripts",
    "--silent",
  ]);
  const asked: string[] = [];
  const registry = createServer(({ url = "" }, response) => {
    asked.push(url);
    response.writeHead(404).end();
  }).listen(0, "127.0.0.1");
  t.teardown(() => void registry.close());
  await once(registry, "listening");
  const url = `http://127.0.0.1:${(registry.address() as AddressInfo).port}`;
  const flags = ["--no-audit", "--no-update-notifier", "--registry", url];
  for (const archive of packed.stdout.trim().split("\n"))
    t.equal((await run("npm", ["install", ...flags, archive])).stderr, "", "no warning");
  t.strictSame(asked, [], "nothing is asked of a registry");
  writeFileSync(join(directory, "program.ts"), PROGRAM.replace("kvd/client", library));
  writeFileSync(join(directory, "tsconfig.json"), JSON.stringify(STRICT));
  await run(process.execPath, [resolve("node_modules/typescript/bin/tsc"), "-p", "."]);
  return async (program: string, args: readonly string[], more = {}) =>
    (await run(program, args, more)).stdout;
}

t.test(
  "both npm packages work in an empty directory, without a registry",
  { timeout: 600_000 },
  async (t) => {
    await withDirectory(async (directory) => {
      const whole = await project(t, join(directory, "whole"), ["."], "kvd/client");
      const needed = [
        ...["long", "protobufjs", "proxy-from-env", "ws"].map((name) => `node_modules/${name}`),
        "build/client",
      ];
      const alone = await project(t, join(directory, "alone"), needed, "kvd-client");
      const run = (program: string, ...args: string[]) => whole(`node_modules/.bin/${program}`, args);
      for (const program of ["kvd", "kvadm", "kvcli", "kvlab"])
        t.match(await run(program, "--version"), /^\d+\.\d+\.\d+/, program);
      const build = join(directory, "whole/node_modules/kvd/build");
      t.strictSame(emptyMaps(build), []);
      t.notOk(existsSync(join(build, "test")));
      await run("kvlab", "chi", resolve("examples/basic-test.chi"), "--html", "run.html");
      t.match(
        readFileSync(join(directory, "whole/run.html"), "utf8"),
        /This page contains preact/,
        "the debugger",
      );

      const up = await run("kvadm", "dev", "up", "-n", "1", "--dir", "nodes");
      try {
        const page = async (path: string) => (await fetch(`${/KVD_URL=(\S+)/.exec(up)?.[1]}${path}`)).text();
        t.match(await page("/console/page.js"), /This page contains preact/, "the console");
        t.match(await page("/console/protobuf.js"), /protobuf\.js v\d/, "its decoder");
        t.match(await page("/docs/"), /swagger-ui/, "the page of the HTTP routes");
        const [, KVD_ENDPOINTS] = /KVD_ENDPOINTS=(\S+)/.exec(up) ?? [];
        for (const inProject of [whole, alone])
          t.equal(
            await inProject(process.execPath, ["program.js"], { KVD_ENDPOINTS }),
            "green\ncondition_failed\n",
          );
      } finally {
        await run("kvadm", "dev", "down", "--dir", "nodes");
      }
    });
  },
);
