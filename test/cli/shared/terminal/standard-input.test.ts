import { spawnSync } from "node:child_process";
import { join } from "node:path";
import t from "tap";
import { REPOSITORY } from "../../../framework/repository.ts";

const KVCLI = join(REPOSITORY, "bin/kvcli");
/** An endpoint without a node: a command that contacts it exits with status 3. */
const NOBODY = ["-E", "127.0.0.1:9", "--timeout", "100ms"];

/** Runs kvcli as a shell does, with standard input redirected as `input` says. */
function runWith(input: string, argv: readonly string[]) {
  const line = `exec "$0" "$@" ${input}`;
  const args = ["-c", line, process.execPath, KVCLI, ...argv, ...NOBODY];
  const { status, stderr } = spawnSync("sh", args, { encoding: "utf8" });
  return { status, stderr };
}

for (const argv of [["put", "k", "-"], ["txn", "-f", "-"], ["import"], []] as const) {
  const [verb = "a script"] = argv;
  t.test(`${verb} takes no standard input that is closed for an empty one`, async (t) => {
    t.match(runWith("<&-", argv), {
      status: 9,
      stderr: /^kvcli: cannot read standard input: it is closed; /,
    });
  });
}

t.test("an input that cannot be read is not an empty one, either", async (t) => {
  t.match(runWith("< /", ["put", "k", "-"]), { status: 9, stderr: /standard input: EISDIR/ });
  t.match(runWith("0> /dev/full", ["put", "k", "-"]), { status: 9, stderr: /standard input: EBADF/ });
});

t.test("an input that stands for two values is refused: the second one would be empty", async (t) => {
  for (const argv of [
    ["cas", "k", "--from", "-", "--to", "-"],
    ["mput", "a=-", "b=-"],
    ["put", "k", "-", "--if-value", "-"],
  ])
    t.match(runWith("<<END\n1\nEND\n", argv), { status: 2, stderr: /standard input can be read only once/ });
});

t.test("an empty input is a value only with --allow-empty", async (t) => {
  for (const argv of [
    ["put", "k", "-"],
    ["put", "k", "@/dev/stdin"],
    ["mput", "k=-"],
    ["txn", "then put k -"],
  ]) {
    t.match(runWith("< /dev/null", argv), { status: 2, stderr: /is empty: .*--allow-empty/ });
    t.match(runWith("< /dev/null", [...argv, "--allow-empty"]), { status: 3 });
  }
});
