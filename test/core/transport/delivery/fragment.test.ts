import t from "tap";
import {
  BULK_ACTIVE_MAX,
  fragmentAt,
  fragmentCount,
  MEDIUM_ACTIVE_MAX,
  PIECE_BYTES_MIN,
  Reassembler,
  reassemblyBytesMax,
} from "../../../../src/core/transport/delivery/fragment.ts";
import { MemoryBudget } from "../../../../src/core/transport/delivery/memory-budget.ts";
import { numbered, SeededRandom } from "../../../framework/simulation/lossy-world.ts";

t.test("a message is reassembled from fragments in any order, including duplicates", async (t) => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 60; round++) {
    const message = numbered(round, 2 + random.below(9000));
    const pieceBytes = PIECE_BYTES_MIN + random.below(1000);
    const count = fragmentCount(message.length, pieceBytes);
    if (count < 2) continue;
    const reassembler = new Reassembler(10_000, new MemoryBudget(2 ** 20));
    const order = Array.from({ length: count }, (_, index) => index).sort(() => random.below(3) - 1);
    let complete: Uint8Array | undefined;
    for (const index of order) {
      t.equal(complete, undefined);
      const piece = fragmentAt(message, index, pieceBytes);
      const result = reassembler.add({ id: 4, index, count }, piece);
      if (result.kind === "complete") complete = result.message;
      else if (random.below(2) === 0) reassembler.add({ id: 4, index, count }, piece);
    }
    t.same(complete, message);
    t.equal(reassembler.heldBytes, 0);
    t.equal(reassembler.openCount, 0);
  }
});

t.test("half-open messages are bounded in number and bytes", async (t) => {
  const reassembler = new Reassembler(10_000, new MemoryBudget(2 ** 20));
  const open = BULK_ACTIVE_MAX + MEDIUM_ACTIVE_MAX;
  for (let id = 0; id <= open + 10; id++) {
    const result = reassembler.add({ id, index: 0, count: 3 }, new Uint8Array(1000));
    t.equal(result.kind, id < open ? "partial" : "refused");
  }
  t.equal(reassembler.heldBytes, open * 3000);
  reassembler.drop(0);
  t.equal(reassembler.heldBytes, (open - 1) * 3000);

  const ample = new Reassembler(2 ** 22, new MemoryBudget(2 ** 30));
  const kinds = [0, 1, 2, 3, 4].map(
    (id) => ample.add({ id, index: 0, count: 4096 }, new Uint8Array(1024)).kind,
  );
  t.same(kinds, ["partial", "partial", "partial", "partial", "refused"]);
  t.equal(ample.heldBytes, reassemblyBytesMax(2 ** 22));
});

t.test("a message above the limit is refused as soon as a piece shows that", async (t) => {
  const reassembler = new Reassembler(10_000, new MemoryBudget(2 ** 20));
  const kindOf = (id: number, index: number, count: number, bytes: number) =>
    reassembler.add({ id, index, count }, new Uint8Array(bytes)).kind;
  t.equal(kindOf(0, 0, 11, 1000), "refused");
  t.same([kindOf(1, 0, 2, 9000), kindOf(1, 1, 2, 1001)], ["partial", "refused"]);
  t.same([kindOf(2, 1, 2, 1001), kindOf(2, 0, 2, 9000)], ["partial", "refused"]);
  t.same([kindOf(3, 0, 2, 9000), kindOf(3, 1, 2, 1000)], ["partial", "complete"]);
});

t.test("pieces that contradict each other are refused", async (t) => {
  const reassembler = new Reassembler(10_000, new MemoryBudget(2 ** 20));
  reassembler.add({ id: 1, index: 0, count: 3 }, new Uint8Array(1000));
  const refused = { kind: "refused", reason: "fragment_conflict" };
  t.same(reassembler.add({ id: 1, index: 1, count: 4 }, new Uint8Array(1000)), refused);
  t.same(reassembler.add({ id: 1, index: 1, count: 3 }, new Uint8Array(999)), refused);
  t.same(reassembler.add({ id: 2, index: 0, count: 3 }, new Uint8Array(PIECE_BYTES_MIN - 1)), refused);
  t.same(reassembler.add({ id: 1, index: 2, count: 3 }, new Uint8Array(1001)), refused);
  reassembler.add({ id: 3, index: 2, count: 3 }, new Uint8Array(1001));
  t.same(reassembler.add({ id: 3, index: 0, count: 3 }, new Uint8Array(1000)), refused);
});
