import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { Client } from "../../../../src/client/client.ts";
import { openClient } from "../../../../src/client/open.ts";
import { text } from "../../../../src/client/text.ts";
import { failure, KvdError } from "../../../../src/core/base/errors.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { withDirectory } from "../../../framework/clusters/with-cluster.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";
import { runAt, runOn } from "../../../framework/processes/run-at.ts";

const cluster = await sharedCluster(1);

t.test("del refuses --dry-run for a key, and keeps the key", async (t) => {
  await cluster.kvcli("put", "a", "1");
  t.match(await runAt(cluster, KVCLI, ["del", "a", "--dry-run"]), { status: 2, stderr: /requires --prefix/ });
  t.match(await cluster.kvcli("get", "a"), { status: 0 });
});

t.test("a command that fails after some of its writes says what it has done", async (t) => {
  const tooLong = "k".repeat(2_000);
  const errorOf = async (...argv: string[]) =>
    JSON.parse((await cluster.kvcli(...argv, "-o", "json")).stderr).error;
  await cluster.kvcli("put", "first", "1");
  const { delete: send } = Client.prototype;
  t.capture(Client.prototype, "delete", function (this: Client, key: Uint8Array) {
    if (text(key) !== "second") return send.call(this, key);
    return Promise.reject(new KvdError(failure("no_leader", "not_applied", "no leader")));
  });
  const deleted = { outcome: "unknown", key: "second", keys: [{ key: "first" }], message: /deleted: first$/ };
  t.match(await errorOf("del", "first", "absent", "second"), deleted);
  t.match(await errorOf("del", "absent", "second"), { outcome: "not_applied" });
  await withDirectory(async (directory) => {
    const file = join(directory, "lines");
    const importing = (...keys: string[]) => {
      writeFileSync(file, keys.map((key) => `${JSON.stringify({ key, value: "" })}\n`).join(""));
      return errorOf("import", "--format", "jsonl", "-f", file);
    };
    t.match(await importing("fits", tooLong), { code: "too_large", outcome: "not_applied" });
    const { put } = Client.prototype;
    t.capture(Client.prototype, "put", function (this: Client, ...call: Parameters<Client["put"]>) {
      if (String(call[0]) !== "second") return put.apply(this, call);
      return Promise.reject(new KvdError(failure("no_leader", "not_applied", "no leader")));
    });
    t.match(await importing("fits", "second"), { code: "no_leader", outcome: "unknown", put: 1 });
    t.match(await importing("fits", "second"), { code: "no_leader", outcome: "not_applied" });
  });
});

t.test("an empty prefix or bound deletes or restores only with --all", async (t) => {
  const { kvcli } = cluster;
  await kvcli("del", "--all", "--yes");
  const revision = (await kvcli("mput", "a=1", "z=2", "-o", "value")).stdout.trim();
  const count = async () => Number((await kvcli("count")).stdout);
  for (const keys of [
    ["--prefix", ""],
    ["--range", "", "n"],
    ["--range", "n", ""],
    ["--prefix", "a", "--all"],
  ])
    for (const argv of [
      ["del", ...keys, "--yes"],
      ["restore", ...keys, "--rev", revision, "--yes"],
      ["txn", `then del ${keys.map((word) => word || "''").join(" ")}`],
    ])
      t.match(await kvcli(...argv), { status: 2, stderr: /--all/ }, argv.join(" "));
  t.equal(await count(), 2);
  for (const [left, ...argv] of [
    [0, "del", "--all", "--yes"],
    [1, "del", "--range", "", "n", "--all", "--yes"],
    [0, "txn", "then del --all"],
    [1, "txn", "then del --range '' n --all"],
  ] as const) {
    t.match(await kvcli(...argv), { status: 0, stderr: argv[0] === "del" ? /undo this: .* --all/ : "" });
    t.equal(await count(), left, argv.join(" "));
    t.match(await kvcli("restore", "--all", "--rev", revision, "--yes"), { status: 0 });
    t.equal(await count(), 2);
  }
});

t.test("a confirmed delete removes no key that its preview lacked", async (t) => {
  const confirmAfter = async (script: string, ...flags: string[]) => {
    await cluster.kvcli("del", "--prefix", "p/", "--yes");
    await cluster.kvcli("txn", "then put p/a 1; put p/b 1; put p/c 1");
    const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(), KVD_TIMEOUT: "60s" });
    terminal.typed = "y";
    terminal.ask = () => cluster.kvcli("txn", `then ${script}`).then(() => "y");
    const { status } = await runOn(terminal, KVCLI, ["del", "--prefix", "p/", ...flags]);
    return [status, (await cluster.kvcli("ls", "p/")).stdout];
  };
  t.strictSame(await confirmAfter("del p/a; put p/new 1"), [1, "p/b\np/c\np/new\n"], "a replacement");
  t.strictSame(await confirmAfter("put p/a 2"), [0, ""], "a new value");
  t.strictSame(await confirmAfter("del p/a", "--limit", "2"), [0, "p/c\n"], "a key beyond the limit");
});

t.test("a confirmed delete of very many keys looks for new ones in the history", async (t) => {
  const client = await openClient({ endpoints: cluster.endpoints(), timeoutMs: 60_000 });
  t.teardown(() => client.close());
  for (let first = 0; first <= 100_000; first += 10_000)
    await client.putAll(Array.from({ length: 10_000 }, (_, at) => [`many/${first + at}`, ""] as const));
  const confirmAfter = async (key: string) => {
    const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(), KVD_TIMEOUT: "60s" });
    terminal.typed = "y";
    terminal.ask = () => client.put(key, "later").then(() => "y");
    const { status } = await runOn(terminal, KVCLI, ["del", "--prefix", "many/"]);
    return [status, (await client.get("many/0")).record !== undefined];
  };
  t.strictSame(await confirmAfter("many/new"), [1, true]);
  t.strictSame(await confirmAfter("many/1"), [0, false]);
});
