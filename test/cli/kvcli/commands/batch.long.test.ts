import { readFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { KVD } from "../../../../src/cli/kvd.ts";
import { runProgram } from "../../../../src/cli/shared/program/program.ts";
import { openClient } from "../../../../src/client/open.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { fc } from "../../../framework/fast-check.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";
import { runOn } from "../../../framework/processes/run-at.ts";
import { REPOSITORY } from "../../../framework/repository.ts";
import { tempDirectory } from "../../../framework/scope.ts";

const dir = tempDirectory(t);
const cluster = await sharedCluster(1);
const client = await openClient({ endpoints: cluster.addresses() });
t.teardown(() => client.close());

async function withInput(stdin: string | Uint8Array, ...argv: string[]) {
  const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(","), KVD_TIMEOUT: "20s" });
  terminal.stdin = stdin;
  return runOn(terminal, KVCLI, argv);
}

const { kvcli } = cluster;

t.test("a script is a test of its own: verbs, bytes, transactions, expectations", async (t) => {
  const lines = [
    "put script/a 1  # a comment",
    "get script/a",
    "expect 1",
    'put "script/\\xff" "x\\n\\x00"',
    'get "script/\\xff"',
    'expect "x\\n\\x00"',
    "5 incr script/n",
    "expect 5",
    "multi absent(script/z)",
    "put script/z 1",
    "exec",
    "assert exists script/z",
    "assert value=1 script/z",
    "assert rev>1",
    "wait script/z --until version=1",
    "wait 1ms",
    "count script/",
    "expect 4",
  ].join("\n");
  t.match(await withInput(lines), { status: 0, stderr: "" });
  const file = join(dir, "script.kv");
  writeFileSync(file, `${lines.split("\n").slice(1, 3).join("\n")}\nassert absent script/a\nget script/a\n`);
  const stopped = await kvcli("-f", file);
  t.match(stopped, { status: 1, stdout: "1" });
  t.match(stopped.stderr, /not absent: rev=\d+ .*\n.*line 3 exited with code 1/);
  t.match(await kvcli("-f", join(dir, "none")), { status: 9, stderr: /ENOENT/ });
  t.match(await withInput("assert rev>1000000\n"), { status: 1, stderr: /the store is at rev=\d+/ });
  t.match(await withInput("get script/a -o json\n", "-q"), { status: 0, stdout: "" });
});

t.test("ranges are shown as tables, trees and lines of JSON", async (t) => {
  for (const key of ["show/a", "show/b/c", "show/b/d", "show/e"]) await client.put(key, `v-${key.at(-1)}`);
  t.equal((await kvcli("ls", "show/", "--tree")).stdout, "show/\n  a\n  b/\n    c\n    d\n  e\n");
  t.equal((await kvcli("ls", "show/", "--after", "show/b/c", "--limit", "1")).stdout, "show/b/d\n");
  t.equal((await kvcli("ls", "show/b/", "--after", "a")).stdout, "show/b/c\nshow/b/d\n");
  t.match(await kvcli("ls", "--tree", "-l"), { status: 2 });
  t.match(
    (await kvcli("range", "show/a", "show/b0")).stdout,
    /^KEY +VALUE +REV +VERSION\nshow\/a +v-a .*\nshow\/b\/c +v-c .*\nshow\/b\/d +v-d/,
  );
  t.match(await kvcli("range", "show0", "show1"), { status: 1, stdout: "KEY  VALUE  REV  VERSION\n" });
  const records = (await kvcli("range", "show/", "show0", "-o", "jsonl")).stdout.trim().split("\n");
  t.match(
    records.map((line) => JSON.parse(line).value),
    ["v-a", "v-c", "v-d", "v-e"],
  );
  t.match(JSON.parse((await kvcli("range", "show/", "show0", "-o", "json")).stdout), { count: 4 });
  t.match(await kvcli("mget", "show/a", "show/none"), { status: 1, stdout: /show\/none +- +- +absent/ });
  t.equal((await kvcli("mget", "show/a", "show/e", "-o", "value")).stdout, "v-a\nv-e\n");
});

t.test("du shows a tree, largest first, and the names stay text", async (t) => {
  await client.putAll([
    ["du/small/a", "1"],
    ["du/\x1b[2J/deep/a", "x".repeat(2_000)],
    ["du/key", "22"],
  ]);
  await client.delete("du/small/a");
  t.same((await kvcli("du", "du/")).stdout.split("\n"), [
    "KEYS  BYTES  OLD-VALUES  OLD-BYTES  PREFIX",
    "   2   2.0K           1        11B  du/",
    "   1   2.0K           0         0B    \\x1b[2J/",
    "   1   2.0K           0         0B      deep/",
    "   0     0B           1        11B    small/",
    "   1     8B           0         0B    (the rest)",
    "",
  ]);
  t.match(await kvcli("du", "--separator", "::"), { status: 2, stderr: /must be a single byte/ });
});

t.test("ranges are shown as they were, and exported so", async (t) => {
  const entries = ["a", "b", "c"].map((key, index) => [`past/${key}`, `${index + 1}`] as const);
  const { revision } = await client.putAll(entries);
  await kvcli("del", "past/b", "past/c");
  await kvcli("put", "past/d", "later");
  await kvcli("put", "past/a", "later");
  const then = ["--rev", `${revision}`];
  t.match(await kvcli("ls", "past/", ...then), { status: 0, stdout: "past/a\npast/b\npast/c\n" });
  t.match(await kvcli("count", "past/", ...then), { status: 0, stdout: "3\n" });
  t.match(await kvcli("count", "past/"), { status: 0, stdout: "2\n" });
  const { stdout } = await kvcli("range", "past/", "past0", ...then, "-o", "jsonl");
  const lines = stdout.trim().split("\n");
  t.match(
    lines.map((line) => JSON.parse(line) as object),
    [
      { key: "past/a", value: "1" },
      { key: "past/b", value: "2" },
      { key: "past/c", value: "3" },
    ],
  );
  const exported = await kvcli("export", "past/", "-q", ...then);
  t.same(
    exported.stdout
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as object),
    [
      { key: "past/a", value: "1" },
      { key: "past/b", value: "2" },
      { key: "past/c", value: "3" },
    ],
  );
  t.match(await kvcli("ls", "past/", "--rev", "1000000"), { status: 2, stderr: /does not exist yet/ });
  t.match(await kvcli("ls", "past/", "--rev", "0"), { status: 2, stderr: /--rev/ });
});

t.test("wait ends as soon as it is so, or in its time with status 1", async (t) => {
  const waiting = kvcli("wait", "later", "--until", "value=yes");
  await client.put("later", "no");
  await client.put("later", "yes");
  t.match(await waiting, { status: 0, stdout: /^later {2}rev=\d+ {2}version=2\n$/ });
  t.match(await kvcli("wait", "never", "--timeout", "3s"), { status: 1, stderr: /never: timed out/ });
});

t.test("export and import preserve every byte and the remaining TTL", async (t) => {
  const bytes = (minLength: number, maxLength: number) => fc.uint8Array({ minLength, maxLength });
  const entries = fc.uniqueArray(fc.tuple(bytes(1, 12), bytes(0, 40)), {
    maxLength: 30,
    selector: ([key]) => Buffer.from(key).toString("hex"),
  });
  const prefix = Buffer.from("round/");
  await fc.assert(
    fc.property(entries, async (pairs) => {
      const wanted = pairs.map(([key, value]) => [Buffer.concat([prefix, key]), Buffer.from(value)] as const);
      await client.deleteRange({ prefix });
      if (wanted.length > 0) await client.putAll(wanted);
      const exported = await kvcli("export", "round/");
      await client.deleteRange({ prefix });
      const again = await withInput(exported.stdout, "import", "-o", "json");
      t.match(JSON.parse(again.stdout), { put: wanted.length, kept: 0 });
      const found: string[][] = [];
      for await (const { key, record } of client.scan({ prefix }))
        found.push([key, record.value].map((part) => Buffer.from(part).toString("hex")));
      const ascending = wanted.toSorted(([left], [right]) => Buffer.compare(left, right));
      t.same(
        found,
        ascending.map((entry) => entry.map((part) => part.toString("hex"))),
      );
    }),
    { numRuns: 10 },
  );
});

t.test(
  "an export says how long keys live, and an import leaves out those of leases only if asked",
  async (t) => {
    const { leaseId } = await client.grantLease({ ttlMs: 3_600_000 });
    await client.put("life/leased", "1", { leaseId });
    await client.put("life/timed", "2", { ttlMs: 3_600_000 });
    await client.put("life/stays", "3");
    const exported = await kvcli("export", "life/");
    t.match(exported, { status: 0, stderr: "kvcli: 3 keys exported\n" });
    const [leased, stays, timed] = exported.stdout
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
    t.same([leased.lease, leased.ttl_ms], [leaseId, undefined]);
    t.same(Object.keys(stays), ["key", "value"]);
    t.ok(timed.ttl_ms > 3_000_000 && timed.ttl_ms <= 3_600_000);
    await client.deleteRange({ prefix: "life/" });
    t.match(await withInput(exported.stdout, "import"), {
      status: 2,
      stderr: /life\/leased belongs to a lease/,
    });
    t.match(await withInput(exported.stdout, "import", "--skip-leased"), {
      status: 0,
      stdout: "2 keys put, 0 unchanged, 1 leased keys skipped\n",
    });
    const back = await client.get("life/timed");
    t.ok((back.timeLeftMs ?? 0) > 3_000_000);
    t.equal((await client.get("life/leased")).record, undefined);
  },
);

t.test("the script in the guide is one that runs", async (t) => {
  const guide = readFileSync(join(REPOSITORY, "docs/guides/kvcli.md"), "utf8");
  const [, script = ""] = /^\$ cat check\.kv\n(.*?)^\$ kvcli -f check\.kv\n/ms.exec(guide) ?? [];
  t.ok(script.split("\n").length > 10, "it was found");
  t.match(await withInput(script), { status: 0, stderr: "" });
  t.equal(Buffer.from((await client.get("app/cfg")).record?.value ?? []).toString(), "off");
});

t.test("an import behind a fence puts its keys while the lock is held, and none afterwards", async (t) => {
  const held = await client.put("fenced/lock", "held");
  const lines = '{"key":"fenced/a","value":"1"}\n';
  const fence = `fenced/lock:${held.createRevision}`;
  t.match(await withInput(lines, "import", "--fence", fence), { status: 0, stdout: /^1 keys put/ });
  await client.delete("fenced/lock");
  const late = await withInput(lines.replace('"1"', '"2"'), "import", "--overwrite", "--fence", fence);
  t.match(late, { status: 1, stderr: /line 1: fenced\/a/ });
  t.equal(Buffer.from((await client.get("fenced/a")).record?.value ?? []).toString(), "1");
  t.match(await withInput(lines, "import", "--fence", "fenced/lock"), { status: 2, stderr: /KEY:TOKEN/ });
});

t.test("a damaged line is named, and nothing is written", async (t) => {
  const good = '{"key":"damage/a","value":"1"}\n';
  for (const [bad, why] of [
    ['{"key":"x"\n', /line 2 is not JSON: an object is not closed/],
    ['{"key":"x","value":"y","other":1}\n', /line 2 has an unknown field 'other'/],
    ['{"key":"x","value_b64":"***"}\n', /line 2 has a value_b64 that is not base64/],
    ['{"key":"x","value":"y","ttl_ms":5,"lease":1}\n', /line 2: ttl_ms and lease are mutually exclusive/],
  ] as const) {
    t.match(await withInput(good + bad, "import"), { status: 2, stderr: why }, bad);
  }
  t.match(await withInput(Buffer.from([...Buffer.from(good), 0xff, 10]), "import"), {
    status: 2,
    stderr: /the input is not UTF-8/,
  });
  t.equal((await client.get("damage/a")).record, undefined);
  await client.put("damage/a", "1");
  t.match(await withInput('{"key":"damage/a","value":"2"}\n', "import"), {
    status: 1,
    stderr: /another value/,
  });
  t.match(await withInput('{"key":"damage/a","value":"2"}\n', "import", "--if-absent", "--overwrite"), {
    status: 2,
  });
});

t.test("a dry run stops where the import would, and a document is not imported by half", async (t) => {
  const { revision } = await client.get("dry/a");
  const large = JSON.stringify({ "dry/a": "1", "dry/huge": "x".repeat(2_000_000) });
  const lines = `{"key":"dry/a","value":"1"}\n{"key":"dry/huge","value":"${"x".repeat(1_600_000)}"}\n`;
  for (const [text, flags, status, stderr] of [
    [large, ["--format=json", "--dry-run"], 5, /^kvcli: entry 2: dry\/huge: the value has 2000000 bytes/],
    [lines, ["--dry-run"], 5, /^kvcli: line 2: dry\/huge: the value has 1600000 bytes/],
    [large, ["--format=json"], 5, /^kvcli: entry 2: dry\/huge: the value has 2000000 bytes/],
    [
      "key,value\ndry/a,1\ndry/a,2\n",
      ["--format=csv", "--dry-run"],
      1,
      /^kvcli: line 3: dry\/a is repeated in the input with another/,
    ],
    [
      "key,value\ndry/a,1\n",
      ["--format=csv", "--dry-run", "--fence", "lock:7"],
      1,
      /^kvcli: line 2: dry\/a: /,
    ],
    ['{"dry/host":"db","items":[]}', ["--format=json"], 2, /'dry\/host' would be lost/],
  ] as const)
    t.match(await withInput(text, "import", ...flags), { status, stderr });
  const twice = await withInput("key,value\ndry/a,1\ndry/a,1\n", "import", "--format=csv", "--dry-run");
  t.match(twice, { status: 0, stdout: /^1 keys would be put, 1 unchanged/ });
  t.equal((await client.get("dry/a")).revision, revision);
});

t.test("a key of an etcd lease is not given to a lease of kvd", async (t) => {
  const etcd = '{"header":{"revision":4},"kvs":[{"key":"YQ==","value":"MQ==","lease":7587869753}]}';
  t.match(await withInput(etcd, "mput", "-f", "-", "--format=etcd"), {
    status: 2,
    stderr: /entry 1: a belongs to an etcd lease/,
  });
});

t.test("an error shows the control characters of a file as escapes", async (t) => {
  const text = '{"key":"a","value":"b","\\u001b[31mred":1}\n';
  t.match(await withInput(text, "import"), { status: 2, stderr: /'\\x1b\[31mred'/ });
  const table = "key,value,\x1b[31mred\na,b,c\n";
  t.match(await withInput(table, "import", "--format=csv", "--dry-run"), { stderr: /'\\x1b\[31mred'/ });
});

t.test("a file beyond its limit is refused without being read", async (t) => {
  const file = join(dir, "sparse");
  writeFileSync(file, "");
  truncateSync(file, 2 ** 33);
  t.match(await kvcli("put", "a", `@${file}`), {
    status: 5,
    stderr: /the limit for a value is 1572864 bytes/,
  });
  t.match(await kvcli("txn", "-f", file), { status: 5, stderr: /the limit for the text of a transaction/ });
  const terminal = new FakeTerminal();
  t.equal(await runProgram(KVD, ["--print-config", "--config", file], terminal), 2);
  t.match(terminal.stderr, /the limit for a configuration file is 262144 bytes/);
});

t.test("a key with the same value and another lifetime is a conflict", async (t) => {
  const lines = '{"key":"stays","value":"v"}\n{"key":"stays","value":"v","ttl_ms":600000}\n';
  for (const flags of [["--dry-run"], []])
    t.match(await withInput(lines, "import", ...flags), {
      status: 1,
      stderr: /stays has this value earlier in the input, but never expires; --overwrite/,
    });
});

t.test("standard input is read only up to its limit", async (t) => {
  const piece = new Uint8Array(2 ** 20).fill(0x20);
  for (const argv of [
    ["put", "a", "-"],
    ["txn", "-f", "-"],
  ]) {
    const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(",") });
    let unread = 64;
    terminal.input = async function* () {
      for (; unread > 0; unread--) yield piece;
    };
    t.equal(await runProgram(KVCLI, argv, terminal), 5);
    t.ok(unread > 0, `${argv[0]} stops early`);
    t.match(terminal.stderr, /standard input is too large: the limit for /);
  }
});
