import t from "tap";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import type { Slot } from "../../../../src/core/base/ids.ts";
import type { Command } from "../../../../src/core/kv/command.ts";
import { encodeBindings } from "../../../../src/core/kv/exactly-once/bindings.ts";
import { decodeExecuted, encodeExecuted } from "../../../../src/core/kv/exactly-once/executed-layout.ts";
import { Machine } from "../../../../src/core/kv/machine.ts";
import type { CommandOutcome } from "../../../../src/core/kv/outcome.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { Bench, code } from "../../../framework/fixtures/test-bench.ts";
import { batch, command, put, testCrypto } from "../../../framework/fixtures/test-state.ts";

const crypto = new SystemCrypto();

/** Applies a command as a leader of this version proposes it. */
function send(bench: Bench, principal: string, one: Command, isUpgraded = true): CommandOutcome {
  const bindings = encodeBindings([{ principal, hash: crypto.sha256Text(one.payload) }]);
  const proposed = {
    ...batch(1, one),
    bindings,
    ...(isUpgraded && ({ clusterVersion: CLUSTER_LATEST } as const)),
  };
  const { effects, outcomes } = bench.machine.apply(bench.slot++ as Slot, proposed);
  bench.state.add(effects);
  return outcomes[0] as CommandOutcome;
}

t.test("no principal takes or acknowledges the request of another", async (t) => {
  const bench = new Bench();
  send(bench, "bob", command(put("k", "v"), { sequence: 1 }));
  send(bench, "bob", command(put("k", "v"), { sequence: 9, acknowledged: 8 }));
  for (const sequence of [1, 2, 9]) send(bench, "ada", command(put("k", "v"), { sequence }));
  t.equal(bench.machine.revision, 5);
  t.match(send(bench, "ada", command(put("k", "v"), { sequence: 9 })), {
    repeated: true,
    result: { revision: 5 },
  });
});

t.test("requests with equal checksums are told apart", async (t) => {
  const bench = new Bench();
  const [first, second] = ["plumless", "buckeroo"].map((key) => command(put(key, "v"), { sequence: 1 })) as [
    Command,
    Command,
  ];
  t.equal(testCrypto.crc32(first.payload), testCrypto.crc32(second.payload));
  send(bench, "ada", first);
  t.equal(code(send(bench, "ada", second)), "sequence_reused unknown");
});

t.test("until all members are upgraded, bindings change no effect", async (t) => {
  const [old, upgraded] = [new Bench(), new Bench()];
  const one = command(put("k", "v"), { sequence: 1 });
  for (const principal of ["ada", "bob"]) t.same(send(upgraded, principal, one, false), old.one(1, one));
  t.same([...upgraded.state.recovered().executed()], [...old.state.recovered().executed()]);
  t.same(upgraded.state.recovered().meta, old.state.recovered().meta);
});

t.test("a request from before the upgrade is not executed again after it", async (t) => {
  const bench = new Bench();
  const [first, second] = [1, 2].map((sequence) =>
    command(put("k", "v"), { sequence, acknowledged: sequence - 1 }),
  ) as [Command, Command];
  bench.apply(1, first, second);
  t.equal(code(send(bench, "ada", first)), "acknowledged unknown");
  t.match(send(bench, "ada", second), { repeated: true });
  const third = command(put("k", "v"), { sequence: 3 });
  send(bench, "ada", third, false);
  t.equal(
    code(bench.one(1, third)),
    "lost_leadership not_applied",
    "an old leader's batch is recovered late",
  );
  t.equal(bench.machine.revision, 3);
});

t.test("bindings outlast a restart", async (t) => {
  const bench = new Bench();
  bench.one(1, command(put("k", "v"), { sequence: 1 }));
  send(bench, "ada", command(put("k", "v"), { sequence: 2 }));
  const recovered = bench.state.recovered();
  t.equal(new Machine(bench.state, recovered, testCrypto).clusterVersion, CLUSTER_LATEST);
  const records = [...recovered.executed()].flatMap((row) => row.records);
  t.same(
    records.map(({ payloadHash }) => typeof payloadHash),
    ["number", "string"],
  );
  t.same(decodeExecuted(encodeExecuted(records)), records);
});
