import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { CLUSTER_0_13, CLUSTER_0_14 } from "../../../src/core/base/cluster-version.ts";
import { decodeShape, listOf, struct, TEXT, WHOLE } from "../../../src/core/base/shape.ts";
import { backupsRow, SideLog } from "../../../src/core/kv/side-log.ts";
import {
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
  t.match(watchedByName(["vm:/b", "remote:s3:b@vm:/b"], 5), [
    { untilMs: 5 },
    { untilMs: 0, problem: "never-uploaded" },
  ]);
});

t.test("a remote's problem is stored in a field, or for 0.13.0 in the place of its time", async (t) => {
  const watched: WatchedBackup[] = [
    { name: "vm:/b", principal: "a", untilMs: 1_700_000_000_000 },
    { name: "remote:s3:b@vm:/b", principal: "a", untilMs: 0, problem: "unreadable" },
  ];
  const [old, current] = ([CLUSTER_0_13, CLUSTER_0_14] as const).map((version) =>
    present(backupsRow(version, watched, 9).body, "written"),
  );
  for (const body of [old, current])
    t.strictSame(new SideLog([{ id: 0, body: present(body, "both") }], 0).watched, watched);
  const released = listOf(struct({ name: TEXT, principal: TEXT, untilMs: WHOLE }));
  t.match(decodeShape(released, present(old, "written").subarray(8)), [
    { untilMs: 1_700_000_000_000 },
    { untilMs: 3 },
  ]);
});
