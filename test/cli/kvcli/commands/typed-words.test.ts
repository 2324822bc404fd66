import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { tempDirectory } from "../../../framework/scope.ts";

const dir = tempDirectory(t);
const cluster = await sharedCluster(1);
const { kvadm, kvcli } = cluster;

t.test("times, formats and levels are taken as people type them", async (t) => {
  for (const ttl of ["1d", "7d", "1m30s", "5sec", "5 s", "5S"])
    t.match(await kvcli("put", "timed", "1", "--ttl", ttl), { status: 0 }, ttl);
  t.match(await kvcli("get", "timed", "-o", "JSON", "--consistency", "Linearizable"), {
    status: 0,
    stdout: /^\{"kind":"record"/,
  });
  t.match(await kvadm("config", "set", "lease", "no", "-o", "VALUE"), { status: 0, stdout: "off\n" });
  t.match(await kvcli("get", "timed", "-o", "xml"), { status: 2, stderr: /'xml' is not one of table, json/ });
});

t.test("a bare number is not an address", async (t) => {
  for (const endpoint of ["46119", "10.1", "127.0.0.256:7400"])
    t.match(await kvcli("get", "a", "-E", endpoint), { status: 2, stderr: /is not HOST:PORT/ }, endpoint);
});

t.test("a dry run deletes nothing, whichever word asks for it", async (t) => {
  await kvcli("mput", "app/a=1", "app/b=2", "app/c=3");
  for (const word of ["yes", "1", "on", "TRUE", "true"]) {
    const told = await kvcli("del", "--prefix", "app/", `--dry-run=${word}`, "--yes");
    t.match(told, { status: 0, stdout: /^would delete 3 keys/ }, word);
  }
  t.equal((await kvcli("count", "app/")).stdout, "3\n");
  t.match(await kvadm("member", "remove", "n1", "--dry-run=yes"), { status: 8 });
  t.match(await kvcli("put", "app/a", "new", "--if-absent=yes"), { status: 1 });
  t.equal((await kvcli("get", "app/a")).stdout, "1");
  t.match(await kvcli("del", "--prefix", "app/", "--dry-run=no", "--yes"), { stdout: /^3 keys deleted/ });
});

t.test("exports of other stores are imported, and a dry run shows how they are read", async (t) => {
  const file = join(dir, "table.csv");
  writeFileSync(file, "\ufeffKey;Value\r\nin/a;1\r\nin/b;two words\r\n");
  t.same(await kvcli("import", "--dry-run=1", "-f", file), {
    status: 0,
    stdout: "2 keys would be put, 0 unchanged\nread as csv, beginning with\n  in/a = 1\n  in/b = two words\n",
    stderr: "",
  });
  t.match(await kvcli("import", "-f", file), { status: 0, stdout: "2 keys put, 0 unchanged\n" });
  t.equal((await kvcli("get", "in/b")).stdout, "two words");
  writeFileSync(file, "in/c,3\n");
  t.match(await kvcli("import", "-f", file, "--no-header"), { status: 0, stderr: /^$/ });
  t.match(await kvcli("import", "-f", file, "--format", "jsonl"), {
    status: 2,
    stderr: /line 1 is not JSON/,
  });
  writeFileSync(file, "in/a=3\n");
  t.match(await kvcli("mput", "-f", file, "--format", "env"), { status: 0 });
  t.equal((await kvcli("get", "in/a")).stdout, "3");
  const http = await fetch(`${cluster.urls()[0]}/v1/kv?prefix=in/`, {
    headers: { accept: "application/x-ndjson" },
  });
  writeFileSync(file, await http.text());
  t.match(await kvcli("import", "-f", file, "--format", "jsonl"), {
    status: 0,
    stdout: "0 keys put, 3 unchanged\n",
  });
});

t.test(
  "keys and values below a prefix come in one command, and patterns as redis-cli has them",
  async (t) => {
    await kvcli("mput", "below/a=1", "below/b=2");
    for (const argv of [
      ["get", "--prefix", "below/"],
      ["range", "--prefix", "below/"],
    ])
      t.match(await kvcli(...argv), { status: 0, stdout: /below\/a +1 .*\nbelow\/b +2 / }, argv.join(" "));
    t.equal((await kvcli("keys", "below/*")).stdout, "below/a\nbelow/b\n");
    t.match(await kvcli("keys", "*"), { status: 0, stdout: /below\/a\n/ });
    t.match(await kvcli("keys", "b*w/a"), { status: 2, stderr: /only a trailing \* is supported/ });
    for (const line of ["ls", "count", "export", "du", "get --prefix", "watch --prefix", "del -y --prefix"])
      t.match(await kvcli(...line.split(" "), "below/*"), {
        status: 2,
        stdout: /^$/,
        stderr: /omit the trailing \* from the prefix/,
      });
    t.match(await kvcli("count", "-k", "escaped", "below/\\x2a"), { status: 0, stdout: "0\n" });
    await kvcli("put", "below/*.example", "3");
    t.match(await kvcli("count", "below/*"), { status: 0, stdout: "1\n" });
  },
);

t.test("--literal stores any text", async (t) => {
  for (const value of ["-", "@handle", "--ttl", ""]) {
    t.match(await kvcli("put", "--literal", "--", "text", value), { status: 0 });
    t.equal((await kvcli("get", "text", "-o", "raw")).stdout, value);
  }
});

t.test("- and @FILE stand for a value wherever one is typed", async (t) => {
  const file = join(dir, "value");
  writeFileSync(file, "42\n");
  t.match(await kvcli("rmw", "sum", "--op", "max", "--arg", `@${file}`), { status: 0 });
  t.match(await kvcli("incr", "sum", `@${file}`), { status: 0, stdout: "84\n" });
  t.match(await kvcli("mput", `of/file=@${file}`, "of/word=a@b"), { status: 0 });
  t.equal((await kvcli("get", "of/file")).stdout, "42\n");
  t.match(await kvcli("txn", `then put of/txn @${file}; put of/quoted '@${file}'`), { status: 0 });
  t.equal((await kvcli("get", "of/txn")).stdout, "42\n");
  t.equal((await kvcli("get", "of/quoted")).stdout, `@${file}`);
  t.match(await kvcli("txn", "then put a @/no/such"), { status: 9, stderr: /ENOENT/ });
});

t.test("- and @FILE stand for a value that is compared, too", async (t) => {
  const file = join(dir, "compared");
  writeFileSync(file, "blue\n");
  await kvcli("put", "compared", `@${file}`);
  t.match(await kvcli("put", "compared", "x", "--if-value", "blue"), { status: 1 });
  t.match(await kvcli("assert", `value=@${file}`, "compared"), { status: 0 });
  t.match(await kvcli("wait", "compared", "--until", `value=@${file}`), { status: 0 });
  t.match(await kvcli("txn", `if value(compared)=@${file} then get compared`), { status: 0 });
  t.match(await kvcli("txn", `if value(compared)='@${file}' then get compared`), { status: 1 });
  t.match(await kvcli("put", "compared", "x", "--if-value", `@${file}`), { status: 0 });
  t.match(await kvcli("del", "compared", "--if-value", `@${file}`), { status: 1 });
});

t.test("true and false behind an option are an argument where one is missing", async (t) => {
  t.match(await kvcli("put", "behind", "--if-absent", "true"), { status: 0 });
  t.equal((await kvcli("get", "behind")).stdout, "true");
  t.match(await kvcli("put", "behind", "--prev", "false"), { status: 0, stdout: /previous: true/ });
  t.match(await kvcli("put", "behind", "new", "--if-absent", "true"), { status: 1 }, "else the option's own");
  t.match(await kvcli("put", "behind", "--if-absent"), {
    status: 2,
    stderr: /the value argument is missing/,
  });
});

t.test("a non-numeric value is shown as it is stored", async (t) => {
  const file = join(dir, "five");
  writeFileSync(file, "5\n");
  await kvcli("put", "n", `@${file}`);
  t.match(await kvcli("incr", "n"), { stderr: /is not a signed 64-bit integer.*: it is '5\\x0a'/ });
  const http = await fetch(`${cluster.urls()[0]}/kv/rmw?key=n&op=incr`, { method: "POST" });
  t.match(await http.json(), { code: "bad_value", detail: /it is '5\\x0a'/ });
});

t.test("a command below a lock is handed its arguments as they are, or not run", async (t) => {
  for (const argv of [
    ["lock", "held", "--", "echo", "\ufffd"],
    ["elect", "held", "me", "--", "echo", "\ufffd"],
  ])
    t.match(await kvcli(...argv), { status: 2, stderr: /is not UTF-8/ }, argv.join(" "));
});
