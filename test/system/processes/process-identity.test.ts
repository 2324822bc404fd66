import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import t from "tap";
import { identify, signalProcess, stateOf } from "../../../src/system/processes/process-identity.ts";

t.test("a later process with the same pid is recognised, and never signalled", async (t) => {
  const child = spawn("sleep", ["60"]);
  t.teardown(() => child.kill("SIGKILL"));
  await once(child, "spawn");
  const identity = identify(child.pid ?? 0);
  t.ok(identity);
  if (identity === undefined) return;
  const stranger = { pid: identity.pid, startTicks: identity.startTicks - 1 };
  t.equal(stateOf(stranger), "stopped");
  t.equal(signalProcess(stranger, "SIGKILL"), false);
  t.equal(stateOf(identity), "running");
  t.equal(signalProcess(identity, "SIGSTOP"), true);
  while (stateOf(identity) === "running") await new Promise((resolve) => setTimeout(resolve, 5));
  t.equal(stateOf(identity), "paused");
  t.equal(signalProcess(identity, "SIGKILL"), true);
  await once(child, "exit");
  t.equal(stateOf(identity), "stopped");
  t.equal(signalProcess(identity, "SIGKILL"), false);
});

t.test("a killed process counts as stopped only when its last thread has ended", async (t) => {
  // One thread frees the memory, which takes a while; the others end before it.
  const program = "const held = Buffer.alloc(1e8, 1); console.log(); setInterval(() => held, 1000)";
  for (let round = 0; round < 8; round++) {
    const child = spawn(process.execPath, ["-e", program]);
    await once(child.stdout, "data");
    const identity = identify(child.pid ?? 0);
    signalProcess(identity, "SIGKILL");
    while (stateOf(identity) !== "stopped");
    t.same(readdirSync(`/proc/${child.pid}/task`), [`${child.pid}`]);
  }
});
