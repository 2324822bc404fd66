import t from "tap";
import { ChainDigest } from "../../../../src/core/paxos/log/digest.ts";
import { withLearner, without } from "../../../../src/core/paxos/membership/membership-step.ts";
import type { Value } from "../../../../src/core/paxos/value.ts";
import { FlushMarks } from "../../../../src/node/runtime/state/flush-marks.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { batch, entryFor, joining, membershipOf, n, s } from "../../../framework/fixtures/paxos.ts";

const crypto = new SystemCrypto();
const GROWN = withLearner(membershipOf(3), joining(4));

const valueAt = (at: number): Value => ({ kind: "batch", bytes: Uint8Array.of(at, 7) });
const marksFrom = (watermark: number, digest = 0): FlushMarks =>
  new FlushMarks(crypto, { watermark: s(watermark), digest, membership: membershipOf(3) });

t.test(
  "the digests go on from the state's, as the replica's do, whatever is dropped meanwhile",
  async (t) => {
    const chain = new ChainDigest(crypto);
    const marks = marksFrom(5, 99);
    let digest = 99;
    t.equal(marks.at(s(5)).digest, 99);
    for (let at = 5; at < 30; at++) {
      digest = chain.extend(digest, s(at), valueAt(at));
      marks.add(s(at), valueAt(at));
      t.equal(marks.at(s(at + 1)).digest, digest);
      if (at % 7 === 0) marks.drop(s(at - 2));
    }
    t.throws(() => marks.at(s(25)), /I2/, "below the state on disk");
    t.throws(() => marks.at(s(31)), /I2/, "above what is applied");
    t.throws(() => marks.add(s(31), valueAt(31)), /I2/, "a slot is left out");
  },
);

t.test("a flush ends with the membership that its slots made", async (t) => {
  const marks = marksFrom(5);
  marks.add(s(5), batch("x"));
  marks.add(s(6), entryFor(GROWN, 1));
  marks.add(s(7), entryFor(without(GROWN, n(1)), 1));
  marks.add(s(8), entryFor(without(GROWN, n(2)), 2));
  t.same(
    [5, 6, 7, 8, 9].map((at) => marks.at(s(at)).membership.epoch),
    [1, 1, 2, 2, 3],
    "the entry in slot 7 was made for another membership",
  );
});

t.test("a membership stays known as long as a flush may end with it", async (t) => {
  const marks = marksFrom(5);
  marks.add(s(5), batch("x"));
  marks.add(s(6), entryFor(GROWN, 1));
  marks.add(s(7), batch("y"));
  marks.drop(s(6));
  t.equal(marks.at(s(6)).membership.epoch, 1);
  marks.drop(s(8));
  t.equal(marks.at(s(8)).membership.epoch, 2);
  t.throws(() => marks.at(s(6)));
});
