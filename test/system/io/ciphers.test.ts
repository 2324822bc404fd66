import t from "tap";
import { fromHex } from "../../../src/core/base/bytes.ts";
import { CIPHERS } from "../../../src/core/base/seams.ts";
import { NodeAead } from "../../../src/system/io/ciphers.ts";
import { USES_BEFORE_SODIUM } from "../../../src/system/io/sodium.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

const KEY = Uint8Array.from({ length: 32 }, (_, index) => 0x80 + index);
const NONCE = fromHex("070000004041424344454647") as Uint8Array;
const HEADER = fromHex("50515253c0c1c2c3c4c5c6c7") as Uint8Array;

/** Seals as the transport does: in place, and not at the start of the memory. */
function sealed(aead: ReturnType<SystemCrypto["aead"]>, text: Uint8Array): Uint8Array {
  const packet = new Uint8Array(12 + text.length + 16);
  packet.set(text, 12);
  aead.seal(NONCE, HEADER, packet.subarray(12, 12 + text.length), packet.subarray(12));
  return packet.subarray(12);
}

t.test("a busy process changes to libsodium, which gives Node's bytes and opens in place", async (t) => {
  const own = new SystemCrypto().aead("chacha20-poly1305", KEY);
  const reference = new NodeAead("chacha20-poly1305", KEY);
  const lengths = [...Array(USES_BEFORE_SODIUM).keys(), 0, 1, 1200, 61_412];
  let isInPlace = false;
  for (const length of lengths) {
    const text = Uint8Array.from({ length }, (_, index) => index * 7);
    const packet = sealed(own, text);
    if (packet.toHex() !== sealed(reference, text).toHex()) t.fail(`${length} bytes are sealed differently`);
    const opened = own.open(NONCE, HEADER, packet);
    if (opened === undefined || opened.toHex() !== text.toHex()) t.fail(`${length} bytes do not open`);
    isInPlace = opened?.buffer === packet.buffer;
  }
  t.ok(isInPlace, "sodium-native is installed, and loads on this system");
});

for (const cipher of CIPHERS) {
  t.test(`${cipher} refuses a changed bit, a cut tag, and another header, nonce or key`, async (t) => {
    for (const aead of [new SystemCrypto().aead(cipher, KEY), new NodeAead(cipher, KEY)]) {
      const packet = sealed(aead, Uint8Array.of(1, 2, 3));
      for (let at = 0; at < packet.length; at++) {
        t.equal(aead.open(NONCE, HEADER, packet.with(at, (packet[at] as number) ^ 1)), undefined);
        t.equal(aead.open(NONCE, HEADER, packet.slice(0, at)), undefined);
      }
      t.equal(aead.open(NONCE, NONCE, packet.slice()), undefined);
      t.equal(aead.open(HEADER, HEADER, packet.slice()), undefined);
      t.equal(
        new SystemCrypto().aead(cipher, new Uint8Array(32)).open(NONCE, HEADER, packet.slice()),
        undefined,
      );
      t.same(aead.open(NONCE, HEADER, packet), Uint8Array.of(1, 2, 3));
    }
  });
}
