import t from "tap";
import { historyLimit, spaceLimit } from "../../../src/tools/monitor/bench-limits.ts";
import { polled } from "../../framework/fixtures/polled.ts";

const MIB = 2 ** 20;

function using(usedMiB: number, usableMiB: number) {
  const metrics = { disk_used_bytes: usedMiB * MIB, disk_usable_bytes: usableMiB * MIB };
  return { measures: { figures: new Map(Object.entries(metrics)) } };
}

t.test("the fullest member limits the sets", async (t) => {
  t.strictSame(spaceLimit(polled([using(0, 1000)]), MIB), { node: "n1", sets: 58 });
  t.strictSame(spaceLimit(polled([using(0, 1000), using(71, 100)]), 0), { node: "n2", sets: 0 });
  t.match(spaceLimit(polled([using(0, 1000), using(0, 1000)]), MIB), { sets: 29 }, "on a shared disk");
});

t.test("a large store that is mostly full still has space for a run", async (t) => {
  t.match(spaceLimit(polled([using(90_000, 100_000)]), MIB), { sets: 790 });
});

t.test("a run takes a tenth of the shortest history", async (t) => {
  const keeping = (count: string) => ({ measures: { settings: new Map([["history.revisions", count]]) } });
  t.equal(historyLimit(polled([keeping("9000"), keeping("5000")])), 500);
});

t.test("a member that reports no limits sets none", async (t) => {
  t.equal(spaceLimit(polled([{}]), MIB), undefined);
  t.equal(historyLimit(polled([{}])), Number.POSITIVE_INFINITY);
});
