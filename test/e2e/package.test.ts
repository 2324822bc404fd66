import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import t from "tap";
import { withDirectory } from "./with-cluster.ts";

const PROGRAM = `
import { type Client, KvdError, openClient } from "kvd/client";
const [host = "", port] = (process.env["KVD_ENDPOINTS"] ?? "").split(":");
const client: Client = await openClient({ endpoints: [{ host, port: Number(port) }] });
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
function emptyMaps(folder: string): readonly string[] {
  const maps = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) =>
    path.endsWith(".map"),
  );
  return maps.filter((path) => {
    const { sources, sourcesContent } = JSON.parse(readFileSync(join(folder, path), "utf8"));
    return sources.some((_source: string, index: number) => typeof sourcesContent?.[index] !== "string");
  });
}

t.test("the npm package works in an empty folder, without a registry", { timeout: 600_000 }, async (t) => {
  await withDirectory(async (folder) => {
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(?:npm_|KVD_|TAP|NODE_OPTIONS)/i.test(name),
    );
    // npm may warn of the settings in this user's own file.
    const settings = {
      npm_config_cache: join(folder, "cache"),
      npm_config_userconfig: join(folder, "npmrc"),
    };
    const env = { ...Object.fromEntries(inherited), ...settings };
    const run = (program: string, args: readonly string[], more = {}) =>
      execFileSync(program, args, { cwd: folder, env: { ...env, ...more }, encoding: "utf8" });
    // No scripts: the build that runs this test is up to date.
    const packed = run("npm", ["pack", process.cwd(), "--ignore-scripts", "--silent"]).trim();
    const asked: string[] = [];
    const registry = createServer(({ url = "" }, response) => {
      asked.push(url);
      response.writeHead(404).end();
    }).listen(0, "127.0.0.1");
    t.teardown(() => void registry.close());
    await once(registry, "listening");
    const flags = [
      "--no-audit",
      "--no-update-notifier",
      "--registry",
      `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
    ];
    const installed = await promisify(execFile)("npm", ["install", ...flags, packed], { cwd: folder, env });
    t.strictSame(asked, [], "nothing is asked of a registry");
    t.equal(installed.stderr, "", "no warning");
    const bin = join(folder, "node_modules/.bin");
    for (const program of ["kvd", "kvadm", "kvcli", "kvlab"])
      t.match(run(join(bin, program), ["--version"]), /^\d+\.\d+\.\d+/, program);
    t.ok(existsSync(join(folder, "node_modules/kvd/build/programs/view/page.js")), "the debugger");
    t.strictSame(emptyMaps(join(folder, "node_modules/kvd/build")), []);
    t.notOk(existsSync(join(folder, "node_modules/kvd/build/test")));

    writeFileSync(join(folder, "program.ts"), PROGRAM);
    writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(STRICT));
    const manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
    writeFileSync(join(folder, "package.json"), JSON.stringify({ ...manifest, type: "module" }));
    run(process.execPath, [resolve("node_modules/typescript/bin/tsc"), "-p", "."]);
    const up = run(join(bin, "kvadm"), ["dev", "up", "-n", "1", "--dir", "nodes"]);
    try {
      const script = await fetch(`${/KVD_URL=(\S+)/.exec(up)?.[1]}/console/page.js`);
      t.match(await script.text(), /This page contains preact/, "the console");
      const [, endpoints = ""] = /KVD_ENDPOINTS=(\S+)/.exec(up) ?? [];
      t.equal(
        run(process.execPath, ["program.js"], { KVD_ENDPOINTS: endpoints }),
        "green\ncondition_failed\n",
      );
    } finally {
      run(join(bin, "kvadm"), ["dev", "down", "--dir", "nodes"]);
    }
  });
});
