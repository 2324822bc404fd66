import t from "tap";
import { DEFECTS, PATCHED_ENGINE, PUBLISHED_ENGINE, reproduce, stress } from "./stress.ts";

for (const defect of DEFECTS)
  t.test(
    `the published binary has the defect ${defect}, and the patched engine has not`,
    { timeout: 300_000 },
    async (t) => {
      t.match(await reproduce(defect, PUBLISHED_ENGINE), /MDB_|Assertion|signal/);
      t.equal(await reproduce(defect, PATCHED_ENGINE), undefined);
    },
  );

for (const [load, seeds] of [
  ["dense", 8],
  ["rough", 3],
  ["purge", 1],
] as const)
  t.test(`no row and no page is lost under the load ${load}`, { timeout: 300_000 }, async (t) => {
    t.strictSame(await stress(load, 1, seeds), []);
  });
