import { spawnSync } from "node:child_process";
import t from "tap";
import { keysOf } from "../../../../src/cli/shared/terminal/terminal.ts";
import { moduleAt } from "../../../framework/repository.ts";

t.test("a burst of input is split into keys", async (t) => {
  t.same(keysOf("q"), ["q"]);
  t.same(keysOf("s\x1b[C\x1b[D\x1bOC+ \x03\x1a"), [
    "s",
    "right",
    "left",
    "right",
    "+",
    " ",
    "ctrl-c",
    "ctrl-z",
  ]);
  t.same(keysOf("\x1b[1;5Cq"), ["\x1b[1;5C", "q"], "an unknown key does not swallow the next one");
  t.same(keysOf("\x1b"), ["\x1b"]);
  t.same(keysOf("ü\n"), ["ü", "\n"]);
  t.same(keysOf(""), []);
});

t.test("a short write fails, but a reader that stops early and discarded output do not", async (t) => {
  const module = moduleAt(import.meta, "../../../../src/cli/shared/terminal/terminal.ts");
  const code = `import("${module}").then((m) => m.processTerminal("kvcli").out("x".repeat(300000)))`;
  const cwd = t.testdir();
  const shell = (line: string) =>
    spawnSync("bash", ["-o", "pipefail", "-c", line, process.execPath, code], { cwd, encoding: "utf8" });
  t.match(shell('ulimit -f 100; "$0" -e "$1" >out'), { status: 9, stderr: /standard output: EFBIG/ });
  t.match(shell('"$0" -e "$1" >out && wc -c <out'), { status: 0, stdout: "300000" });
  t.equal(shell('"$0" -e "$1" | head -c 1').status, 0);
  t.equal(shell('"$0" -e "$1" 1<>/dev/null').status, 0);
});
