import t from "tap";
import {
  compareBytes,
  concatBytes,
  copyBytes,
  EMPTY_BYTES,
  equalBytes,
  fromHex,
  prefixEnd,
} from "../../../src/core/base/bytes.ts";
import { fc } from "../../framework/fast-check.ts";

const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);
const anyBytes = fc.uint8Array({ maxLength: 12 });
/** Few distinct values, so that shared prefixes and runs of 0xff are common. */
const closeBytes = fc
  .array(fc.constantFrom(0, 1, 0x7f, 0x80, 0xfe, 0xff), { maxLength: 6 })
  .map((v) => bytes(...v));

t.test("bytes compare as unsigned values, and a prefix sorts first", async (t) => {
  t.ok(compareBytes(bytes(0x7f), bytes(0x80)) < 0, "0x80 is not negative");
  t.ok(compareBytes(bytes(1), bytes(1, 0)) < 0);
  t.ok(compareBytes(bytes(2), bytes(1, 255)) > 0);
  t.equal(compareBytes(EMPTY_BYTES, bytes()), 0);
});

t.test("the order of bytes agrees with that of their hexadecimal text", async () => {
  await fc.assert(
    fc.property(closeBytes, closeBytes, (left, right) => {
      const [leftText, rightText] = [left.toHex(), right.toHex()];
      const expected = leftText < rightText ? -1 : leftText > rightText ? 1 : 0;
      return Math.sign(compareBytes(left, right)) === expected;
    }),
  );
});

t.test("arrays are equal exactly when their order says so", async () => {
  await fc.assert(
    fc.property(closeBytes, closeBytes, (left, right) => {
      return equalBytes(left, right) === (compareBytes(left, right) === 0);
    }),
  );
});

t.test("concatenated parts can be sliced out again, and share no memory with the result", async (t) => {
  await fc.assert(
    fc.property(fc.array(anyBytes, { maxLength: 5 }), (parts) => {
      const joined = concatBytes(parts);
      let offset = 0;
      for (const part of parts) {
        if (!equalBytes(joined.subarray(offset, offset + part.length), part)) return false;
        offset += part.length;
      }
      return offset === joined.length;
    }),
  );
  const part = bytes(1, 2);
  const joined = concatBytes([part]);
  part[0] = 9;
  t.equal(joined[0], 1);
});

t.test("a copy never shares memory with its source", async (t) => {
  const datagram = bytes(1, 2, 3, 4);
  const copy = copyBytes(datagram.subarray(1, 3));
  datagram.fill(0);
  t.strictSame([...copy], [2, 3]);
  t.equal(copy.buffer.byteLength, 2, "the datagram is not pinned");
});

t.test("hexadecimal encoding round-trips", async () => {
  await fc.assert(fc.property(anyBytes, (value) => equalBytes(fromHex(value.toHex()) ?? bytes(99), value)));
});

t.test("text that is not hexadecimal does not decode", async (t) => {
  for (const text of ["0", "0g", "0x00", " 00", "00 ", "zz", "1.", "-1"])
    t.equal(fromHex(text), undefined, text);
  t.strictSame(fromHex("AbFf"), bytes(0xab, 0xff));
  t.strictSame(fromHex(""), EMPTY_BYTES);
});

t.test("the end of a prefix is above every key that starts with it", async (t) => {
  t.strictSame(prefixEnd(bytes(1, 2)), bytes(1, 3));
  t.strictSame(prefixEnd(bytes(1, 0xff, 0xff)), bytes(2));
  t.equal(prefixEnd(EMPTY_BYTES), undefined);
  t.equal(prefixEnd(bytes(0xff, 0xff)), undefined);
});

t.test("a key lies in [prefix, end) exactly when it starts with the prefix", async () => {
  await fc.assert(
    fc.property(closeBytes, closeBytes, (prefix, key) => {
      const end = prefixEnd(prefix);
      const inRange = compareBytes(key, prefix) >= 0 && (end === undefined || compareBytes(key, end) < 0);
      const starts = key.length >= prefix.length && equalBytes(key.subarray(0, prefix.length), prefix);
      return inRange === starts;
    }),
    { numRuns: 2000 },
  );
});

t.test("computing a prefix's end does not modify the prefix, even in a Buffer", async (t) => {
  const prefix = Buffer.from([1, 2]);
  t.strictSame(prefixEnd(prefix), new Uint8Array([1, 3]));
  t.strictSame([...prefix], [1, 2]);
});
