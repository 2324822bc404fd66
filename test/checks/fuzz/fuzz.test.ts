import t from "tap";
import { fuzz } from "./fuzz.ts";
import { openTargets } from "./targets.ts";

t.test("nothing that reads bytes from outside throws over damaged ones, and each takes some", async (t) => {
  const targets = await openTargets();
  const { taken, failure } = fuzz(targets, 1, 10_000 * targets.length);
  t.equal(failure, undefined, failure ?? "nothing thrown");
  for (const [name, [took, given]] of taken) {
    const isDatagrams = name.startsWith("datagrams");
    t.ok(given === 10_000 && (isDatagrams ? took === 0 : took > 100), `${name}: ${took} of ${given}`);
  }
});

t.test("an exception is reported with the means to reproduce it", async (t) => {
  const run = (): boolean => {
    throw new Error("planted");
  };
  const { failure } = fuzz([{ name: "broken", samples: [Uint8Array.of(1)], run }], 7, 10);
  t.match(failure, /^broken, seed 7, input 0: .*\nError: planted/);
});
