/**
 * A 128-bit hash of a text, as four mixed lanes of 32 bits. It is not cryptographic; the collision probability for a
 * million strings is about 10^-27. Source: the finalizer is MurmurHash3's, Appleby 2011.
 */
export function digestLanes(text: string): readonly number[] {
  let one = 0x243f6a88;
  let two = 0x85a308d3;
  let three = 0x13198a2e;
  let four = 0x03707344;
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index);
    one = (rotated(Math.imul(one ^ unit, 0x9e3779b1), 15) + two) | 0;
    two = (rotated(Math.imul(two ^ unit, 0x85ebca77), 13) + three) | 0;
    three = (rotated(Math.imul(three ^ unit, 0xc2b2ae3d), 17) + four) | 0;
    four = (rotated(Math.imul(four ^ unit, 0x27d4eb2f), 16) + one) | 0;
  }
  return [one ^ three, two ^ four, three, four].map((lane) => finished(lane ^ text.length));
}

/** The same 128 bits as eight UTF-16 units. */
export function digest128(text: string): string {
  return String.fromCharCode(...digestLanes(text).flatMap((lane) => [lane >>> 16, lane & 0xffff]));
}

/** One 32-bit hash of small integers. */
export function hashIntegers(integers: Int32Array): number {
  let hash = 0x2545f491;
  for (let index = 0; index < integers.length; index++) {
    hash = Math.imul(hash ^ (integers[index] as number), 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return finished(hash);
}

function rotated(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits));
}

function finished(lane: number): number {
  let mixed = lane;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}
