import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { Client } from "../../../../src/client/client.ts";
import { text } from "../../../../src/client/text.ts";
import { startCluster } from "../../../framework/clusters/test-cluster.ts";
import { fc } from "../../../framework/fast-check.ts";
import { override, restoreOverrides } from "../../../framework/override.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";
import { runOn } from "../../../framework/processes/run-at.ts";
import { tempDirectory } from "../../../framework/scope.ts";

type Keys = Record<string, string>;

t.setTimeout(300_000);
const directory = tempDirectory(t);
const cluster = await startCluster(t, { isEncrypted: true });
const client = await cluster.client({ timeoutMs: 60_000 });
const { kvcli } = cluster;
const anyKeys = fc.dictionary(
  fc.constantFrom("a", "b", "c/d", "c/e", "é"),
  fc.constantFrom("", "1", "1.10", "x\n"),
);
let serial = 0;

function fileOf(keys: object): string {
  const path = join(directory, `${serial++}.json`);
  writeFileSync(path, JSON.stringify(keys));
  return path;
}

const apply = (prefix: string, keys: object, ...flags: string[]) =>
  kvcli("apply", "--prefix", prefix, fileOf(keys), ...flags);
const force = (prefix: string, keys: object, ...flags: string[]) =>
  apply(prefix, keys, "--prune", "--allow-empty", "--yes", ...flags);
const many = (count: number, value: string): Keys =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`k${at}`, value]));
const undoOf = (stderr: string) => /to undo this: kvcli (.*)/.exec(stderr)?.[1]?.split(" ");

async function stored(prefix: string): Promise<Keys> {
  const keys: Keys = {};
  for await (const item of client.scan({ prefix })) keys[text(item.key).slice(prefix.length)] = text(item);
  return keys;
}

/** Runs `meanwhile` while the command waits for its confirmation. */
function applyAfter(meanwhile: () => Promise<unknown>, prefix: string, keys: Keys) {
  const terminal = new FakeTerminal({
    KVD_ENDPOINTS: cluster.endpoints().join(),
    KVD_KEY_FILE: cluster.keyFile,
  });
  terminal.typed = "y";
  terminal.ask = () => meanwhile().then(() => "y");
  return runOn(terminal, KVCLI, [
    "apply",
    "--prefix",
    prefix,
    fileOf(keys),
    "--prune",
    "--allow-empty",
    "--timeout",
    "60s",
  ]);
}

t.test(
  "the prefix equals the source, a second run writes nothing, and the undo brings back the earlier state",
  (t) =>
    fc.assert(
      fc.property(anyKeys, anyKeys, fc.boolean(), async (old, wanted, prunes) => {
        const prefix = `p${serial++}/`;
        await force(prefix, old);
        const flags = ["--yes", "--allow-empty", ...(prunes ? ["--prune"] : [])];
        const { status, stderr } = await apply(prefix, wanted, ...flags);
        t.same([status, await stored(prefix)], [0, prunes ? wanted : { ...old, ...wanted }]);
        const revision = await client.revisions();
        t.match(await apply(prefix, wanted, ...flags), { status: 0, stdout: /^nothing to apply/ });
        t.equal(await client.revisions(), revision);
        const undo = undoOf(stderr);
        if (undo !== undefined) await kvcli(...undo, "--yes");
        t.same(await stored(prefix), old);
      }),
      { numRuns: 30 },
    ),
);

t.test("of two runs that planned from the same state, one wins whole", (t) =>
  fc.assert(
    fc.property(anyKeys, anyKeys, anyKeys, async (old, left, right) => {
      const prefix = `p${serial++}/`;
      await force(prefix, old);
      const waiting: (() => void)[] = [];
      const arrive = () =>
        new Promise<void>((resolve) => waiting.push(resolve) >= 2 && waiting.map((wake) => wake()));
      const runs = await Promise.all(
        [left, right].map((keys) => applyAfter(arrive, prefix, keys).finally(() => void arrive())),
      );
      const winners = [left, right].filter((_, at) => runs[at]?.stdout.includes("applied"));
      const planners = runs.filter(({ stdout }) => stdout.includes("plan:"));
      t.equal(winners.length, Math.min(1, planners.length));
      t.equal(runs.filter(({ status }) => status === 1).length, planners.length - winners.length);
      t.same(await stored(prefix), winners[0] ?? old);
    }),
    { numRuns: 30 },
  ),
);

t.test("any change since the plan stops it, also among more keys than it can compare", async (t) => {
  for (const count of [3, 2500])
    for (const change of [
      (p: string) => client.delete(`${p}k2`),
      (p: string) => client.put(`${p}k2`, "x"),
      (p: string) => client.put(`${p}new`, "x"),
    ]) {
      const prefix = `p${serial++}/`;
      await force(prefix, many(count, "1"), "--in-parts");
      const ended = await applyAfter(() => change(prefix), prefix, { ...many(count, "1"), k0: "2" });
      t.match(ended, { status: 1, stderr: /nothing was changed: the prefix has changed/ });
      t.equal(await client.getText(`${prefix}k0`), "1");
    }
});

t.test("a key that gains or loses a TTL after the plan stops it", async (t) => {
  for (const change of [
    (p: string) => client.touch(`${p}changed`, 600_000),
    (p: string) => client.touch(`${p}pruned`, 600_000),
    (p: string) => client.put(`${p}session`, "1"),
  ]) {
    const prefix = `p${serial++}/`;
    await force(prefix, { changed: "1", pruned: "1" });
    await client.put(`${prefix}session`, "1", { ttlMs: 600_000 });
    const ended = await applyAfter(() => change(prefix), prefix, { changed: "2" });
    t.match(ended, { status: 1, stderr: /nothing was changed/ });
    t.same(await stored(prefix), { changed: "1", pruned: "1", session: "1" });
  }
});

t.test("a delete that slips past the compares is reported", async (t) => {
  await force("slip/", many(1500, "1"), "--in-parts");
  t.teardown(restoreOverrides);
  override(
    Client.prototype,
    "txn",
    (txn) =>
      (...args) =>
        client.delete("slip/k999").then(() => txn(...args)),
  );
  const ended = await force("slip/", { ...many(1500, "1"), k0: "2" });
  t.match(ended, { status: 1, stdout: /applied/, stderr: /another client changed slip\/k999/ });
});

t.test(
  "a dry run shows old values and drift, and its revision pins the plan, also after a compaction",
  async (t) => {
    await force("pin/", { a: "old", gone: "1" });
    const plan = async () => {
      const { status, stdout } = await apply(
        "pin/",
        { a: "new" },
        "--prune",
        "--dry-run",
        "--show-values",
        "-o",
        "json",
      );
      t.equal(status, 1);
      return stdout
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line));
    };
    const lines = await plan();
    t.match(lines, [
      { action: "change", before: "old", after: "new" },
      { action: "delete", key: "pin/gone" },
      { change: 1, delete: 1 },
    ]);
    const pinned = lines[2].revision;
    t.match(await force("pin/", { a: "other" }, "--if-rev", pinned), { status: 1 }, "another source");
    await client.delete("pin/gone");
    for (const pin of [pinned, pinned.split(":")[0]])
      t.match(await force("pin/", { a: "new" }, "--if-rev", pin), { status: 1 });
    const { revision } = (await plan()).at(-1);
    await client.compact((await client.put("elsewhere", "1")).revision);
    t.match(await force("pin/", { a: "new" }, "--if-rev", revision), { status: 0, stdout: /applied/ });
    t.match(await apply("pin/", { a: "new" }, "--dry-run"), { status: 0 });
    t.match(await force("pin/", { a: "3" }, "--if-rev", `${await client.revisions()}`), {
      status: 0,
      stdout: /applied/,
    });
  },
);

t.test(
  "locks and expiring keys are spared and not promoted, and their changes do not stop a plan",
  async (t) => {
    const lock = await client.lock("app/job");
    await client.put("app/session", "s", { ttlMs: 600_000 });
    const churn = () =>
      Promise.all([client.put("app/session", "t", { ttlMs: 600_000 }), client.lock("app/other")]);
    t.match(await applyAfter(churn, "app/", { a: "1" }), { status: 0, stdout: /2 spared/ });
    t.strictSame([lock.isHeld, await client.getText("app/session")], [true, "t"]);
    t.match(await force("app/", { a: "2", session: "x" }), {
      status: 1,
      stderr: /app\/session has a lease or a TTL/,
    });
    t.match(await kvcli("apply", "--prefix", "prod/", "--from-prefix", "app/", "--yes"), { status: 0 });
    t.same(await stored("prod/"), { a: "1" });
  },
);

t.test("a mistake in the command prunes nothing", async (t) => {
  await force("safe/", { a: "1" });
  for (const [words, status, stderr] of [
    [["--prefix", "safe/", fileOf({})], 2, /the source has no keys/],
    [["--prefix", "safe/", tempDirectory(t)], 2, /the source has no keys/],
    [["--prefix", "safe/", "--from-prefix", "typo/"], 2, /the source has no keys/],
    [["--prefix", "safe/", "--from-prefix", "safe/x/"], 2, /overlap/],
    [["--prefix", "safe/", join(directory, "missing")], 9, /ENOENT/],
    [["--prefix", "saf", fileOf({ b: "1" })], 2, /end it with a separator/],
    [["--prefix", "", fileOf({ b: "1" })], 2, /--prefix is empty/],
  ] as const)
    t.match(await kvcli("apply", ...words, "--prune", "--yes"), { status, stderr });
  t.match(await apply("safe/", { b: "1" }, "--prune"), { status: 2, stderr: /--yes is required/ });
  t.same(await stored("safe/"), { a: "1" });
});

t.test("a plan is one transaction up to the limit, and beyond it only if parts are accepted", async (t) => {
  t.match(await force("fits/", many(999, "1")), { status: 0, stdout: /applied {2}rev=\d+\n/ });
  t.match(await cluster.kvadm("shard", "create", "users/", "--groups", "2"), { status: 0 });
  t.match(await force("users/{a}/", many(3, "1")), { status: 0 }, "one tag");
  for (const [prefix, keys] of [
    ["long/", many(1000, "1")],
    ["heavy/", many(3, "x".repeat(1_500_000))],
    ["users/", many(20, "1")],
  ] as const) {
    const before = await stored(prefix);
    t.match(await force(prefix, keys, "--keys-only"), {
      status: 5,
      stderr: /does not fit in one transaction/,
    });
    t.same(await stored(prefix), before);
    const { status, stderr } = await force(prefix, keys, "--keys-only", "--in-parts");
    t.same([status, await stored(prefix)], [0, keys]);
    t.match(await kvcli(...(undoOf(stderr) ?? []), "--yes"), { status: 0 });
    t.same(await stored(prefix), before, "the undo");
  }
});

t.test("a key that is created between two expiring ones stops the plan", async (t) => {
  for (const name of ["a", "z"]) await client.put(`gap/${name}`, "", { ttlMs: 600_000 });
  t.match(await applyAfter(() => force("gap/", { n: "1" }), "gap/", { m: "1" }), { status: 1 });
  t.same(await stored("gap/"), { a: "", n: "1", z: "" });
});

t.test("a result that cannot be verified is still shown as applied, with its undo", async (t) => {
  await force("late/", many(1500, "1"), "--in-parts");
  t.teardown(restoreOverrides);
  override(Client.prototype, "txn", (txn) => async (...args) => {
    await client.put("elsewhere", "1");
    const reply = await txn(...args);
    await client.compact((await client.put("elsewhere", "2")).revision);
    return reply;
  });
  const ended = await force("late/", { ...many(1500, "1"), k0: "2" });
  t.match(ended, {
    status: 4,
    stdout: /applied/,
    stderr: /to undo this.*were applied, but the result was not verified/s,
  });
});

t.test("an undo is whole or a conflict, and revives no expiring key", async (t) => {
  await force("undo/", { host: "old", password: "old" });
  for (const key of ["undo/gone", "undo/session"]) await client.put(key, "1", { ttlMs: 600_000 });
  const undo = undoOf((await force("undo/", { host: "new", password: "new" })).stderr) ?? [];
  await client.delete("undo/gone");
  await client.put("undo/password", "corrected");
  t.match(await kvcli(...undo, "--yes"), {
    status: 1,
    stderr: /nothing was changed: undo\/password has changed/,
  });
  t.same(await stored("undo/"), { host: "new", password: "corrected", session: "1" });
  t.match(await kvcli(...undo.slice(0, undo.indexOf("--if-rev")), "--yes"), { status: 0 });
  t.same(await stored("undo/"), { host: "old", password: "old", session: "1" });
});

t.test("no plan leaves a prefix that a service cannot read", async (t) => {
  const refusal = {
    status: 2,
    stderr: /services could not read tree\/, because a is both a key and a folder/,
  };
  t.match(await force("tree/", { a: "1", "a/b": "2" }), refusal);
  await client.putAll([
    ["tree/a", "1"],
    ["tree/a/b", "2"],
  ]);
  t.match(await apply("tree/", { c: "1" }, "--yes"), refusal);
  t.match(await apply("tree/", { a: { c: "3" } }, "--yes"), { status: 0 });
  t.same(await stored("tree/"), { "a/b": "2", "a/c": "3" });
  await client.put("tree/s/1", "", { ttlMs: 600_000 });
  t.match(await force("tree/", { s: "x" }), { status: 2, stderr: /s is both/ });
  await client.lock("tree/job");
  t.match(await force("tree/", { job: "x" }), { status: 0 }, "a service does not see a lock");
});

t.test("the keys of a list's items are replaced by one value only on request", async (t) => {
  await force("list/", { l: ["a", "b"] }, "--split-lists");
  t.match(await force("list/", { l: ["a"] }), { status: 2, stderr: /list\/l has a key for each item/ });
  await apply("list/", { l: ["c"] }, "--split-lists", "--yes");
  t.same(await stored("list/"), { "l/0": "c" });
  await apply("list/", { l: [] }, "--split-lists", "--yes");
  t.same(await stored("list/"), { "l/": "" });
  await force("list/", { l: ["a"] }, "--no-split-lists");
  t.same(await stored("list/"), { l: '["a"]' });
});

t.test("a hidden file is named, and its key is spared", async (t) => {
  const source = tempDirectory(t);
  mkdirSync(join(source, "..data"));
  for (const name of ["a", ".htpasswd"]) writeFileSync(join(source, name), "new");
  await force("dot/", { ".htpasswd": "old", ".other": "old" });
  const { stdout } = await kvcli("apply", "--prefix", "dot/", source, "--prune", "--yes");
  t.same(stdout.match(/^skip \S+/gm), ["skip dot/.htpasswd"]);
  t.same(await stored("dot/"), { ".htpasswd": "old", a: "new" });
});

t.test("Kubernetes objects change only by force", async (t) => {
  await client.put("/registry/secrets/shop/db", "s");
  t.match(await force("/", { a: "1" }), { status: 2, stderr: /belongs to Kubernetes/ });
  t.match(await apply("/", { a: "1" }, "--yes"), { status: 0 });
  t.match(await force("/", { a: "1" }, "--force"), { status: 0, stderr: /to undo this.*--force/ });
});

t.test("values are shown only for a review in a terminal, or on request", async (t) => {
  await force("shown/", { a: "old-secret" });
  for (const [isOutputTty, CI, flag, isShown] of [
    [false, "", "--dry-run", false],
    [false, "", "--output=json", false],
    [false, "", "--show-values", true],
    [true, "", "--dry-run", true],
    [true, "", "--yes", false],
    [true, "true", "--dry-run", false],
  ] as const) {
    const environment = { CI, KVD_ENDPOINTS: cluster.endpoints().join(), KVD_KEY_FILE: cluster.keyFile };
    const terminal = Object.assign(new FakeTerminal(environment), { isOutputTty });
    const words = [
      "apply",
      "--prefix",
      "shown/",
      fileOf({ a: "new-secret" }),
      ...new Set(["--dry-run", flag]),
    ];
    const { stdout, stderr } = await runOn(terminal, KVCLI, words);
    t.strictSame([/shown\/a/.test(stdout), /secret/.test(stdout + stderr)], [true, isShown], flag);
  }
});

t.test(
  "a plan in parts notices a change of a key that it left alone, and says what its undo covers",
  async (t) => {
    await force("parts/", { same: "1" });
    t.teardown(restoreOverrides);
    override(
      Client.prototype,
      "diff",
      (diff) =>
        (...args) =>
          client.put("parts/same", "2").then(() => diff(...args)),
    );
    const { status, stderr } = await force("parts/", { ...many(1000, "1"), same: "1" }, "--in-parts");
    t.match({ status, stderr }, { status: 1, stderr: /another client changed parts\/same/ });
    t.match(stderr, /to undo this together with other clients' changes/);
  },
);
