import { crc32 } from "node:zlib";
import t from "tap";
import { fromHex } from "../../../src/core/base/bytes.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

const CHECK = new TextEncoder().encode("123456789");

t.test("the checksum is CRC-32 of IEEE, and can be continued", async (t) => {
  const crypto = new SystemCrypto();
  t.equal(crypto.crc32(CHECK), 0xcbf43926);
  t.equal(crypto.crc32(CHECK.subarray(4), crypto.crc32(CHECK.subarray(0, 4))), 0xcbf43926);
});

t.test("short and long bytes have the checksum of zlib", async (t) => {
  const all = Array.from({ length: 100 }, (_, at) =>
    Uint8Array.from({ length: at + 1 }, (_, index) => at + index * 37),
  );
  t.same(
    all.map((bytes) => new SystemCrypto().crc32(bytes, 0xfedcba98)),
    all.map((bytes) => crc32(bytes, 0xfedcba98)),
  );
  t.equal(new SystemCrypto().crc32(new Uint8Array(0), 0xfedcba98), 0xfedcba98);
});

t.test("the hash is SHA-256", async (t) => {
  t.equal(
    new SystemCrypto().sha256(new TextEncoder().encode("abc")).toHex(),
    "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad",
  );
});

t.test("a public key is that of RFC 7748, 6.1", async (t) => {
  const privateKey = fromHex("5dab087e624a8a4b79e17f8b83800ee66f3bb1292618b6fd1c2f8b27ff88e0eb");
  t.equal(
    new SystemCrypto().keyPair(privateKey ?? new Uint8Array(32)).publicKey.toHex(),
    "de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f",
  );
});
