import { createInterface } from "node:readline";
import { PassThrough } from "node:stream";
import t from "tap";
import { HistorySearch } from "../../../../src/cli/kvcli/prompt/history-search.ts";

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
