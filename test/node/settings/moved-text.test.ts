import t from "tap";
import { formatMoved, parseMoved } from "../../../src/node/settings/moved-text.ts";

const MOVED = [
  { name: "n1", from: { host: "10.0.0.1", port: 7400 }, to: { host: "db1.example", port: 7401 } },
  { name: "n2", from: { host: "db2", port: 7400 }, to: { host: "fd00::2", port: 7400 } },
];

t.test("members that moved come back as they were written", async (t) => {
  t.same(parseMoved(formatMoved(MOVED)), MOVED);
  t.same(parseMoved(undefined), []);
});

t.test("a damaged list is refused with the place", async (t) => {
  const text = formatMoved(MOVED).replace("db1.example:7401", "db1.example:99999");
  t.throws(() => parseMoved(text), /moved\.0\.to: 'db1\.example:99999' is not HOST:PORT/);
});
