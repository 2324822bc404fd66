import t from "tap";
import {
  NEVER_MS,
  standInName,
  type WatchedBackup,
  watchedByName,
  withReport,
} from "../../../src/core/kv/watched-backups.ts";
import { Asker } from "../../framework/fixtures/test-bench.ts";

const namesAfter = (...names: string[]) =>
  names
    .map((name, untilMs) => ({ name, principal: "nightly", untilMs }))
    .reduce<readonly WatchedBackup[]>((watched, report) => withReport(watched, report, () => true), [])
    .map(({ name }) => name);

t.test("a backup that starts sending its name replaces its unnamed entry", async (t) => {
  t.same(namesAfter(standInName("other"), standInName("nightly"), "a", "b", "a"), [
    "unnamed:other",
    "b",
    "a",
  ]);
});

t.test("the list of backup names is bounded, and keeps the first backup that died", async (t) => {
  const names = namesAfter("dead", ...Array.from({ length: 99 }, (_, run) => `pod-${run}`));
  t.same([names.length, names[0], names.at(-1)], [32, "dead", "pod-98"]);
});

t.test("two principals with one name are two backups, unless the first is gone", async (t) => {
  const [first, second] = [
    { name: "vm:/b", principal: "a", untilMs: 1 },
    { name: "vm:/b", principal: "b", untilMs: 2 },
  ];
  t.same(
    withReport([first], second, () => true),
    [first, second],
  );
  t.same(
    withReport([first], second, () => false),
    [second],
  );
});

t.test("only the named backup is retired, and an unknown name is refused", async (t) => {
  const asker = new Asker();
  for (const name of ["a", "b"]) asker.askUpgraded({ kind: "note-backup", name, untilMs: 1 });
  const retire = () => asker.askUpgraded({ kind: "retire-backup", name: "a" });
  t.match([retire(), retire()], [{ kind: "result" }, { failure: { message: /no backup is called 'a'/ } }]);
  t.match(asker.bench.machine.sideLog.watched, [{ name: "b" }]);
});

t.test("a restore does not make a remote count as current", async (t) => {
  t.match(watchedByName(["vm:/b", "remote:s3:b@vm:/b"], 5), [{ untilMs: 5 }, { untilMs: NEVER_MS }]);
});
