// The quick relatives of `npm run check -- applications`, which need no other tools.

import { execFile } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import t from "tap";
import { openClient } from "../../src/client/open.ts";
import { startTestServer } from "../../src/tools/dev/test-server.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { documented } from "../framework/machines/statements.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const project = tempDirectory(t);
const TMPDIR = join(project, "tmp");
for (const directory of ["tmp", "node_modules"]) mkdirSync(join(project, directory));
symlinkSync(REPOSITORY, join(project, "node_modules/kvd"));
const cluster = await startCluster(t, { nodes: 1, isEncrypted: true, hasHttp: true });

async function run(file: string, code: string, ...flags: string[]): Promise<string> {
  writeFileSync(join(project, file), code);
  const env = { TMPDIR, KVD_ENDPOINTS: cluster.endpoints().join(), KVD_KEY_FILE: cluster.keyFile };
  const options = { cwd: project, env, timeout: 60_000 };
  return (await promisify(execFile)(process.execPath, [...flags, file], options)).stdout.trim();
}

const untilRemoved = () => until("the server's data is gone", async () => readdirSync(TMPDIR).length === 0);

const SURROUNDINGS = {
  "with faked timers": "setTimeout = setImmediate = () => {}; performance = { now: () => NaN };",
  "without ChaCha20": `const crypto = require("node:crypto"), { createCipheriv } = crypto;
    crypto.createCipheriv = (name, ...rest) => createCipheriv(name.replace("chacha", "none"), ...rest);`,
  "without the socket's queue": `process.versions.deno = "2";
    delete require("node:dgram").Socket.prototype.getSendQueueCount;`,
  "without large buffers": `require("node:dgram").Socket.prototype.setRecvBufferSize = () => { throw new Error(); };`,
};
for (const [name, prelude] of Object.entries(SURROUNDINGS))
  t.test(`the library runs as CommonJS, ${name}`, async (t) => {
    const code = `${prelude}
      require("kvd/client").openClient({ timeoutMs: 30_000 }).then(async (client) => {
        console.log((await client.put("k", "v")).servedBy);
        client.close();
      });`;
    t.equal(await run("put.cjs", code, "--no-experimental-require-module"), "n1");
  });

t.test("an older Node is refused when the library loads, unless Bun or Deno only imitates it", async (t) => {
  const older = 'Object.defineProperty(process.versions, "node", { value: "20.20.2" });';
  const flag = "--no-experimental-require-module";
  for (const load of ['import("kvd/client")', 'require("kvd/client")', 'require("kvd/testing")']) {
    await t.rejects(run("old.cjs", older + load, flag), /^Error: kvd needs Node 26 or later/m, load);
    await t.resolves(run("old.cjs", `${older} process.versions.bun = "1"; ${load}`, flag), load);
  }
});

t.test("the README's application starts while its first node is down", async (t) => {
  const three = await startCluster(t, { isEncrypted: true });
  await (await three.client()).put("app/workers", "4");
  await three.kill("n1");
  symlinkSync(join(REPOSITORY, "node_modules/zod"), join(project, "node_modules/zod"));
  const code = documented("README.md", "Use the library")
    .join("")
    .replace(/10\.0\.0\.(\d)/g, (_, number) => `${three.endpoints()[number - 1]}`)
    .replace("app.key", `${three.keyFile}`)
    .replace("console.log(config)", "process.exit($&)");
  t.equal(await run("app.mjs", code), "{ workers: 4 }");
});

t.test("import and require give the same class of errors", async (t) => {
  const code = `import("kvd/client").then(({ KvdError }) => console.log(KvdError === require("kvd/client").KvdError));`;
  t.equal(await run("both.cjs", code), "true");
});

t.test("each worker of node:cluster has its own port", async (t) => {
  const code = `const cluster = require("node:cluster");
    if (cluster.isPrimary) {
      const ports = [1, 2].map(() => require("node:events").once(cluster.fork(), "message"));
      Promise.all(ports).then(([[one], [other]]) => { console.log(one !== other); process.exit(); });
    } else {
      let opened;
      require("node:diagnostics_channel").subscribe("udp.socket", ({ socket }) => (opened = socket));
      require("kvd/client").openClient().then(() => process.send(opened.address().port));
    }`;
  t.equal(await run("workers.cjs", code), "true");
});

t.test("a client without a key is told the library's option", async (t) => {
  const client = await openClient({ endpoints: cluster.endpoints(), timeoutMs: 30_000 });
  t.teardown(() => client.close());
  await t.rejects(client.get("k"), { message: /openClient takes the option keyFile/ });
});

t.test("the guide's unit test passes, ends, and leaves nothing behind", async (t) => {
  const guide = readFileSync(join(REPOSITORY, "docs/guides/testing.md"), "utf8");
  const [, code = ""] = /```mjs\n(.*?)```/s.exec(guide) ?? [];
  t.match(await run("seat.mjs", code), /pass 1/);
  await untilRemoved();
});

t.test("a test server ends when its process is killed", async (t) => {
  const code = `require("kvd/testing").startTestServer().then(({ url }) => {
    process.stdout.write(url, () => process.kill(process.pid, "SIGKILL"));
  });`;
  const url = await run("killed.cjs", code).catch(({ stdout }) => stdout);
  await untilRemoved();
  await t.rejects(fetch(url), { cause: { code: "ECONNREFUSED" } });
});

t.test("a test server serves HTTP until it is stopped", async (t) => {
  const server = await startTestServer();
  t.equal((await fetch(`${server.url}/v1/kv/none`)).status, 404);
  await server.stop();
  await server[Symbol.asyncDispose]();
  await t.rejects(fetch(server.url));
});

t.test("a test server that cannot start says why", async (t) => {
  const code = `process.env.TMPDIR += "/none";
    require("kvd/testing").startTestServer().catch(({ message }) => console.log(message));`;
  t.match(await run("failed.cjs", code), /test server did not start: ENOENT.*none/);
});
