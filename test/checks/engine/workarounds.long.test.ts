import { spawn } from "node:child_process";
import t from "tap";
import { endOf } from "../../framework/processes/programs.ts";
import { PUBLISHED_ENGINE } from "./stress.ts";

// A process has only one engine, so these tests run in another one.
t.test("the workarounds protect the published binary", { timeout: 300_000 }, async (t) => {
  const env = { ...process.env, LMDB_PREBUILD: PUBLISHED_ENGINE };
  const child = spawn(process.execPath, ["build/test/checks/engine/workarounds-child.js"], {
    env,
    stdio: ["ignore", "pipe", "pipe"],
  });
  t.match(await endOf(child), { status: 0, stdout: /^ok 5 /m });
});
