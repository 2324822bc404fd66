import { execFile } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import t from "tap";
import { ETCD_PACKAGES, hasEtcdPackages } from "../framework/etcd/go-client.ts";

const PROGRAM = join(import.meta.dirname, "../../bench/cluster/main.js");

t.test("the bench loads a real node, prints one JSON line per cell and removes its files", async (t) => {
  const directory = t.testdir();
  const args =
    "--json --encrypted --nodes 1 --ops mix --reads 50 --keys 100 --outstanding 4 --seconds 0.2 --rounds 1";
  const env = { PATH: process.env["PATH"], TMPDIR: directory };
  const { stdout } = await promisify(execFile)(process.execPath, [PROGRAM, ...args.split(" ")], { env });
  t.match(JSON.parse(stdout), {
    op: "mix",
    outstanding: 4,
    errors: 0,
    opsPerSecond: Number,
    floorFdatasyncUs: Number,
  });
  t.strictSame(
    readdirSync(directory).filter((name) => name.startsWith("kvd-bench-")),
    [],
  );
});

t.test("the backup tools hash their data only as often as the formats require", async (t) => {
  const program = join(import.meta.dirname, "../../bench/commands/restore.js");
  const { stdout } = await promisify(execFile)(process.execPath, [program, "--json", "--keys", "2000"]);
  const rows = stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  t.strictSame(Object.fromEntries(rows.map(({ command, hashPasses }) => [command, Math.round(hashPasses)])), {
    "snapshot save": 1,
    "backup run": 2,
    "backup restore": 3,
    "backup verify": 2,
  });
});

const NO_ETCD = !hasEtcdPackages() && `needs ${ETCD_PACKAGES}`;

t.test(
  "an operation is measured through each interface, at two sizes",
  { skip: NO_ETCD, timeout: 300_000 },
  async (t) => {
    const program = join(import.meta.dirname, "../../bench/commands/operations.js");
    const args = [program, "--json", "--scale", "0.01", "--only", "transaction"];
    const { stdout } = await promisify(execFile)(process.execPath, args);
    const rows = stdout
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
    t.strictSame(rows.map((row) => row.interface).sort(), ["HTTP", "etcd API", "kvcli", "library"]);
    for (const { sizes, usualRatio, tenfoldRatio, cpuGrowth } of rows)
      t.strictSame(
        [sizes, usualRatio > 0, tenfoldRatio > 0, cpuGrowth > 0],
        ["1 and 10 puts", true, true, true],
      );
  },
);
