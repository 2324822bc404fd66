import { statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { KVCLI } from "../../../../../src/cli/kvcli.ts";
import { Arguments } from "../../../../../src/cli/shared/program/command.ts";
import { accessOf, keyOptionsOf } from "../../../../../src/cli/shared/session/cluster-access.ts";
import { endpointsOf } from "../../../../../src/cli/shared/session/session.ts";
import { contextsPath, readContexts } from "../../../../../src/cli/shared/settings/contexts.ts";
import { readKeyFile } from "../../../../../src/system/io/key-file.ts";
import { formatToken, newToken } from "../../../../../src/system/io/principal-token.ts";
import { FakeTerminal } from "../../../../framework/processes/fake-terminal.ts";
import { runWith } from "../../../../framework/processes/run-at.ts";
import { tempDirectory } from "../../../../framework/scope.ts";

const dir = tempDirectory(t);
const HOME = { XDG_CONFIG_HOME: join(dir, "config") };
const KEY = join(dir, "admin.key");
const TOKEN = formatToken(newToken("admin"));
writeFileSync(KEY, `${TOKEN}\n`, { mode: 0o600 });

const context = (...argv: string[]) => runWith(KVADM, ["context", ...argv], HOME);

const access = async (options: Record<string, string>, environment: Record<string, string> = {}) => {
  const terminal = new FakeTerminal({ ...HOME, ...environment });
  const run = { args: new Arguments(options), terminal, argv: [] };
  const { endpoints, keyFile } = await accessOf(run);
  return [endpoints?.[1], keyFile?.[1]];
};

t.test("contexts are saved for the current user only, and one of them is selected", async (t) => {
  t.match(await context("ls"), { status: 0, stdout: /^NAME/ });
  t.match(await context("add", "prod"), { status: 2, stderr: /-E HOST:PORT/ });
  t.match(await context("add", "a b", "-E", "10.0.0.1"), { status: 2 });
  t.match(await context("add", "prod", "-E", "10.0.0.1,10.0.0.2", "--key-file", KEY), { status: 0 });
  const open = join(dir, "open.key");
  writeFileSync(open, `${TOKEN}\n`, { mode: 0o644 });
  t.match(await context("add", "open", "-E", "10.0.0.1", "--key-file", open), {
    status: 9,
    stderr: /chmod o=/,
  });
  t.match(await context("add", "lab", "-E", "127.0.0.1:7400"), { status: 0, stdout: /context use lab/ });
  t.match(await context("add", "lab", "-E", "127.0.0.1:7401"), { stdout: /replacing the previous .*:7400/ });
  t.match(await context("add", "lab", "-E", "127.0.0.1:7402", "--if-missing"), {
    status: 8,
    stderr: /lab has different endpoints/,
  });
  t.match(await context("use", "prodd"), { status: 2, stderr: /the contexts are prod, lab/ });
  t.match(await context("use", "prod"), { status: 0 });
  t.match(await context("ls"), { stdout: /prod +\* +10\.0\.0\.1,10\.0\.0\.2 +\S+admin\.key\nlab +- / });
  const path = contextsPath({ environment: HOME }) ?? "";
  t.equal(statSync(path).mode & 0o777, 0o600);
});

t.test("flags win over the environment, and both over the context in use", async (t) => {
  const [PROD, LAB] = ["10.0.0.1,10.0.0.2", "127.0.0.1:7401"];
  t.same(await access({}), [PROD, KEY]);
  t.same(await access({}, { KVD_CONTEXT: "lab" }), [LAB, undefined]);
  t.same(
    await access({}, { KVD_ENDPOINTS: "e" }),
    ["e", undefined],
    "the key is for the context's own cluster",
  );
  t.same(await access({ endpoints: "f" }, { KVD_ENDPOINTS: "e", KVD_KEY_FILE: "k" }), ["f", "k"]);
  t.same(await access({ context: "prod" }, { KVD_ENDPOINTS: "e", KVD_KEY_FILE: "k" }), [PROD, KEY]);
  t.same(await access({ context: "prod", endpoints: "f" }), ["f", KEY]);
  t.same(await access({ "key-file": "g" }, { KVD_KEY_FILE: "k" }), [PROD, "g"]);
  await t.rejects(access({ context: "none" }), /no context is named 'none'/);
  const { keyFile = "" } = await keyOptionsOf({
    args: new Arguments({}),
    terminal: new FakeTerminal(HOME),
    argv: [],
  });
  t.equal(formatToken(readKeyFile(keyFile)), TOKEN);
});

async function warnings(environment: Record<string, string>, options: object = {}): Promise<string> {
  const terminal = new FakeTerminal({ ...HOME, ...environment });
  const run = { args: new Arguments({ quiet: true, ...options }), terminal, argv: [] };
  await endpointsOf(run);
  await endpointsOf(run);
  return terminal.stderr;
}

t.test("a variable that overrides the selected context causes one warning", async (t) => {
  const other = { KVD_ENDPOINTS: "127.0.0.1:7409" };
  const overridden = /^warning: KVD_ENDPOINTS overrides the context prod, .*:7409;[^\n]*\n$/;
  t.match(await warnings(other), overridden);
  t.match(await warnings({ ...other, KVD_CONTEXT: "lab" }), /overrides the context lab/);
  for (const argv of [["use", "prod"], ["ls"]]) {
    const within = (environment: object) => runWith(KVADM, ["context", ...argv], { ...HOME, ...environment });
    t.match(await within(other), { status: 0, stderr: overridden });
    t.match(await within({ KVD_CONTEXT: "lab" }), {
      status: 0,
      stderr: /KVD_CONTEXT selects the context lab/,
    });
    t.match(await within({ KVD_CONTEXT: "prod" }), { status: 0, stderr: /^$/ });
  }
  const script = join(dir, "empty.kv");
  writeFileSync(script, "");
  t.match(await runWith(KVCLI, ["-f", script], { ...HOME, ...other }), { status: 0, stderr: overridden });
  t.equal(await warnings({}), "");
  t.equal(await warnings({ KVD_CONTEXT: "lab" }), "");
  t.equal(await warnings({ KVD_ENDPOINTS: "10.0.0.2:7400" }), "", "a member of the same cluster");
  t.equal(await warnings(other, { context: "lab" }), "");
  t.equal(await warnings(other, { endpoints: "127.0.0.1" }), "");
});

t.test("a removed context is no longer selected", async (t) => {
  t.match(await context("rm", "prod"), { status: 0, stderr: /prod was in use/ });
  t.same(await access({}), [undefined, undefined]);
  t.match(await context("rm", "prod"), { status: 2, stderr: /the contexts are lab/ });
  t.match(await context("use", "lab"), { status: 0 });
  t.match(await context("use"), { status: 0 });
  t.match(await readContexts({ environment: HOME }), { current: undefined, all: [{ name: "lab" }] });
});

t.test("a corrupt contexts file is reported and not overwritten", async (t) => {
  const path = contextsPath({ environment: HOME }) ?? "";
  writeFileSync(path, "contexts: 5\n");
  t.match(await context("ls"), { status: 9, stderr: /contexts\.yaml: / });
  t.match(await context("add", "x", "-E", "10.0.0.1"), { status: 9 });
  t.equal(await warnings({ KVD_ENDPOINTS: "127.0.0.1" }), "", "KVD_ENDPOINTS does not need the file");
});

t.test("the contexts file may be saved as UTF-16", async (t) => {
  const terminal = new FakeTerminal(HOME);
  writeFileSync(contextsPath(terminal) ?? "", "\ufeffcurrent: prod\r\n", "utf16le");
  t.equal((await readContexts(terminal)).current, "prod");
});

t.test("a default context that does not exist causes a warning", async (t) => {
  t.match(await warnings({}), /the context prod does not exist/);
});
