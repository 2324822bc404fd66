import t from "tap";
import { shortened } from "../../../src/system/text/shortened.ts";
import { columnsOf, formatTable, withShortCells } from "../../../src/system/text/table.ts";
import { FakeTerminal } from "../../framework/processes/fake-terminal.ts";

const HEADER = ["NODE", "ADDRESS", "ROLE", "ALARMS"];
const ROWS = [
  ["n1", "127.0.0.1:7400", "leader", "-"],
  ["n2", "127.0.0.1:7401", "follower", "the clock jumped"],
];

t.test("a table is as wide as it needs to be where programs read it", async (t) => {
  t.equal(columnsOf(new FakeTerminal()), Number.POSITIVE_INFINITY);
  t.equal(
    formatTable(HEADER, ROWS),
    "NODE  ADDRESS         ROLE      ALARMS\n" +
      "n1    127.0.0.1:7400  leader    -\n" +
      "n2    127.0.0.1:7401  follower  the clock jumped\n",
  );
});

t.test("on a terminal the columns that do not fit follow below, beside the first one", async (t) => {
  t.equal(columnsOf(new FakeTerminal({}, { isLive: true })), 80);
  const folded =
    "NODE  ADDRESS         ROLE\nn1    127.0.0.1:7400  leader\nn2    127.0.0.1:7401  follower\n" +
    "\nNODE  ALARMS\nn1    -\nn2    the clock jumped\n";
  t.equal(formatTable(HEADER, ROWS, 35), folded);
  t.equal(formatTable(HEADER, ROWS, 48), formatTable(HEADER, ROWS), "and not one too early");
  t.equal(formatTable(["ONE"], [["x".repeat(50)]], 10), `ONE\n${"x".repeat(50)}\n`);
});

t.test("a long value is cut where the line would be too long for the terminal", async (t) => {
  const header = ["KEY", "VALUE", "REV"];
  const rows = [["a", "x".repeat(1000), "7"]];
  const lines = formatTable(header, withShortCells(header, rows, { column: 1, columns: 80 }), 80).split("\n");
  t.match(lines[1], /^a {4}x{67}\.\.\. {2}7$/);
  t.equal(lines[1]?.length, 80 - 2);
  t.same(withShortCells(header, rows, { column: 1, columns: Number.POSITIVE_INFINITY }), rows);
  t.equal(shortened("ab😀cdef", 6), "ab...", "and no character is cut in two");
});
