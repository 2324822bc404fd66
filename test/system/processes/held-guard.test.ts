import { fork, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import t, { type Test } from "tap";
import { bootMs } from "../../../src/system/io/system-clock.ts";
import { pause } from "../../../src/system/io/system-timers.ts";
import { MARKS_VARIABLE } from "../../../src/system/processes/held-processes.ts";

const HOUR_MS = 3_600_000;

async function startGuard(t: Test, execArgv: string[] = []) {
  const mark = randomUUID();
  const guard = fork("build/src/system/processes/held-guard.js", [mark], { execArgv });
  t.teardown(() => guard.kill("SIGKILL"));
  await once(guard, "message");
  const run = (script: string) => {
    const child = spawn("sh", ["-c", script], { env: { ...process.env, [MARKS_VARIABLE]: mark } });
    t.teardown(() => child.kill("SIGKILL"));
    guard.send({ kind: "started", pid: child.pid });
    return child;
  };
  return { guard, run };
}

t.test("in the second half of the margin a command is killed, while the lease still lasts", async (t) => {
  const { guard, run } = await startGuard(t);
  const command = run("exec sleep 20");
  guard.send({ kind: "held", untilMs: bootMs() + HOUR_MS, marginMs: 3 * HOUR_MS });
  t.same(await once(command, "exit"), [null, "SIGKILL"]);
});

t.test("in the first half of the margin a command is asked to end", async (t) => {
  const { guard, run } = await startGuard(t);
  const command = run("exec sleep 20");
  guard.send({ kind: "held", untilMs: bootMs() + 2 * HOUR_MS, marginMs: 3 * HOUR_MS });
  t.same(await once(command, "exit"), [null, "SIGTERM"]);
});

t.test("a command that starts after its lease has run out is killed", async (t) => {
  const { guard, run } = await startGuard(t);
  const report = once(guard, "message");
  guard.send({ kind: "held", untilMs: bootMs(), marginMs: 1_000 });
  await pause(300);
  t.same(await once(run("exec sleep 20"), "exit"), [null, "SIGKILL"]);
  t.match((await report)[0], { kind: "ended", isOverdue: true });
});

t.test("a command is ended although the guard's timers fire early", async (t) => {
  const hasty = `import timers from "node:timers"; import { syncBuiltinESMExports } from "node:module";
    const { setTimeout } = timers; timers.setTimeout = (action, ms) => setTimeout(action, ms / 2);
    syncBuiltinESMExports();`;
  const { guard, run } = await startGuard(t, [
    "--import",
    `data:text/javascript,${encodeURIComponent(hasty)}`,
  ]);
  const command = run("exec sleep 20");
  guard.send({ kind: "held", untilMs: bootMs() + HOUR_MS + 300, marginMs: HOUR_MS });
  t.same(await once(command, "exit"), [null, "SIGTERM"]);
});
