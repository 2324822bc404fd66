import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { equalBytes } from "../../../src/core/base/bytes.ts";
import { CIPHERS, type Cipher, type KeyPair } from "../../../src/core/base/seams.ts";
import { verifierOfKey } from "../../../src/core/base/verifier.ts";
import type { Credentials } from "../../../src/core/transport/handshake/keyring.ts";
import {
  IK_PSK2,
  IN_PSK0,
  NN_PSK0,
  NoiseHandshake,
  type Pattern,
} from "../../../src/core/transport/handshake/noise.ts";
import { COOKIE_AT, principalOfHello } from "../../../src/core/transport/handshake/sealed-handshake.ts";
import { CipherProtection, KEY_LIFETIME } from "../../../src/core/transport/packets/cipher-protection.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { encrypted, KEYRING, MEMBER, PRINCIPAL } from "../../framework/simulation/encrypted-endpoint.ts";
import { LossyWorld } from "../../framework/simulation/lossy-world.ts";

// What SECURITY.md promises about the network and about stolen keys, for each handshake and each cipher.

const system = new SystemCrypto();
const SECRET = Buffer.from("the password of the database");
const CLIENT_PAIR = system.keyPair(new Uint8Array(32).fill(8));
const CLIENT = { ...PRINCIPAL, pair: CLIENT_PAIR, secret: verifierOfKey(CLIENT_PAIR.publicKey, system) };
const HANDSHAKES: readonly [Pattern, Credentials][] = [
  [IK_PSK2, MEMBER],
  [IN_PSK0, CLIENT],
  [NN_PSK0, PRINCIPAL],
];

/** Records a handshake, and then a request and a response that contain SECRET. Those two are not delivered. */
function record(credentials: Credentials, cipher: Cipher) {
  const psk =
    credentials.kind === "node" ? present(KEYRING.clusterKeys[0], "a cluster key") : credentials.secret;
  const world = new LossyWorld(1, encrypted(credentials, { ...KEYRING, principalKeys: () => [psk] }));
  Object.defineProperty(world.crypto, "lacksChaCha", { value: cipher === "aes-256-gcm" });
  const ephemerals: KeyPair[] = [];
  world.crypto.keyPair = (key) => {
    const pair = system.keyPair(key);
    ephemerals.push(pair);
    return pair;
  };
  const seen: Uint8Array[] = [];
  world.filter = (_from, _to, datagram) => seen.push(datagram.slice()) > 0;
  const { a, b } = world.pair();
  for (const { endpoint, link } of [a, b]) {
    // Unlike a message, a datagram has no id that would stop a replay too.
    endpoint.sendDatagram(link, SECRET);
    endpoint.flush(world.nowMs);
  }
  const at = (index: number) => present(seen.at(index), "the datagram was sent");
  const deliver = (datagram: Uint8Array) => b.endpoint.receive(datagram.slice(), a.address, world.nowMs);
  return {
    world,
    a,
    b,
    psk,
    cipher,
    ephemerals,
    seen,
    deliver,
    hello: at(0),
    reply: at(1),
    request: at(-2),
    response: at(-1),
  };
}

/** Repeats the responder's key derivation with only these private keys. Says whether the request and response decrypt. */
function decrypts(
  recording: ReturnType<typeof record>,
  pattern: Pattern,
  stolen: readonly KeyPair[],
): boolean[] {
  const { hello, reply, request, response, psk, cipher } = recording;
  const unknown = new Uint8Array(32);
  const secretOf = (one: Uint8Array, other: Uint8Array) => {
    const pair = stolen.find(({ publicKey }) => equalBytes(publicKey, one));
    return pair && system.diffieHellman(pair, other);
  };
  const crypto = new SystemCrypto();
  crypto.diffieHellman = ({ publicKey }, remote) =>
    secretOf(publicKey, remote) ?? secretOf(remote, publicKey) ?? unknown;
  const noiseAt = 17 + principalOfHello(hello).length;
  const ephemeral = { publicKey: reply.slice(12, 44), privateKey: unknown };
  const noise = new NoiseHandshake(crypto, pattern, hello.slice(0, noiseAt), {
    role: "responder",
    psk,
    own: KEYRING.pairs[0],
    ephemeral,
  });
  noise.read(hello.subarray(noiseAt, COOKIE_AT - 16));
  noise.write(unknown);
  return noise.split().map((receiving, index) => {
    const keys = new CipherProtection(
      { crypto, keyLifetime: KEY_LIFETIME },
      { cipher, receiving, sending: unknown },
      0,
    );
    return keys.open((index === 0 ? request : response).slice()) !== undefined;
  });
}

for (const [pattern, credentials] of HANDSHAKES) {
  for (const cipher of CIPHERS) {
    const name = `${pattern.name.split("_")[1]}, ${cipher}`;

    t.test(`the network cannot read traffic (${name})`, async (t) => {
      const { seen, deliver, request, b } = record(credentials, cipher);
      t.notOk(seen.some((datagram) => Buffer.from(datagram).includes(SECRET)));
      deliver(request);
      t.same(b.payloads, [new Uint8Array(SECRET)]);
    });

    t.test(`the network cannot change traffic (${name})`, async (t) => {
      const { deliver, request, response, b } = record(credentials, cipher);
      for (const [at, byte] of request.entries()) deliver(request.with(at, byte ^ 1));
      deliver(Uint8Array.of(...request.subarray(0, 6), ...response.subarray(6)));
      t.same([b.payloads, b.downs], [[], []]);
      deliver(request);
      t.equal(b.payloads.length, 1);
    });

    t.test(`the network cannot replay a packet (${name})`, async (t) => {
      const { deliver, request, b } = record(credentials, cipher);
      deliver(request);
      deliver(request);
      t.equal(b.payloads.length, 1);
    });

    t.test(`the network cannot replay a connection, even if its id recurs (${name})`, async (t) => {
      const { world, a, b, hello, request } = record(credentials, cipher);
      const bytes = world.random.bytes.bind(world.random);
      world.random.bytes = (count) => (count === 4 ? request.slice(2, 6) : bytes(count));
      const restarted = world.restart(b);
      for (const datagram of [hello, request]) restarted.endpoint.receive(datagram, a.address, world.nowMs);
      t.same([restarted.accepted, restarted.ups, restarted.payloads], [1, [], []]);
    });

    t.test(`keys stolen later do not decrypt recorded traffic (${name})`, async (t) => {
      const recording = record(credentials, cipher);
      const longLived = [...KEYRING.pairs, CLIENT_PAIR];
      t.same(decrypts(recording, pattern, longLived), [false, false]);
      t.same(
        decrypts(recording, pattern, [...longLived, ...recording.ephemerals]),
        [true, true],
        "the discarded keys would",
      );
    });
  }
}
