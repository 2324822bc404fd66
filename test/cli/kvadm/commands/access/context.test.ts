import { statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { KVCLI } from "../../../../../src/cli/kvcli.ts";
import { Arguments } from "../../../../../src/cli/shared/program/command.ts";
import {
  accessOf,
  keyOptionsOf,
  selectionVariables,
} from "../../../../../src/cli/shared/session/cluster-access.ts";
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

t.test("flags win over the environment and the context in use", async (t) => {
  const [PROD, LAB] = ["10.0.0.1,10.0.0.2", "127.0.0.1:7401"];
  t.same(await access({}), [PROD, KEY]);
  t.same(await access({}, { KVD_CONTEXT: "lab" }), [LAB, undefined]);
  t.same(await access({ endpoints: "e" }), ["e", undefined], "the key is for the context's own cluster");
  t.same(await access({ endpoints: "f" }, { KVD_ENDPOINTS: "e", KVD_KEY_FILE: "k" }), ["f", "k"]);
  t.same(await access({ context: "prod" }, { KVD_ENDPOINTS: "e", KVD_KEY_FILE: "k" }), [PROD, KEY]);
  t.same(await access({ context: "prod", endpoints: "f" }), ["f", KEY]);
  t.same(await access({ "key-file": "g" }, { KVD_KEY_FILE: "k" }), [PROD, "g"]);
  await t.rejects(access({ context: "none" }), /no context is named 'none'/);
  const run = {
    args: new Arguments({}),
    terminal: new FakeTerminal(HOME),
    argv: [],
  };
  const { keyFile = "" } = keyOptionsOf(run, await accessOf(run));
  t.equal(formatToken(readKeyFile(keyFile)), TOKEN);
});

const OTHER = { KVD_ENDPOINTS: "127.0.0.1:7409" };

t.test("two selections that disagree are refused, unless a flag settles it", async (t) => {
  const script = join(dir, "empty.kv");
  writeFileSync(script, "");
  for (const [program, ...argv] of [
    [KVCLI, "del", "--all", "--yes"],
    [KVCLI, "-f", script],
    [KVADM, "status"],
  ] as const)
    t.match(await runWith(program, argv, { ...HOME, ...OTHER, KVD_CONTEXT: "lab" }), {
      status: 2,
      stderr: /KVD_ENDPOINTS is .*context lab .*--context or -E/,
    });
  await t.rejects(access({}, OTHER), /selected context prod/);
  t.same(await access({}, { KVD_ENDPOINTS: "10.0.0.2:7400" }), ["10.0.0.2:7400", KEY], "the same cluster");
  t.same(await access({ context: "lab" }, OTHER), ["127.0.0.1:7401", undefined]);
  t.same(await access({ endpoints: "f" }, OTHER), ["f", undefined]);
});

t.test("a context is not selected behind KVD_CONTEXT", async (t) => {
  const within = (environment: object, ...argv: string[]) =>
    runWith(KVADM, ["context", ...argv], { ...HOME, ...environment });
  t.match(await within({ KVD_CONTEXT: "lab" }, "use", "prod"), { status: 2, stderr: /unset it first/ });
  t.match(await within({ KVD_CONTEXT: "lab" }, "ls"), { status: 0, stdout: /\nlab +\* / });
  t.match(await within({ KVD_CONTEXT: "prod" }, "use", "prod"), { status: 0, stderr: /^$/ });
  t.match(await within(OTHER, "use", "prod"), { status: 0, stderr: /commands are refused until/ });
  t.match(await within({ KVD_ENDPOINTS: "127.0.0.1:7401" }, "add", "lab"), { status: 0 });
});

t.test("a script or a job inherits the selection", async (t) => {
  for (const [options, environment] of [
    [{}, {}],
    [{ context: "lab" }, OTHER],
    [{ endpoints: "f" }, { ...OTHER, KVD_CONTEXT: "lab" }],
    [{ context: "prod", endpoints: "f" }, OTHER],
  ] as const) {
    const terminal = new FakeTerminal({ ...HOME, ...environment });
    const variables = await selectionVariables({ args: new Arguments(options), terminal, argv: [] });
    t.same(await access({}, { ...environment, ...variables }), await access(options, environment));
  }
  const inherited = await selectionVariables({
    args: new Arguments({}),
    terminal: new FakeTerminal(HOME),
    argv: [],
  });
  t.same(
    await access({ endpoints: "f" }, inherited),
    ["f", undefined],
    "the default context's key stays with it",
  );
});

t.test("a misspelled variable is refused, but not those of units, jobs and Kubernetes", async (t) => {
  for (const name of ["KVD_ENDPOINT", "KVD_KEYFILE", "KVD_CONTXT", "KVD_TIME_OUT", "KVCLI_ENDPOINTS"])
    await t.rejects(access({}, { [name]: "x" }), /did you mean KVD_/, name);
  const others =
    "KEY KEY_B64 EVENT LOCK FENCE LEASE CONFIG NODE URL PORT PORT_7400_UDP SERVICE_HOST ENDS_REVISION SERVER_DATA_DIR";
  await t.resolves(access({}, Object.fromEntries(others.split(" ").map((name) => [`KVD_${name}`, "x"]))));
});

t.test("a similar variable counts only if the setting is missing, and it is a near miss", async (t) => {
  await t.resolves(access({ endpoints: "f" }, { KVD_ENDPOINT: "x", KVD_CONTXT: "x" }));
  await t.resolves(access({ "key-file": "k" }, { KVD_KEYFILE: "x" }));
  await t.resolves(access({}, { KVD_TIMEOUT: "1s", KVD_TIME_OUT: "x" }));
  for (const name of ["ENDPOINTS_DEV", "OLD_ENDPOINTS", "KEY_FILE_EU", "CONTEXT_1", "TIMEOUT_MS"])
    await t.resolves(access({}, { [`KVD_${name}`]: "x" }), name);
});

t.test("commands are refused after the selected context is removed", async (t) => {
  t.match(await context("rm", "prod"), { status: 0, stdout: /next: kvadm context use/ });
  for (const environment of [{}, OTHER])
    await t.rejects(access({}, environment), /context prod does not exist/);
  t.same(await access({}, { KVD_CONTEXT: "lab" }), ["127.0.0.1:7401", undefined]);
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
  t.same(await access({}, { KVD_ENDPOINTS: "e" }), ["e", undefined], "KVD_ENDPOINTS does not need the file");
});

t.test("the contexts file may be saved as UTF-16", async (t) => {
  const terminal = new FakeTerminal(HOME);
  writeFileSync(contextsPath(terminal) ?? "", "\ufeffcurrent: prod\r\n", "utf16le");
  t.equal((await readContexts(terminal)).current, "prod");
});
