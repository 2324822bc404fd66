import { chmodSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { keyCommand } from "../../../../../src/cli/kvadm/commands/access/key.ts";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { runProgram } from "../../../../../src/cli/shared/program/program.ts";
import { parseToken } from "../../../../../src/system/io/principal-token.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";
import { FakeTerminal } from "../../../../framework/processes/fake-terminal.ts";
import { tempDirectory } from "../../../../framework/scope.ts";

const dir = tempDirectory(t);
const cluster = await startCluster(t, { nodes: 1 });
const { kvadm } = cluster;

t.test("a key is created, listed, rotated and revoked; its secret is shown once", async (t) => {
  const created = await kvadm("key", "create", "--id", "web", "--role", "read-only", "--prefix", "app/");
  t.match(created, { status: 0, stdout: /^web\.[A-Za-z0-9_-]{43}\n$/, stderr: /shown only once/ });
  t.match(await kvadm("key", "create", "--id", "web"), { status: 1, stderr: /principal web already exists/ });
  const named = JSON.parse((await kvadm("key", "create", "-o", "json")).stdout);
  t.match(named, { kind: "key", v: 1, id: /^k-[0-9a-f]{12}$/, token: /^k-/ });
  const listed = await kvadm("key", "ls");
  t.match(
    listed.stdout,
    /^ID +ROLE +PREFIX +GRACE +FORMAT\nk-[0-9a-f]+ +read-write +- +- +2\nweb +read-only +app\/ +- +2\n$/,
  );
  t.notMatch(listed.stdout, created.stdout.trim().split(".")[1] ?? "");
  const rotated = await kvadm("key", "rotate", "web", "--grace", "1h", "-o", "value");
  t.match(rotated, { status: 0, stdout: /^web\./, stderr: "" });
  t.not(rotated.stdout, created.stdout);
  const keys = JSON.parse((await kvadm("key", "ls", "-o", "json")).stdout);
  t.match(keys, {
    kind: "keys",
    v: 1,
    count: 2,
    keys: [{}, { id: "web", role: "read-only", prefix: "app/" }],
  });
  t.ok(keys.keys[1].grace_left_ms > 3_000_000);
  t.match(await kvadm("key", "revoke", "web"), { status: 0, stdout: "web  revoked\n" });
  t.match(await kvadm("key", "revoke", "web"), { status: 1, stderr: /no principal web/ });
  t.match(await kvadm("key", "rotate", "web"), { status: 1 });
});

t.test("a token is written atomically to a private file", async (t) => {
  const file = join(dir, "deploy.key");
  const created = await kvadm("key", "create", "--id", "deploy", "--out", file);
  t.match(created, { status: 0, stdout: `deploy  created  token in ${file}\n`, stderr: "" });
  t.equal(statSync(file).mode & 0o777, 0o600);
  const first = readFileSync(file, "utf8");
  t.ok(parseToken(first.trim()));
  t.match(await kvadm("key", "create", "--id", "other", "--out", file), {
    status: 9,
    stderr: /already exists/,
  });
  t.equal((await kvadm("key", "ls", "-o", "value")).stdout.includes("other"), false);
  t.match(await kvadm("key", "rotate", "deploy", "--out", file), { status: 0 });
  t.not(readFileSync(file, "utf8"), first);
  t.equal(statSync(file).mode & 0o777, 0o600);
  const absent = join(dir, "absent.key");
  t.match(await kvadm("key", "create", "--id", "deploy", "--out", absent), { status: 1 });
  t.throws(() => statSync(absent), "a token that never counts is not left behind");
  writeFileSync(`${file}.new`, "");
  t.match(await kvadm("key", "rotate", "deploy", "--out", file), { status: 0 }, "a killed run leaves that");
  writeFileSync(`${file}.new`, "something else");
  t.match(await kvadm("key", "rotate", "deploy", "--out", file), { status: 9 });
});

t.test("a token that reached no node is not left on disk", async (t) => {
  const file = join(dir, "doubt.key");
  const terminal = new FakeTerminal({ KVD_ENDPOINTS: "127.0.0.1:9", KVD_TIMEOUT: "200ms" });
  const status = await runProgram(KVADM, ["key", "create", "--id", "d", "--out", file], terminal);
  t.equal(status, 3);
  t.throws(() => statSync(file));
});

t.test("invalid arguments give a usage error, or name their rule", async (t) => {
  t.match(await kvadm("key", "create", "--role", "root"), { status: 2, stderr: /read-only/ });
  t.match(await kvadm("key", "create", "--id", "a/b"), { status: 2, stderr: /letters, digits/ });
  t.match(await kvadm("key", "rotate", "x", "--grace", "soon"), { status: 2 });
  t.match(await kvadm("key", "revoke"), { status: 2 });
  t.match(await kvadm("key", "--help"), { status: 0, stdout: /create .*ls /s });
  t.equal(keyCommand.usage.split(" ")[0], "key");
});

t.test("a prefix that looks like a list gets a warning", async (t) => {
  t.match(await kvadm("key", "create", "--prefix", "/a/,/b/"), {
    status: 0,
    stderr: /is treated as one prefix/,
  });
});

t.test("a password that is unusable, or that others can read, makes no key", async (t) => {
  const file = join(dir, "password");
  for (const [password, mode, stderr] of [
    ["", 0o600, /the password on a single line/],
    ["first-secret\nsecond-secret\n", 0o600, /the password on a single line/],
    ["open-secret\n", 0o644, /chmod o=/],
  ] as const) {
    writeFileSync(file, password);
    chmodSync(file, mode);
    const refused = await kvadm("key", "create", "--id", "ada", "--password-file", file);
    t.match(refused, { status: 2, stderr });
    t.notMatch(refused.stderr, "-secret");
  }
  t.notMatch((await kvadm("key", "ls")).stdout, /^ada /m);
});

t.test("--if-missing does not take a key of another format for the wanted one", async (t) => {
  await kvadm("key", "create", "--id", "old", "--format", "1");
  t.match(await kvadm("key", "create", "--id", "old", "--format", "2", "--if-missing"), {
    status: 8,
    stderr: /has format 1: kvadm key rotate old --format 2/,
  });
  t.match((await kvadm("key", "ls")).stdout, /^old .* 1$/m);
});

t.test("a cluster gets no admin whose key has nowhere to go", async (t) => {
  t.match(await kvadm("cluster", "secure"), { status: 2, stderr: /--out is missing/ });
  t.notMatch((await kvadm("key", "ls")).stdout, "admin");
});

t.test("an invalid KVD_OUTPUT is refused before a user is created", async (t) => {
  const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(), KVD_OUTPUT: "yaml" });
  t.equal(await runProgram(KVADM, ["key", "create", "--id", "seen"], terminal), 2);
  t.notMatch((await kvadm("key", "ls")).stdout, "seen");
});

t.test("--read and --write limit a role that already includes them", async (t) => {
  const rowOf = async (id: string) =>
    (await kvadm("key", "ls")).stdout.match(`\n${id} +(.*)`)?.[1]?.replace(/ +/g, " ").replace(/ -$/, "");
  await kvadm("key", "create", "--id", "updated");
  for (const [options, row] of [
    ["read-only --read app/", /^read-only app\/ - 2$/],
    ["read-only --read app/ --write log/", /^read-only app\/ - 2 write for the prefix .?log\/.?$/],
    ["read-only --write log/", /^read-only - - 2 write for the prefix .?log\/.?$/],
    ["read-write --read app/ --write log/", /^none - - 2 read for the prefix .*, write for the prefix/],
    ["read-write --write log/", /^none - - 2 write for the prefix/],
    ["backup --read app/", /^backup - - 2 read for all keys$/],
  ] as const) {
    const words = ["--role", ...options.split(" ")];
    const { stderr } = await kvadm("key", "create", "--id", "created", ...words);
    t.equal(stderr.includes("do not limit this user"), options.startsWith("backup"), options);
    const updated = await kvadm("key", "update", "updated", ...words);
    for (const notes of [stderr, updated.stderr])
      t.equal(
        notes.includes("replace the permissions"),
        !/^(?:backup|read-only --write)/.test(options),
        options,
      );
    for (const id of ["created", "updated"]) t.match(await rowOf(id), row, `${id} with ${options}`);
    await kvadm("key", "revoke", "created");
  }
});

t.test(
  "an existing user whose --read limits nothing keeps its permissions, and they are shown",
  async (t) => {
    const create = "key create --id wide --role read-only --read app/".split(" ");
    await kvadm(...create, "--prefix", "");
    t.match(await kvadm(...create, "--if-missing"), { status: 0, stderr: /wide has access to all keys/ });
    t.match((await kvadm("key", "ls")).stdout, /^wide +read-only +- +- +2 +read for all keys$/m);
    const { keys } = JSON.parse((await kvadm("key", "ls", "-o", "json")).stdout);
    t.strictSame(keys.find(({ id }: { id: string }) => id === "wide").grants, [
      { access: "read", start: "app/", end: "app0" },
      { access: "read", start: "" },
    ]);
  },
);

t.test("cluster secure lists the users from before encryption, and how to revoke them", async (t) => {
  await kvadm("key", "create", "--id", "early", "--role", "admin");
  const secure = ["cluster", "secure", "--out", join(dir, "prod"), "--if-missing"];
  t.match((await kvadm(...secure)).stdout, /\n {2}early \(admin\)\n.*kvadm key revoke ID/s);
  const ids = JSON.parse((await kvadm(...secure, "-o", "json")).stdout).existing_principals;
  t.strictSame([ids.includes("early"), ids.includes("admin")], [true, false]);
});
