import protobuf from "protobufjs/minimal.js";
import t from "tap";
import { equalBytes } from "../../../src/core/base/bytes.ts";
import type { GroupId } from "../../../src/core/base/ids.ts";
import type { Operation } from "../../../src/core/kv/command.ts";
import { decodeRequest, encodeRequest } from "../../../src/core/wire/client-codec.ts";
import { encodeCommand } from "../../../src/core/wire/commands/command-codec.ts";
import { GatheringWriter } from "../../../src/core/wire/gathering-writer.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";

/** Near these lengths a varint grows, or an array is gathered. */
const LENGTHS = [0, 120, 1020, 16_376];
const BYTES = new SeededRandom(1).bytes(17_000);

function write(writer: protobuf.Writer, random: SeededRandom, depth: number): protobuf.Writer {
  for (let left = random.below(5); left > 0; left--) {
    const length = LENGTHS[random.below(LENGTHS.length + depth)];
    if (length === undefined) write(writer.fork(), random, depth - 1).ldelim();
    else writer.string("text").bytes(BYTES.subarray(left, left + length + random.below(10)));
  }
  return writer;
}

t.test("nested messages get the bytes that the library's writer gives them", async (t) => {
  const shared = new GatheringWriter();
  const differing = Array.from({ length: 500 }, (_, seed) => seed + 1).filter((seed) => {
    const bytesOf = (writer: protobuf.Writer) => write(writer, new SeededRandom(seed), 4).finish();
    return !equalBytes(bytesOf(shared.reset()), bytesOf(new protobuf.Writer()));
  });
  t.same(differing, []);
});

t.test("a long value never enters the writer's own buffer", async (t) => {
  const writer = new GatheringWriter();
  t.equal(writer.fork().bytes(BYTES).ldelim().finish().length, BYTES.length + 6);
  t.equal(writer.pos, 6);
});

t.test("messages around a long one are right, whether or not they fit its margins", async (t) => {
  const shared = new GatheringWriter();
  const differing = Array.from({ length: 300 }, (_, seed) => seed + 1).filter((seed) => {
    const random = new SeededRandom(seed);
    const pairs: (readonly [Uint8Array, Uint8Array])[] = [[BYTES, BYTES]];
    for (let round = 0; round < 8; round++) {
      const inner = Array.from({ length: random.pick([1, 1, 1, 2]) }, () => random.pick(pairs.slice(-2)));
      const [before, after] = [random.bytes(random.below(140)), random.bytes(random.below(140))];
      const around = (writer: protobuf.Writer, side: 0 | 1): Uint8Array => {
        writer.bytes(before);
        for (const pair of inner) writer.bytes(pair[side]);
        return writer.bytes(after).finish();
      };
      pairs.push([around(shared.reset(), 0), around(new protobuf.Writer(), 1)]);
    }
    // Compared last, so that a message that has overwritten an earlier one shows.
    return pairs.some(([gathered, expected]) => !equalBytes(gathered, expected));
  });
  t.same(differing, []);
});

t.test("a write's value is copied once into a request, and once more for a retry", async (t) => {
  const identity = { client: new Uint8Array(16), sequence: 9, acknowledged: 8, deadlineMs: 1e12 };
  const key = BYTES.subarray(0, 60);
  const put = { kind: "put", key, value: BYTES, previous: false } as const;
  const update: Operation = {
    kind: "txn",
    compares: [{ key, target: "mod-revision", relation: "=", number: 7 }],
    steps: [put],
    otherwise: [{ kind: "get", key }],
  };
  const listener = { principal: "kube-apiserver.1763719000000", group: 3 as GroupId };
  for (const [operation, sender] of [
    [put, {}],
    [update, listener],
  ] as const) {
    const copies = t.capture(Uint8Array.prototype, "set", Uint8Array.prototype.set);
    const longCopies = () => copies().filter(({ args }) => args[0].length >= BYTES.length).length;
    const command = encodeCommand(identity, operation);
    const attempt = (id: number) => {
      const request = { kind: "mutate", id, timeoutMs: 5000, command, forwarded: false } as const;
      return encodeRequest({ ...request, ...sender });
    };
    const first = attempt(1);
    const firstCopies = longCopies();
    const second = attempt(2);
    const secondCopies = longCopies();
    copies.restore();
    t.same([firstCopies, secondCopies], [1, 1], operation.kind);
    t.match([decodeRequest(first), decodeRequest(second)], [{ id: 1 }, { id: 2 }]);
  }
});
