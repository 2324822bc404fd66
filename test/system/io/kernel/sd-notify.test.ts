import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { openSdNotify } from "../../../../src/system/io/kernel/sd-notify.ts";
import { listenAsManager, NEEDS_LINUX } from "../../../framework/processes/service-manager.ts";

const dir = mkdtempSync(join(tmpdir(), "kvd-notify-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));

t.test("nothing is sent without a service manager", async (t) => {
  t.equal(openSdNotify({}, 1), undefined);
  t.equal(openSdNotify({ NOTIFY_SOCKET: "" }, 1), undefined);
});

t.test(
  "assignments reach the manager whole and in order, by path or by abstract name",
  NEEDS_LINUX,
  async (t) => {
    for (const path of [join(dir, "a b"), `@${dir}`]) {
      const heard = listenAsManager(t, path);
      const manager = openSdNotify({ NOTIFY_SOCKET: path }, 1);
      for (const line of ["READY=1", "STATUS=nœud\nfollows n2 ", "WATCHDOG=1"]) manager?.notify(line);
      t.same(heard(), ["READY=1", "STATUS=nœud follows n2 ", "WATCHDOG=1"]);
    }
  },
);

t.test("what the manager did not take goes with the next assignment", NEEDS_LINUX, async (t) => {
  const path = join(dir, "late");
  const manager = openSdNotify({ NOTIFY_SOCKET: path }, 1);
  for (const line of ["STATUS=old", "READY=1", "STATUS=new"]) manager?.notify(line);
  const heard = listenAsManager(t, path);
  manager?.notify("WATCHDOG=1");
  manager?.notify("WATCHDOG=1");
  t.same(heard(), ["STATUS=new\nREADY=1\nWATCHDOG=1", "WATCHDOG=1"]);
});

t.test("only the watched process pings the watchdog", async (t) => {
  const watched = (more: Record<string, string>): number | undefined =>
    openSdNotify({ NOTIFY_SOCKET: "/run/n", ...more }, 42)?.watchdogMs;
  t.equal(watched({ WATCHDOG_USEC: "30000000", WATCHDOG_PID: "42" }), 30_000);
  t.equal(watched({ WATCHDOG_USEC: "30000000" }), 30_000);
  t.equal(watched({ WATCHDOG_USEC: "30000000", WATCHDOG_PID: "43" }), undefined);
  for (const micros of ["", "0", "-1", "soon"]) t.equal(watched({ WATCHDOG_USEC: micros }), undefined);
  t.equal(watched({}), undefined);
});
