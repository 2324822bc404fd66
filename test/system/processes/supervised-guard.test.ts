import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import t, { type Test } from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { bootMs } from "../../../src/system/io/system-clock.ts";
import { SupervisedGuard } from "../../../src/system/processes/supervised-guard.ts";

const HOUR_MS = 3_600_000;

function children(): readonly number[] {
  return readFileSync(`/proc/self/task/${process.pid}/children`, "latin1")
    .split(" ")
    .filter(Boolean)
    .map(Number);
}

/** A guarded command without the mark, so that only the guard's orders identify it. */
async function guarded(t: Test, onReplaced: (signalGuard: (name: NodeJS.Signals) => void) => void) {
  const others = [...children()];
  const signalGuard = (name: NodeJS.Signals): void => {
    const pid = children().find((child) => !others.includes(child));
    process.kill(present(pid, "the guard runs"), name);
  };
  const guard = new SupervisedGuard(() => onReplaced(signalGuard));
  await guard.ready;
  const command = spawn("sleep", ["20"]);
  const pid = present(command.pid, "the command runs");
  others.push(pid);
  t.teardown(() => {
    command.kill("SIGKILL");
    guard.dismiss();
  });
  guard.tell({ kind: "held", untilMs: bootMs() + HOUR_MS, marginMs: 1_000 });
  guard.tell({ kind: "started", pid });
  return { guard, signalGuard, exit: once(command, "exit") };
}

t.test("a killed guard is replaced, and the new one ends the command when the lock is lost", async (t) => {
  const { guard, signalGuard, exit } = await guarded(t, () => guard.tell({ kind: "lost" }));
  signalGuard("SIGKILL");
  t.same(await exit, [null, "SIGTERM"]);
  t.match(await guard.report, { isOverdue: false });
});

t.test("a stopped guard still ends the command", async (t) => {
  const { guard, signalGuard, exit } = await guarded(t, () => t.fail("replaced"));
  signalGuard("SIGSTOP");
  guard.tell({ kind: "lost" });
  t.same(await exit, [null, "SIGTERM"]);
});

t.test("if the new guard does not start, the command is killed", async (t) => {
  const { guard, signalGuard, exit } = await guarded(t, (signalNext) => signalNext("SIGKILL"));
  signalGuard("SIGKILL");
  await t.rejects(guard.report, /guard process exited unexpectedly: SIGKILL/);
  t.same(await exit, [null, "SIGKILL"]);
});
