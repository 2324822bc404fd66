import t, { type Test } from "tap";
import { openClient } from "../../../../src/client/open.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";

const cluster = await sharedCluster(1);
const KEYS = Array.from({ length: 1_000 }, (_, index) => `k${index}`);
const client = await openClient({ endpoints: cluster.addresses(), timeoutMs: 60_000 });
t.teardown(() => client.close());
await client.putAll(KEYS.map((key) => [key, ""]));

/** Renames `a` to `z` once the command has printed its first page. */
async function whileRenaming(t: Test, argv: readonly string[], isCompacted = false) {
  await client.txn({ do: [{ delete: "z" }, { put: "a", value: "" }] });
  let renaming: Promise<unknown> | undefined;
  const rename = async () => {
    const { revision } = await client.txn({ do: [{ delete: "a" }, { put: "z", value: "" }] });
    if (isCompacted) await client.compact(revision);
  };
  t.capture(FakeTerminal.prototype, "flushed", () => (renaming ??= rename()));
  const { status, stdout, stderr } = await cluster.kvcli(...argv);
  return { status, names: stdout.match(/\b[az]\b/g), stderr };
}

t.test("ls shows one state", async (t) => {
  t.same(await whileRenaming(t, ["ls"]), { status: 0, names: ["a"], stderr: "" });
});

t.test("ls fails if that state is compacted", async (t) => {
  t.match(await whileRenaming(t, ["ls"], true), { status: 5, names: ["a"], stderr: /compacted/ });
});

t.test("export shows one state", async (t) => {
  t.match(await whileRenaming(t, ["export"]), { status: 0, names: ["a"] });
});
