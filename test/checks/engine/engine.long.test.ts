import t from "tap";
import { DEFECTS, PATCHED, PATCHED_ENGINE, PUBLISHED_ENGINE, reproduce, stress } from "./stress.ts";

for (const defect of DEFECTS)
  t.test(
    `the published binary has the defect ${defect}, and the mended engine has not`,
    PATCHED,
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
  t.test(`no row and no page is lost under the load ${load}`, PATCHED, async (t) => {
    t.strictSame(await stress(load, 1, seeds), []);
  });
