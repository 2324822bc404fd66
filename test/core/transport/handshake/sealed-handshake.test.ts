import t from "tap";
import {
  type Answer,
  type Arrival,
  type Reply,
  refusalGreeting,
} from "../../../../src/core/transport/handshake/handshake.ts";
import type { Credentials, Keyring } from "../../../../src/core/transport/handshake/keyring.ts";
import {
  checkSealed,
  openSealed,
  readSealed,
  type SealedHello,
} from "../../../../src/core/transport/handshake/sealed-handshake.ts";
import { KEY_LIFETIME } from "../../../../src/core/transport/packets/cipher-protection.ts";
import { ChecksumProtection } from "../../../../src/core/transport/packets/protection.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { encrypted, KEYRING, MEMBER, PRINCIPAL } from "../../../framework/simulation/encrypted-endpoint.ts";
import { indexOf, LossyWorld, numbered, SeededRandom } from "../../../framework/simulation/lossy-world.ts";

const OTHER = new SystemCrypto().keyPair(new Uint8Array(32).fill(9));

/** A world where `a` has `initiator` for its keyring, and every other host `responder`. */
function world(initiator: Keyring, responder: Keyring): LossyWorld {
  let opened = 0;
  return new LossyWorld(1, (options, deps) =>
    encrypted(MEMBER, opened++ === 0 ? initiator : responder)(options, deps),
  );
}

t.test("peeking identifies a datagram's link, and tells a principal's hello from a member's", async (t) => {
  for (const credentials of [MEMBER, PRINCIPAL]) {
    const world = new LossyWorld(1, encrypted(credentials));
    const seen: Uint8Array[] = [];
    world.filter = (_from, _to, datagram) => seen.push(datagram.slice()) > 0;
    const { b } = world.pair();
    const [hello, reply, proof] = seen as [Uint8Array, Uint8Array, Uint8Array];
    t.same(
      [hello, reply, proof, proof.subarray(0, 3)].map((datagram) => b.endpoint.peek(datagram)),
      [credentials === PRINCIPAL ? "hello" : undefined, undefined, b.link, undefined],
    );
  }
});

t.test("both ends learn the peer's identity, and nothing is sent in cleartext", async (t) => {
  for (const credentials of [MEMBER, PRINCIPAL]) {
    const world = new LossyWorld(1, encrypted(credentials));
    const seen: Buffer[] = [];
    world.filter = (_from, _to, datagram) => seen.push(Buffer.from(datagram)) > 0;
    const { a, b } = world.pair();
    const remote =
      credentials.kind === "node" ? { ...MEMBER, clusterKey: KEYRING.clusterKeys[0] } : PRINCIPAL;
    t.same(b.endpoint.remoteOf(b.link), remote);
    t.same(a.endpoint.remoteOf(a.link), remote);
    const secret = Buffer.from("a value that only the two may read");
    a.endpoint.sendMessage(a.link, secret);
    t.ok(world.runUntil(() => b.payloads.length === 1, 100));
    t.same(Buffer.from(b.payloads[0] as Uint8Array), secret);
    t.notOk(seen.some((datagram) => datagram.includes(secret) || datagram.includes(Buffer.of(1, 2, 3, 0))));
  }
});

t.test("older pairs and older cluster keys still answer, and so do both secrets of a rotation", async (t) => {
  const both: Keyring = {
    pairs: [OTHER, ...KEYRING.pairs],
    clusterKeys: [new Uint8Array(32), ...KEYRING.clusterKeys],
    principalKeys: () => [new Uint8Array(32), PRINCIPAL.secret],
  };
  for (const credentials of [MEMBER, PRINCIPAL] satisfies Credentials[]) {
    const { a, b } = hosts(world(KEYRING, both));
    a.endpoint.connect(b.address, new Uint8Array(0), 1000, credentials);
    t.ok(b.world.runUntil(() => b.ups.length === 1, 1000));
  }
});

t.test("a hello gets no link if any key is missing", async (t) => {
  const cases: readonly [reason: string, credentials: Credentials, keyring: Partial<Keyring>][] = [
    ["wrong_cluster_key", MEMBER, { clusterKeys: [new Uint8Array(32)] }],
    ["wrong_node_key", { kind: "node", key: OTHER.publicKey }, {}],
    ["wrong_node_key", { kind: "node", key: new Uint8Array(32) }, {}],
    ["unknown_principal", { ...PRINCIPAL, id: "nobody" }, {}],
    ["wrong_secret", { ...PRINCIPAL, secret: new Uint8Array(32) }, {}],
  ];
  for (const [reason, credentials, changes] of cases) {
    const { a, b } = hosts(world({ ...KEYRING, ...changes }, KEYRING));
    a.endpoint.connect(b.address, new Uint8Array(0), 1000, credentials);
    b.world.run(4000);
    t.equal(b.accepted, 0, reason);
    t.ok((b.endpoint.drops().get(reason) ?? 0) > 0, reason);
    t.same([...a.ups, ...b.ups], []);
  }
});

t.test("replayed datagrams open no link and deliver nothing twice", async (t) => {
  const world = new LossyWorld(1, encrypted());
  const recorded: Uint8Array[] = [];
  world.filter = (_from, _to, datagram) => recorded.push(datagram.slice()) > 0;
  const { a, b } = world.pair();
  for (let index = 0; index < 20; index++) a.endpoint.sendMessage(a.link, numbered(index, 300));
  t.ok(world.runUntil(() => b.payloads.length === 20, 1000));
  world.filter = () => true;
  for (const datagram of recorded) {
    for (const host of [a, b]) {
      host.endpoint.receive(datagram, a.address, world.nowMs);
      host.endpoint.receive(datagram, { host: "10.6.6.6", port: 6 }, world.nowMs);
    }
  }
  world.run(1000);
  t.same(b.payloads.map(indexOf).length, 20);
  t.ok(b.endpoint.drops().has("packet_repeated"), "the link itself drops a packet that it has seen");
  t.same([a.ups.length, b.ups.length, a.downs, b.downs], [1, 1, [], []]);
});

function hosts(world: LossyWorld) {
  return { a: world.host(), b: Object.assign(world.host(), { world }) };
}

t.test("a link takes ChaCha20-Poly1305 only if both ends know it", async (t) => {
  for (const knows of [
    [true, true],
    [true, false],
    [false, true],
    [false, false],
  ] as const) {
    const { initiator, responder, ciphers } = shaken(knows[0], knows[1]);
    t.same([...ciphers], [knows[0] && knows[1] ? "chacha20-poly1305" : "aes-256-gcm"]);
    for (const [from, to] of [
      [initiator, responder],
      [responder, initiator],
    ] as const)
      t.same(to.open(from.seal(new Uint8Array(29).fill(7), 13)), Uint8Array.of(7));
  }
});

/** Both ends of a link after its handshake, and the ciphers that they have made for their packets. */
function shaken(initiatorKnows: boolean, responderKnows: boolean) {
  const ciphers = new Set<string>();
  const crypto = new SystemCrypto();
  const deps = {
    crypto,
    random: new SeededRandom(1),
    keyring: KEYRING,
    keyLifetime: KEY_LIFETIME,
    checksum: new ChecksumProtection(crypto),
  };
  const greeting = (knowsChaCha: boolean) => ({
    ...refusalGreeting(new Uint8Array(0)),
    sender: 1,
    knowsChaCha,
  });
  const opening = openSealed(greeting(initiatorKnows), PRINCIPAL, deps);
  const arrival = readSealed(checkSealed(opening.hello, deps) as SealedHello, deps, 0) as Arrival;
  const reply = arrival.answer(greeting(responderKnows)) as Reply;
  const answer = opening.read(reply.datagram, 0) as Answer;
  crypto.aead = (cipher, key) => {
    ciphers.add(cipher);
    return new SystemCrypto().aead(cipher, key);
  };
  // A key update makes each end's cipher again, without the handshake's in between.
  for (const { protection } of [reply, answer]) {
    protection.onAcknowledged(0);
    protection.tick(KEY_LIFETIME.ms);
  }
  return { initiator: answer.protection, responder: reply.protection, ciphers };
}
