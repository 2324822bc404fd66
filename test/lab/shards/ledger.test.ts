import t from "tap";
import { CLUSTER_LATEST } from "../../../src/core/base/cluster-version.ts";
import { BALLOT_ZERO, ROOT_GROUP, slot } from "../../../src/core/base/ids.ts";
import type { Operation } from "../../../src/core/kv/command.ts";
import { encodeBindings } from "../../../src/core/kv/exactly-once/bindings.ts";
import { textBytes } from "../../../src/core/kv/key-text.ts";
import type { ChosenEntry } from "../../../src/core/paxos/effects.ts";
import { encodeBatch } from "../../../src/core/wire/commands/command-codec.ts";
import { Ledger } from "../../../src/lab/shards/ledger.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { OwnRequests } from "../../../src/node/runtime/writes/encoded-command.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

const STAMP = {
  stampMs: 1000,
  wallMs: 1000,
  stampBallot: BALLOT_ZERO,
  clusterVersion: CLUSTER_LATEST,
} as const;

t.test("a delete is not taken for a step of the range delete that follows it in its slot", async (t) => {
  const crypto = new SystemCrypto();
  const ledger = new Ledger({ crypto, count: () => undefined, onPart: () => undefined });
  const requests = new OwnRequests(new SeededRandom(1));
  const choose = (at: number, operations: readonly Operation[]): void => {
    const made = operations.map((operation) => requests.make(operation, STAMP.stampMs));
    const bindings = encodeBindings(
      made.map(({ command }) => ({ principal: "", hash: crypto.sha256Text(command.payload) })),
    );
    const commands = made.map(({ bytes }) => bytes);
    const value = { kind: "batch", bytes: encodeBatch({ ...STAMP, bindings }, commands) };
    ledger.onChosen(ROOT_GROUP, { slot: slot(at), value } as ChosenEntry);
  };
  const keys = ["a", "b", "c", "d"].map((name) => textBytes(`c/{1}${name}`));
  choose(
    1,
    keys.map((key) => ({ kind: "put", key, value: key, previous: false })),
  );
  choose(2, [
    { kind: "delete", key: keys[2]!, previous: false },
    {
      kind: "clear-range",
      start: textBytes("c/"),
      end: textBytes("c0"),
      limit: 0,
      stepKeys: 1,
      scope: undefined,
    },
  ]);
  t.match(ledger.replicaOf(ROOT_GROUP).machine.clearings, [{ revision: 6 }]);
});
