import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { runProgram } from "../../../../src/cli/shared/program/program.ts";
import { SharedClients } from "../../../../src/cli/shared/session/shared-clients.ts";
import { openClient } from "../../../../src/client/open.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";
import { REPOSITORY } from "../../../framework/repository.ts";

const cluster = await sharedCluster(1);
const environment = { KVD_ENDPOINTS: cluster.endpoints().join(","), KVD_TIMEOUT: "20s" };
const client = await openClient({ endpoints: cluster.addresses(), timeoutMs: 20_000 });
t.teardown(() => client.close());

async function measured(...flags: string[]): Promise<readonly string[]> {
  const terminal = new FakeTerminal(environment);
  await runProgram(KVCLI, ["latency", "--count", "3", "-o", "json", ...flags], terminal);
  return Object.keys(JSON.parse(terminal.stdout).ms);
}

async function keysUnder(prefix: string): Promise<readonly string[]> {
  return (await client.range({ prefix })).items.map(({ key }) => Buffer.from(key).toString());
}

t.test("latency writes only when asked, and leaves the user's keys alone", async (t) => {
  const { revision } = await client.put("timed/kvcli-latency/mine", "kept");
  const writes = async () => (await client.range({ prefix: "timed/" })).revision - revision;
  t.strictSame(await measured(), ["ping", "sequential", "linearizable"]);
  t.equal(await writes(), 0);
  t.strictSame(await measured("--writes", "--prefix", "timed/"), [
    "put",
    "ping",
    "sequential",
    "linearizable",
  ]);
  t.equal(await writes(), 5, "one put that does not count, three that do, and the delete");
  t.strictSame(await keysUnder("timed/"), ["timed/kvcli-latency/mine"]);
});

t.test("latency removes its key after Ctrl-C", async (t) => {
  const words = ["latency", "--writes", "--count", "100000", "--prefix", "stopped/"];
  const child = spawn(process.execPath, [join(REPOSITORY, "bin/kvcli"), ...words], { env: environment });
  t.teardown(() => child.kill("SIGKILL"));
  const ended = once(child, "exit");
  while (child.exitCode === null && (await keysUnder("stopped/")).length === 0) await sleep(5);
  child.kill("SIGINT");
  t.match(await text(child.stderr), /^kvcli: deleting the test key; /);
  t.strictSame(await ended, [130, null]);
  t.strictSame(await keysUnder("stopped/"), []);
});

t.test("Ctrl-C at the prompt ends latency without advice to repeat its put", async (t) => {
  const [clients, interrupt] = [new SharedClients(), new AbortController()];
  const terminal = new FakeTerminal(environment);
  const words = ["latency", "--writes", "--count", "100000", "--prefix", "prompt/"];
  const status = runProgram(KVCLI, words, terminal, { clients, interrupt: interrupt.signal });
  while (terminal.stderr === "" && (await keysUnder("prompt/")).length === 0) await sleep(5);
  interrupt.abort();
  clients.close();
  t.equal(await status, 130);
  t.equal(terminal.stderr, "kvcli: interrupted\n");
});
