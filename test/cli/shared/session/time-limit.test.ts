import { setTimeout } from "node:timers/promises";
import t from "tap";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";
import { runOn } from "../../../framework/processes/run-at.ts";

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
