import { readFileSync } from "node:fs";
import t from "tap";
import { nameLines, outputLines, responseLines } from "./script-surface.ts";

/** Recorded with 0.13.0. A line is removed only together with an upgrade step in the changelog. */
const RELEASED = readFileSync("test/compat/script-surface-0.13.0.txt", "utf8").trimEnd().split("\n");

t.test("released names, exit codes, columns, JSON fields and HTTP responses still exist", async (t) => {
  const current = new Set([...nameLines(), ...(await outputLines(t)), ...(await responseLines(t))]);
  t.ok(RELEASED.length > 500);
  t.strictSame(
    RELEASED.filter((line) => !current.has(line)),
    [],
  );
});
