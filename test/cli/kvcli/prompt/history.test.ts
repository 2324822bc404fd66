import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { PassThrough } from "node:stream";
import t from "tap";
import {
  HISTORY_LINES_MAX,
  HistoryFile,
  HistorySearch,
  historyPath,
} from "../../../../src/cli/kvcli/prompt/history.ts";

const dir = mkdtempSync(join(tmpdir(), "kvd-history-test-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));

t.test("the history is kept for the next prompt, newest first, in a private file", async (t) => {
  const path = join(dir, "history");
  const history = new HistoryFile(path);
  t.same(history.load(), []);
  for (const line of ["put a 1", "", "  ", " put secret 1", "get a"]) history.add(line);
  t.same(new HistoryFile(path).load(), ["get a", "put a 1"]);
  t.equal(statSync(path).mode & 0o777, 0o600);
  chmodSync(path, 0o644);
  history.add("get b");
  t.equal(statSync(path).mode & 0o777, 0o600);
});

t.test("a long history is cut down to its newest lines", async (t) => {
  const path = join(dir, "long");
  const all = Array.from({ length: 2 * HISTORY_LINES_MAX + 1 }, (_, at) => `get ${at}`);
  writeFileSync(path, `${all.join("\n")}\n`);
  const lines = new HistoryFile(path).load();
  t.equal(lines.length, HISTORY_LINES_MAX);
  t.equal(lines[0], `get ${2 * HISTORY_LINES_MAX}`);
  t.equal(readFileSync(path, "utf8").split("\n").length, HISTORY_LINES_MAX + 1);
});

t.test("a file that cannot be used costs no more than the memory", async (t) => {
  for (const path of [undefined, join(dir, "none", "history"), dir]) {
    const history = new HistoryFile(path);
    history.add("get a");
    t.same(history.load(), []);
  }
  t.equal(historyPath({ KVCLI_HISTFILE: "" }), undefined);
  t.equal(historyPath({ KVCLI_HISTFILE: "/x" }), "/x");
  t.match(historyPath({}), /\.kvcli_history$/);
});

/** A line editor with a search; `keys` are names such as `ctrl-r`, or characters. */
function searched(history: readonly string[], line = "") {
  const lines = createInterface({
    input: new PassThrough(),
    output: new PassThrough(),
    terminal: true,
    history: [...history],
  });
  t.teardown(() => lines.close());
  lines.write(line);
  const search = new HistorySearch({ lines, promptText: () => "> " });
  search.begin();
  const press = (...keys: readonly string[]) =>
    keys.map((key) => {
      const name = key.replace(/^ctrl-/, "");
      return search.takes(name.length === 1 ? name : undefined, { name, ctrl: name !== key });
    });
  return { press, shown: () => `${lines.getPrompt()}${lines.line}` };
}

const HISTORY = ["put team/bob 2", "put team/ada 1", "get team/ada", "ls"];

t.test("a search starts at the newest line, and continues backwards on demand", async (t) => {
  const { press, shown } = searched(HISTORY);
  t.equal(shown(), "(reverse-i-search)`': ");
  press("a", "d", "a");
  t.equal(shown(), "(reverse-i-search)`ada': put team/ada 1");
  press("ctrl-r");
  t.equal(shown(), "(reverse-i-search)`ada': get team/ada");
  press("ctrl-r");
  t.equal(shown(), "(failed reverse-i-search)`ada': get team/ada");
  press("ctrl-s");
  t.equal(shown(), "(reverse-i-search)`ada': put team/ada 1");
});

t.test("any other key acts on the line that was found, and Ctrl-G brings the old one back", async (t) => {
  const { press, shown } = searched(HISTORY, "team");
  t.equal(shown(), "(reverse-i-search)`team': put team/bob 2");
  t.same(press("return"), [false], "which the line editor is to see");
  t.equal(shown(), "> put team/bob 2");
  t.same(press("x"), [false], "the search is over");
  const other = searched(HISTORY, "get");
  t.same(other.press("x", "ctrl-g"), [true, true]);
  t.equal(other.shown(), "> get");
});

t.test("deleting a character restarts the search", async (t) => {
  const { press, shown } = searched(HISTORY, "l");
  press("backspace");
  t.equal(shown(), "(reverse-i-search)`': ls");
  press("b", "o");
  t.equal(shown(), "(reverse-i-search)`bo': put team/bob 2");
});
