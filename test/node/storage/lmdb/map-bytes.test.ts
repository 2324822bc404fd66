import { spawnSync } from "node:child_process";
import { resolve } from "node:path";
import t from "tap";
import { mapBytes } from "../../../../src/node/storage/lmdb/map-bytes.ts";
import { scratch } from "../../../framework/storage/scratch.ts";

t.test("a map fits the address space, or there is a reason", async (t) => {
  t.equal(mapBytes(2 ** 47), 2 ** 40);
  t.equal(mapBytes(2 ** 39), 2 ** 36, "a small processor");
  t.throws(() => mapBytes(2 ** 30), /only 1024 MiB of address space left/);
});

t.test("kvd init makes a node below a limit of address space", async (t) => {
  const made = ["init", "--single", "--listen", "127.0.0.1:7400", "--data-dir", scratch(t)];
  const script = `ulimit -v ${32 * 2 ** 20}; exec "$@"`;
  const words = ["-c", script, "bash", process.execPath, resolve("bin/kvd"), ...made];
  const { status, signal, stderr } = spawnSync("bash", words, { encoding: "utf8" });
  t.strictSame({ status, signal }, { status: 0, signal: null }, stderr);
});
