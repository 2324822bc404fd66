import t from "tap";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { KeptSnapshots } from "../../../../src/tools/backup/snapshot/kept-snapshots.ts";
import { manifestAt } from "../../../framework/fixtures/fake-snapshots.ts";

t.test("a save that makes no progress for five minutes stops keeping its snapshots", async (t) => {
  let pass = (_ms: number): void => undefined;
  const kept = new KeptSnapshots({
    every: (periodMs, action) => {
      pass = (ms) => {
        for (let passedMs = periodMs; passedMs <= ms; passedMs += periodMs) action();
      };
      return { cancel: () => undefined };
    },
  });
  let renewals = 0;
  await kept.add(ROOT_GROUP, {
    manifest: manifestAt(1),
    servedBy: "n1",
    chunks: async function* () {},
    keep: async () => void renewals++,
    release: async () => undefined,
  });
  pass(300_000);
  t.equal(renewals, 31);
  pass(300_000);
  t.equal(renewals, 31);
});
