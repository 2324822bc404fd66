import { spawnSync } from "node:child_process";
import t from "tap";
import { moduleAt } from "../../framework/repository.ts";

const MODULE = moduleAt(import.meta, "../../../src/system/io/spent-buffers.ts");

/** Runs in a new process, because V8's flags are global. The buffers are kept, so that V8's own collections do not matter. */
function transfer(mebibytes: number) {
  const script = `import { cachedDataVersionTag } from "node:v8";
    import { collectSpentBuffers } from "${MODULE}";
    const [tag, kept] = [cachedDataVersionTag(), []];
    while (kept.push(new Uint8Array(2 ** 20)) < ${mebibytes}) collectSpentBuffers();
    process.exitCode = Number(tag !== cachedDataVersionTag());`;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ["--trace-gc", "--input-type=module", "-e", script],
    { encoding: "utf8", env: {} },
  );
  // V8 labels a requested collection "testing".
  const requested = stdout.split("\n").filter((line) => line.includes(" testing;"));
  return {
    hasSetFlags: status === 1,
    collections: requested.map((line) => /ms: ([\w-]+)/.exec(line)?.[1]),
    stderr,
  };
}

t.test("a small transfer leaves V8 alone", async (t) => {
  t.strictSame(transfer(10), { hasSetFlags: false, collections: [], stderr: "" });
});

t.test("a large transfer requests a young collection, with flags that this Node knows", async (t) => {
  t.strictSame(transfer(20), { hasSetFlags: true, collections: ["Scavenge"], stderr: "" });
});
