import t from "tap";
import { modifyOperation } from "../../../../src/client/arguments/operations.ts";
import { txnOperation } from "../../../../src/client/arguments/txn.ts";
import { BOUNDS } from "../../../../src/core/base/bounds.ts";
import { BALLOT_ZERO, slot } from "../../../../src/core/base/ids.ts";
import {
  BATCH_BYTES_MAX,
  BATCH_COMMANDS_MAX,
  SLOT_KEYS_MAX,
  VALUE_BYTES_MAX,
} from "../../../../src/core/base/limits.ts";
import type { Batch, Command } from "../../../../src/core/kv/command.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { Proposals } from "../../../../src/node/runtime/writes/proposals.ts";

const COMMAND: Command = {
  identity: { client: new Uint8Array(16), sequence: 1, acknowledged: 0, deadlineMs: 1 },
  operation: { kind: "delete", key: new Uint8Array(1), previous: false },
  payload: new Uint8Array(1),
};
const BATCH: Batch = { stampMs: 0, wallMs: 0, stampBallot: BALLOT_ZERO, commands: [] };

function enqueue(proposals: Proposals, id: number, bytes: number, command = COMMAND): void {
  proposals.enqueue({ origin: { link: 1 as LinkId, id }, bytes: new Uint8Array(bytes), command });
}

const batchOf = (proposals: Proposals, valueBytes = 0) => proposals.takeBatch(() => valueBytes).batch;

t.test("a batch takes commands in order of arrival, up to its bounds", async (t) => {
  const proposals = new Proposals();
  for (let id = 0; id < BATCH_COMMANDS_MAX + 1; id++) enqueue(proposals, id, 1);
  const first = batchOf(proposals);
  t.equal(first.length, BATCH_COMMANDS_MAX);
  t.equal(first[0]?.origin?.id, 0);
  t.strictSame(
    batchOf(proposals).map((one) => one.origin?.id),
    [BATCH_COMMANDS_MAX],
  );
  t.strictSame(batchOf(proposals), []);
});

t.test("a command larger than a batch is a batch of its own", async (t) => {
  const proposals = new Proposals();
  enqueue(proposals, 1, 10);
  enqueue(proposals, 2, BATCH_BYTES_MAX + 1);
  enqueue(proposals, 3, 10);
  t.strictSame(
    batchOf(proposals).map((one) => one.origin?.id),
    [1],
  );
  t.strictSame(
    batchOf(proposals).map((one) => one.origin?.id),
    [2],
  );
  t.strictSame(
    batchOf(proposals).map((one) => one.origin?.id),
    [3],
  );
});

t.test("the commands of one batch change no more keys than one slot may", async (t) => {
  const proposals = new Proposals();
  const range = (keys: number): Command => ({
    ...COMMAND,
    operation: {
      kind: "delete-range",
      start: new Uint8Array(0),
      end: undefined,
      extent: { kind: "up-to", keys },
    },
  });
  enqueue(proposals, 1, 10);
  enqueue(proposals, 2, 10, range(SLOT_KEYS_MAX - 2));
  enqueue(proposals, 3, 10);
  enqueue(proposals, 4, 10, range(1));
  enqueue(proposals, 5, 10, range(SLOT_KEYS_MAX));
  enqueue(proposals, 6, 10);
  const batches = Array.from({ length: 4 }, () => batchOf(proposals).map((one) => one.origin?.id));
  t.strictSame(batches, [[1, 2, 3], [4], [5], [6]]);
});

t.test("a batch of appends to the largest values fits the memory budget", async (t) => {
  const proposals = new Proposals();
  const append = { op: "append", argument: "x" } as const;
  const operations = [
    modifyOperation("a", append, {}),
    txnOperation({ do: [{ modify: "a", op: "json-merge", argument: "{}" }] }),
  ];
  for (let id = 0; id < 50; id++)
    for (const operation of operations) enqueue(proposals, id, 10, { ...COMMAND, operation });
  t.strictSame(
    Array.from({ length: 3 }, () => batchOf(proposals, VALUE_BYTES_MAX).length),
    [14, 14, 14],
  );
});

t.test("the queue is bounded by count and by bytes", async (t) => {
  const many = new Proposals();
  for (let id = 0; id < BOUNDS.queuedCommands.max; id++) enqueue(many, id, 0);
  t.equal(many.isFull, true);
  batchOf(many);
  t.equal(many.isFull, false);
  const large = new Proposals();
  for (let id = 0; id < 64; id++) enqueue(large, id, 1024 * 1024);
  t.equal(large.isFull, true);
});

// A leader that applies from its log finds its own batch in another array. Comparing arrays reported
// changes as not applied that were applied.
t.test("a proposed batch is settled by its slot's value: the same bytes, or lost", async (t) => {
  const proposals = new Proposals();
  const bytes = new Uint8Array([1]);
  const proposed = { batch: BATCH, bytes, origins: [] };
  proposals.proposed(slot(1), proposed);
  proposals.proposed(slot(2), proposed);
  t.strictSame(proposals.settle(slot(1), { kind: "batch", bytes }), { kind: "mine", proposed });
  const readBack = new Uint8Array([1]);
  t.equal(proposals.settle(slot(2), { kind: "batch", bytes: readBack })?.kind, "mine");
  proposals.proposed(slot(3), proposed);
  t.equal(proposals.settle(slot(3), { kind: "batch", bytes: new Uint8Array([2]) })?.kind, "lost");
  t.equal(proposals.settle(slot(2), { kind: "batch", bytes }), undefined, "settled once");
});

t.test("abandoning separates commands never proposed from those that may still be chosen", async (t) => {
  const proposals = new Proposals();
  enqueue(proposals, 7, 1);
  proposals.proposed(slot(1), {
    batch: BATCH,
    bytes: new Uint8Array(1),
    origins: [{ link: 1 as LinkId, id: 8 }],
  });
  const { queued, proposed } = proposals.abandon();
  t.strictSame([queued.map((origin) => origin.id), proposed.map((origin) => origin.id)], [[7], [8]]);
  t.ok(proposals.isEmpty);
});

t.test("a transaction that reads a range has a slot to itself", async (t) => {
  const proposals = new Proposals();
  const operation = txnOperation({ if: [{ range: { prefix: "a" }, exists: true }] });
  for (const id of [1, 2]) enqueue(proposals, id, 10, { ...COMMAND, operation });
  t.equal(batchOf(proposals).length, 1);
});

t.test("updates that compare and read single keys, as Kubernetes sends them, share a slot", async (t) => {
  const proposals = new Proposals();
  const operation = txnOperation({
    if: [{ key: "a", revision: 7 }],
    do: [{ put: "a", value: "b" }],
    else: [{ get: "a" }],
  });
  for (const id of [1, 2, 3]) enqueue(proposals, id, 10, { ...COMMAND, operation });
  t.equal(batchOf(proposals).length, 3);
});
