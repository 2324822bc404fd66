import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { withDirectory } from "../../../framework/clusters/with-cluster.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";
import { runAt, runOn } from "../../../framework/processes/run-at.ts";

const cluster = await sharedCluster(1);

t.test("a file's name selects the properties format, unless --format names another", (t) =>
  withDirectory(async (directory) => {
    const preview = async (name: string, ...flags: string[]) => {
      const file = join(directory, name);
      writeFileSync(file, 'quoted="text"\n');
      return (await runAt(cluster, KVCLI, ["import", "--dry-run", "-f", file, ...flags])).stdout;
    };
    t.match(await preview("app.properties"), "read as properties");
    t.match(await preview("app.properties", "--format", "env"), "read as env");
    t.match(await preview("app.env"), "read as env");
  }),
);

t.test("a reduced etcd dump is refused before any write, and the advice works", (t) =>
  withDirectory(async (directory) => {
    const file = join(directory, "dump");
    const line = (index: number) => JSON.stringify({ key: btoa(`app/${index}`), value: btoa("one") });
    writeFileSync(file, Array.from({ length: 30 }, (_, index) => line(index)).join("\n"));
    const { kvcli } = cluster;
    for (const command of ["import", "mput"])
      t.match(await kvcli(command, "-f", file), { status: 2, stderr: /--format consul or etcd/ });
    t.equal((await kvcli("count")).stdout, "0\n");
    for (const command of ["import", "mput"])
      t.match(await kvcli(command, "-f", file, "--format", "etcd"), { status: 0, stderr: /^$/ });
    t.match((await kvcli("get", "app/29")).stdout, /^one\n?$/);
  }),
);

t.test("mput names a repeated key, and takes the delimiter from .tsv", (t) =>
  withDirectory(async (directory) => {
    for (const [name, text, status, stderr] of [
      ["a.csv", "m,1\nm,2\n", 2, /line 2: m is also in line 1/],
      ["a.tsv", "m\t1,5\n", 0, /^$/],
    ] as const) {
      writeFileSync(join(directory, name), text);
      t.match(await cluster.kvcli("mput", "-f", join(directory, name), "--no-header"), { status, stderr });
    }
    t.match(await cluster.kvcli("get", "m"), { stdout: "1,5" });
  }),
);

async function fromStdin(text: string, ...flags: string[]) {
  const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join() });
  terminal.stdin = text;
  return runOn(terminal, KVCLI, ["import", ...flags]);
}

t.test("a bad last line on standard input writes nothing", async (t) => {
  await cluster.kvcli("put", "taken", "old");
  const lines = Array.from({ length: 300 }, (_, index) => `{"key":"late/${index}","value":"1"}\n`).join("");
  for (const [last, status, stderr] of [
    ['{"key":"late/x"', 2, /line 301 is not JSON/],
    ['{"key":"late/x","value":"1","lease":7}', 2, /line 301: late\/x belongs to a lease.*--skip-leased/],
    ['{"key":"taken","value":"new"}', 1, /line 301: taken already exists/],
  ] as const) {
    t.match(await fromStdin(lines + last), { status, stderr });
    t.equal((await cluster.kvcli("count", "late/")).stdout, "0\n");
  }
  t.match(await fromStdin(lines), { status: 0, stdout: "300 keys put, 0 unchanged\n" });
  t.match(await fromStdin(lines, "--overwrite"), { status: 0, stdout: "0 keys put, 300 unchanged\n" });
});

t.test("the options that an error names settle it", async (t) => {
  for (const [text, format, option] of [
    ["port,8080\n", "csv", "--no-header"],
    ["URL=$HOST\n", "env", "--literal"],
    ['[{"Key":"held","Value":"MQ==","Session":"4c-a1"}]', "consul", "--skip-leased"],
  ] as const) {
    t.match(await fromStdin(text, "--format", format), { status: 2, stderr: option });
    t.match(await fromStdin(text, "--format", format, option), { status: 0, stderr: /^$/ });
  }
  t.match(await cluster.kvcli("get", "URL"), { stdout: "$HOST" });
  t.match(await cluster.kvcli("get", "held"), { status: 1 });
});

const linesOf = (prefix: string, length: number, more = {}) =>
  Array.from(
    { length },
    (_, at) => `${JSON.stringify({ key: `${prefix}${1000 + at}`, value: "v", ...more })}\n`,
  );

t.test("new keys are written in batches, with their TTLs", async (t) => {
  const lines = linesOf("batch/", 300, { ttl_ms: 3_600_000 }).join("");
  t.match(await fromStdin(lines), { status: 0, stdout: /^300 keys put, 0 unchanged/ });
  const { stdout } = await cluster.kvcli("range", "--prefix", "batch/", "-o", "jsonl");
  t.equal(new Set(stdout.match(/"create_revision":\d+/g)).size, 2 + (300 - 2 * 128));
  t.equal(stdout.match(/"ttl_ms":\d+/g)?.length, 300);
  t.match(await fromStdin(lines), { status: 0, stdout: /^0 keys put, 300 unchanged/ });
});

t.test("a conflict within a batch is treated like any other", async (t) => {
  const lines = linesOf("clash/", 256);
  const other = '{"key":"clash/1005","value":"other"}\n';
  t.match(await fromStdin(lines.with(100, other).join("")), {
    status: 1,
    stderr: /line 101: .* is repeated/,
  });
  await cluster.kvcli("put", "clash/1255", "old");
  t.match(await fromStdin(lines.join("")), { status: 1, stderr: /line 256: .* already exists/ });
  t.equal((await cluster.kvcli("count", "clash/")).stdout, "1\n");
  t.match(await fromStdin(lines.with(100, other).join(""), "--if-absent"), {
    stdout: /^254 keys put, 2 unchanged/,
  });
  t.match(await cluster.kvcli("get", "clash/1005"), { stdout: /^v\n?$/ });
  t.match(await cluster.kvcli("get", "clash/1255"), { stdout: /^old\n?$/ });
});
