import { setTimeout } from "node:timers/promises";
import t from "tap";
import { KVADM } from "../../../../src/cli/kvadm.ts";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import type { Program } from "../../../../src/cli/shared/program/program.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";
import { runOn, runWith } from "../../../framework/processes/run-at.ts";
import { tempDirectory } from "../../../framework/scope.ts";

const cluster = await sharedCluster(1);

/** Imports a key from an input that begins only after the timeout of two seconds. */
async function slowImport(key: string, flags: readonly string[]) {
  const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(), KVD_TIMEOUT: "2s" });
  terminal.input = async function* () {
    await setTimeout(3000);
    yield Buffer.from(`${JSON.stringify({ key, value: "1" })}\n`);
  };
  const ended = await runOn(terminal, KVCLI, ["import", ...flags]);
  return { ...ended, isStored: (await cluster.kvcli("get", key)).status === 0 };
}

t.test("--timeout ends a long command, and KVD_TIMEOUT limits only its requests", async (t) => {
  const [limited, unlimited] = await Promise.all([slowImport("a", ["--timeout", "2s"]), slowImport("b", [])]);
  t.match(limited, { status: 3, stderr: /not finished after 2s; repeat it/, isStored: false });
  t.match(unlimited, { status: 0, isStored: true });
});

t.test("KVD_TIMEOUT ends no wait and no stream", async (t) => {
  const environment = { KVD_ENDPOINTS: cluster.endpoints().join(), KVD_TIMEOUT: "1s" };
  const waiting = ["watch late --once", "wait late"].map((line) =>
    runWith(KVCLI, line.split(" "), environment),
  );
  await setTimeout(2000);
  await cluster.kvcli("put", "late", "1");
  for (const ended of await Promise.all(waiting)) t.match(ended, { status: 0, stdout: /late/ });
});

t.test("--timeout ends every command that could run on, also in a script", async (t) => {
  const run = (program: Program, line: string, stdin = "") => {
    const terminal = Object.assign(new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join() }), {
      stdin,
    });
    return runOn(terminal, program, `${line} --timeout 1s`.trim().split(" "));
  };
  const [script, top, status, ...unfinished] = await Promise.all([
    run(KVCLI, "", "wait never\n"),
    run(KVADM, "top --period 1m"),
    run(KVADM, "status --watch"),
    run(KVADM, "top --period 1m --count 2"),
    run(KVCLI, "latency --count 100000"),
    run(KVADM, `backup run --follow --to ${tempDirectory(t)}`),
  ]);
  t.match(script, { status: 1, stderr: /timed out waiting/ });
  for (const view of [top, status]) t.match(view, { status: 0 });
  for (const { status, stderr } of unfinished) t.ok(status === 3 || status === 4, stderr);
  t.notMatch(unfinished.at(-1)?.stderr, /the client is closed/, "a backup can still save its last changes");
});
