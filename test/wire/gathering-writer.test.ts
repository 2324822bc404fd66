import protobuf from "protobufjs/minimal.js";
import t from "tap";
import { equalBytes } from "../../src/base/bytes.ts";
import { SeededRandom } from "../../src/lab/world/seeded-random.ts";
import { GatheringWriter } from "../../src/wire/gathering-writer.ts";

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
