import { execFileSync } from "node:child_process";
import { chmodSync, lstatSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { keyCommand } from "../../../../../src/cli/kvadm/commands/access/key.ts";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { runProgram } from "../../../../../src/cli/shared/program/program.ts";
import { EMPTY_BYTES } from "../../../../../src/core/base/bytes.ts";
import { prefixGrant } from "../../../../../src/core/kv/access/grants.ts";
import { newToken, parseToken, verifierOf } from "../../../../../src/system/io/principal-token.ts";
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

/** The principal's row in `key ls`, without its id. */
const rowOf = async (id: string) =>
  (await kvadm("key", "ls")).stdout.match(`\n${id} +(.*)`)?.[1]?.replace(/ +/g, " ").replace(/ -$/, "");

t.test("a prefix that is empty, a list or a pattern is refused, unless it is explicit", async (t) => {
  await kvadm("key", "create", "--id", "narrow", "--prefix", "a/");
  for (const option of ["--prefix", "--read", "--write"])
    for (const [values, stderr] of [
      [[], /./],
      [[""], /is empty.*--all/],
      [["/a/,/b/"], /repeat the option/],
      [["a/*"], /omit the \*/],
    ] as const)
      for (const command of ["create --id refused", "update narrow"])
        t.match(await kvadm("key", ...command.split(" "), option, ...values), { status: 2, stderr });
  t.match(await kvadm("key", "update", "narrow", "--all", "--prefix", "b/"), { status: 2 });
  t.strictSame([await rowOf("refused"), await rowOf("narrow")], [undefined, "read-write a/ - 2"]);
  for (const [words, row] of [
    [["--all"], /^read-write - - 2$/],
    [["--prefix", "a\\x2a\\x2c", "-k", "escaped"], /^read-write a\*, - 2$/],
    [["--prefix", "", "--all"], /^read-write - - 2$/],
    [["--prefix", "a/", "--read", "", "--all"], /^read-write a\/ - 2 read for all keys$/],
  ] as const) {
    t.match(await kvadm("key", "update", "narrow", ...words), { status: 0, stderr: /^$/ });
    t.match(await rowOf("narrow"), row);
  }
  await kvadm("key", "revoke", "narrow");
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

t.test("a key of format 1 is not the wanted one, and a rotation replaces it", async (t) => {
  const verifier = verifierOf(newToken("old", 1));
  await (await cluster.client()).createPrincipal("old", { role: "read-write", verifier });
  t.match(await kvadm("key", "create", "--id", "old", "--format", "2", "--if-missing"), {
    status: 8,
    stderr: /has format 1: kvadm key rotate old/,
  });
  t.match((await kvadm("key", "ls")).stdout, /^old .* 1$/m);
  await kvadm("key", "rotate", "old");
  t.match((await kvadm("key", "ls")).stdout, /^old .* 2$/m);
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

t.test("--read and --write limit a role that already includes them, or are refused", async (t) => {
  await kvadm("key", "create", "--id", "updated");
  for (const [options, row] of [
    ["read-only --read app/", /^read-only app\/ - 2$/],
    ["read-only --read app/ --write log/", /^read-only app\/ - 2 write for the prefix .?log\/.?$/],
    ["read-only --write log/", /^read-only - - 2 write for the prefix .?log\/.?$/],
    ["read-only --all --read app/", undefined],
    ["read-write --read app/ --write log/", undefined],
    ["read-write --write log/", undefined],
    ["read-write --prefix app/ --read app/secret/", undefined],
    ["read-write --prefix app/ --read app/", undefined],
    ["read-write --prefix a/ --prefix b/ --write b/x/", undefined],
    ["read-only --prefix app/ --read app/x/", undefined],
    ["read-only --prefix app/ --write app/x/", /^read-only app\/ - 2 write for the prefix .?app\/x\/.?$/],
    ["read-write --prefix app/ --read conf/", /^read-write app\/ - 2 read for the prefix .?conf\/.?$/],
    ["read-write --prefix app/x/ --read app/", /^read-write app\/x\/ - 2 read for the prefix .?app\/.?$/],
    ["backup --read app/", undefined],
    ["admin --read app/", undefined],
  ] as const) {
    const words = ["--role", ...options.split(" ")];
    const outcome = row ? { status: 0 } : { status: 2, stderr: /would not limit this user/ };
    t.match(await kvadm("key", "create", "--id", "created", ...words), outcome, options);
    t.match(await kvadm("key", "update", "updated", ...words), outcome, options);
    if (row === undefined) t.equal(await rowOf("created"), undefined);
    else for (const id of ["created", "updated"]) t.match(await rowOf(id), row, `${id} with ${options}`);
    await kvadm("key", "revoke", "created");
  }
});

t.test("a key file is replaced behind its link, and a pipe is refused before the rotation", async (t) => {
  const [file, link, pipe] = [join(dir, "linked.key"), join(dir, "link"), join(dir, "pipe")];
  await kvadm("key", "create", "--id", "linked", "--out", file);
  const old = readFileSync(file, "utf8");
  chmodSync(file, 0o640);
  symlinkSync("linked.key", link);
  execFileSync("mkfifo", [pipe]);
  const rotate = (out: string) => kvadm("key", "rotate", "linked", "--out", out);
  t.match(await rotate(pipe), { status: 9, stderr: /not a regular file/ });
  t.match(await kvadm("key", "create", "--id", "linked", "--out", file, "--if-missing"), { status: 0 });
  t.match(await rotate(link), { status: 0 });
  t.not(readFileSync(file, "utf8"), old);
  t.same([lstatSync(link).isSymbolicLink(), statSync(file).mode & 0o777], [true, 0o640]);
});

t.test("a new role gives no more access than it names", async (t) => {
  const update = (options: string) => cluster.kvadmLine(`key update shop ${options}`);
  await cluster.kvadmLine("key create --id shop --prefix a/ --prefix b/ --write log/");
  await update("--role read-only");
  t.match(await rowOf("shop"), /^read-only a\/ - 2 read for the prefix .?b\/.?$/);
  t.match(await update("--role read-write"), { status: 2, stderr: /name those that it may write/ });
  await update("--role read-only --prefix a/");
  t.match(await update("--role read-write"), { status: 0 });
  t.equal(await rowOf("shop"), "read-write a/ - 2");
});

t.test("a user with wider access is shown as such, and --if-missing refuses it", async (t) => {
  const client = await cluster.client();
  await kvadm("key", "create", "--id", "wide");
  const grants = [prefixGrant("read", Buffer.from("app/"))];
  await client.changeAccess({
    kind: "set-rights",
    id: "wide",
    role: "read-only",
    prefix: EMPTY_BYTES,
    grants,
  });
  const ensure = () => cluster.kvadmLine("key create --id wide --role read-only --read app/ --if-missing");
  t.match(await ensure(), { status: 8, stderr: /different permissions/ });
  t.equal(await rowOf("wide"), "read-only - - 2 read for all keys");
  const { keys } = JSON.parse((await kvadm("key", "ls", "-o", "json")).stdout);
  t.strictSame(keys.find(({ id }: { id: string }) => id === "wide").grants, [
    { access: "read", start: "app/", end: "app0" },
    { access: "read", start: "" },
  ]);
  await cluster.kvadmLine("key update wide --role read-only --read app/");
  t.match(await ensure(), { status: 0 });
  await client.changeAccess({ kind: "add-role", name: "writer" });
  await client.changeAccess({ kind: "give-role", id: "wide", name: "writer" });
  t.match(await ensure(), { status: 8 }, "an etcd role adds permissions");
});

t.test("--quiet discards no secret", async (t) => {
  const line = cluster.kvadmLine;
  t.match(await line("key create --id quiet -q"), { status: 2, stderr: /only copy.*--out/ });
  t.match(await line("key create --id quiet --out @/quiet.key -q"), { status: 0 });
  t.match(await line("key rotate quiet -q"), { status: 2, stderr: /only copy.*--out/ });
  t.match(
    await line("key create --id quiet --out @/quiet.key --if-missing"),
    { status: 0 },
    "it kept its key",
  );
  t.match(await line("key create --id quiet --if-missing -q"), { status: 0 });
  t.match(await line("key rotate quiet --out @/quiet.key -q"), { status: 0 });
  t.match(await line("member add n2 127.0.0.1:1 --out - -q"), { status: 2, stderr: /only copy/ });
  t.notMatch((await line("member ls")).stdout, "n2");
});

t.test("doctor reports that an unencrypted cluster is open", async (t) => {
  t.match(
    (await kvadm("doctor")).stdout,
    /^advice +cluster: .*open to every account.*kvadm cluster\s+secure/ms,
  );
});

t.test("cluster secure keeps the users from before encryption only with consent", async (t) => {
  await kvadm("key", "create", "--id", "early", "--role", "admin");
  const secure = ["cluster", "secure", "--out", join(dir, "prod"), "--if-missing"];
  t.match(await kvadm(...secure), {
    status: 2,
    stderr: / {2}early \(admin\)\n.*kvadm key revoke ID.*--yes/s,
  });
  t.throws(() => statSync(join(dir, "prod")));
  t.match(await kvadm(...secure, "--yes"), { status: 0 });
  const ids = JSON.parse((await kvadm(...secure, "-o", "json")).stdout).existing_principals;
  t.strictSame([ids.includes("early"), ids.includes("admin")], [true, false]);
});

t.test("cluster secure asks again about a user that was created during its question", async (t) => {
  const cluster = await startCluster(t, { nodes: 1 });
  await cluster.kvadm("key", "create", "--id", "known");
  const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(), KVD_TIMEOUT: "60s" });
  const answers = ["y", "n"];
  terminal.typed = "y";
  terminal.ask = () => cluster.kvadm("key", "create", "--id", "late").then(() => answers.shift() ?? "");
  const secure = ["cluster", "secure", "--out", join(cluster.dir, "prod"), "--if-missing"];
  t.not(await runProgram(KVADM, secure, terminal), 0);
  t.match(terminal.stderr, /known.*known.*late/s);
  t.match(
    await cluster.kvadm(...secure),
    { status: 2, stderr: /late/ },
    "a repeated run has no consent either",
  );
  t.match(await cluster.kvadm("key", "revoke", "late"), { status: 0 });
  t.match(await cluster.kvadm(...secure, "--yes"), { status: 0 });
});
