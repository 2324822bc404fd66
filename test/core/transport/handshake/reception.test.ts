import t from "tap";
import { Endpoint } from "../../../../src/core/transport/endpoint.ts";
import { hintText } from "../../../../src/core/transport/handshake/hint.ts";
import type { Credentials, Keyring } from "../../../../src/core/transport/handshake/keyring.ts";
import { HALF_OPEN_CALM } from "../../../../src/core/transport/handshake/reception.ts";
import { PACKET_TYPE, writeHeader } from "../../../../src/core/transport/packets/packet.ts";
import { ChecksumProtection } from "../../../../src/core/transport/packets/protection.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { encrypted, KEYRING, MEMBER, PRINCIPAL } from "../../../framework/simulation/encrypted-endpoint.ts";
import { type Host, LossyWorld } from "../../../framework/simulation/lossy-world.ts";

const OTHER = new SystemCrypto().keyPair(new Uint8Array(32).fill(9));
const NOTHING = new Uint8Array(0);

/** A world whose first host has one keyring and all others another; undefined is a plain endpoint. */
function worldOf(initiator: Keyring | undefined, responder: Keyring | undefined): LossyWorld {
  let opened = 0;
  return new LossyWorld(1, (options, deps) => {
    const keyring = opened++ === 0 ? initiator : responder;
    return new Endpoint(options, { ...deps, keyring });
  });
}

interface Refused {
  readonly says: RegExp;
  readonly credentials?: Credentials;
  readonly initiator?: Partial<Keyring>;
  readonly responder?: Partial<Keyring>;
  readonly isResponderPlain?: boolean;
}

const REFUSED: readonly Refused[] = [
  { says: /only encrypted links, which need a key/ },
  { says: /only unencrypted connections/, credentials: MEMBER, isResponderPlain: true },
  { says: /a different cluster key/, credentials: MEMBER, initiator: { clusterKeys: [NOTHING] } },
  {
    says: /not have the key registered for that member/,
    credentials: { kind: "node", key: OTHER.publicKey },
  },
  { says: /does not recognize your key id/, credentials: { ...PRINCIPAL, id: "nobody" } },
  { says: /a different secret/, credentials: { ...PRINCIPAL, secret: new Uint8Array(32) } },
  {
    says: /until it has caught up.*try another node/,
    credentials: PRINCIPAL,
    responder: { principalKeys: () => undefined },
  },
];

for (const { says, credentials, initiator, responder, isResponderPlain } of REFUSED) {
  t.test(`a refused hello gets the reason: ${says.source}`, async (t) => {
    const keyring = credentials === undefined ? undefined : { ...KEYRING, ...initiator };
    const world = worldOf(keyring, isResponderPlain ? undefined : { ...KEYRING, ...responder });
    const a = world.host();
    const b = world.host();
    a.endpoint.connect(b.address, NOTHING, world.nowMs, credentials);
    world.run(10);
    t.match(a.downs, [{ reason: "hint" }]);
    t.match(hintText(a.downs[0]?.detail ?? NOTHING), says);
    t.equal(b.accepted, 0);
    world.run(5000);
    t.equal(a.downs.length, 1, "and it is the end of this attempt, once");
  });
}

t.test("an unknown protocol version gets a version hint, and an unknown hint is reported", async (t) => {
  const world = worldOf(undefined, undefined);
  const a = world.host();
  const b = world.host();
  const checksum = new ChecksumProtection(world.crypto);
  world.filter = (_from, _to, datagram) => {
    datagram[0] = 0xd2;
    checksum.seal(datagram, datagram.length - 16);
    return true;
  };
  a.endpoint.connect(b.address, NOTHING, world.nowMs);
  world.run(10);
  t.match(a.downs, [{ reason: "hint" }]);
  t.match(hintText(a.downs[0]?.detail ?? NOTHING), /different protocol version/);
  t.match(hintText(Uint8Array.of(200)), /does not recognize \(200\)/);
});

t.test("only an answer to its own hello ends or opens an attempt", async (t) => {
  const world = new LossyWorld(1, encrypted());
  const a = world.host();
  const b = world.host();
  let hello = NOTHING;
  world.filter = (_from, _to, datagram) => {
    hello = datagram.slice();
    return false;
  };
  a.endpoint.connect(b.address, NOTHING, world.nowMs);
  world.run(5);
  for (let type = 0; type < 256; type++) {
    // The hint with the right connection id is the one thing that ends it: see above.
    if (type === 7) continue;
    const forged = hello.slice();
    forged[1] = type;
    forged.set(hello.subarray(12, 16), 2);
    a.endpoint.receive(forged, b.address, world.nowMs);
  }
  world.filter = () => true;
  t.ok(world.runUntil(() => a.ups.length === 1, 2000));
  t.same(a.downs, []);
});

t.test("under load a hello's address is verified before its keys, and it still gets a link", async (t) => {
  const world = new LossyWorld(1, encrypted(PRINCIPAL));
  const node = world.host();
  const crowd = Array.from({ length: HALF_OPEN_CALM + 100 }, () => world.host());
  for (const host of crowd) host.endpoint.connect(node.address, NOTHING, world.nowMs);
  t.ok(world.runUntil(() => crowd.every((host) => host.ups.length === 1), 3000));
  t.ok((node.endpoint.drops().get("cookie_asked") ?? 0) >= 50);
  t.same(
    crowd.flatMap((host: Host) => host.downs),
    [],
  );
});

t.test(
  "a flood from one host, with recorded and made-up packets, costs others nothing but a cookie",
  async (t) => {
    const world = new LossyWorld(1, encrypted(PRINCIPAL));
    const node = world.host();
    const recorded: Uint8Array[] = [];
    world.filter = (_from, _to, datagram) => recorded.push(datagram.slice()) > 0;
    const first = world.host();
    first.endpoint.connect(node.address, NOTHING, world.nowMs);
    t.ok(world.runUntil(() => first.ups.length === 1, 1000));
    let bytesIn = 0;
    let bytesOut = 0;
    world.filter = (_from, to, datagram) => {
      if (to.host === "10.6.6.6") bytesOut += datagram.length;
      return true;
    };
    const { random } = world;
    for (let round = 0; round < 20_000; round++) {
      const datagram = recorded[random.below(recorded.length)]?.slice() ?? NOTHING;
      if (random.below(2) === 0) datagram.set(random.bytes(4), 12);
      bytesIn += datagram.length;
      node.endpoint.receive(datagram, { host: "10.6.6.6", port: 1 + random.below(60_000) }, world.nowMs);
      if (round % 1000 === 0) world.run(1);
    }
    const late = world.host();
    late.endpoint.connect(node.address, NOTHING, world.nowMs);
    t.ok(world.runUntil(() => late.ups.length === 1, 1000));
    t.ok(bytesOut <= bytesIn / 10, `${bytesOut} bytes answered to ${bytesIn}`);
    t.same([first.downs, node.downs], [[], []]);
  },
);

t.test("a bit flip in transit is not mistaken for a wrong key, a wrong version or a hint", async (t) => {
  const world = new LossyWorld(1, encrypted());
  const a = world.host();
  const b = world.host();
  const changes = { at: 0 };
  world.filter = (_from, _to, datagram) => {
    const at = changes.at++ % (8 * datagram.length);
    datagram[at >> 3] = (datagram[at >> 3] as number) ^ (1 << (at & 7));
    return true;
  };
  for (let count = 0; count < 200; count++) a.endpoint.connect(b.address, NOTHING, world.nowMs);
  world.run(3500);
  t.ok(changes.at > 900);
  t.same(
    a.downs.filter(({ reason }) => reason !== "no_answer"),
    [],
  );
});

t.test("a client that got a cookie knows that the node is busy, and sends no echoes", async (t) => {
  const causes: string[] = [];
  let probes = 0;
  const world = new LossyWorld(1, (options, services) => {
    services.handler.onSilence = (_link, cause) => causes.push(cause);
    return encrypted(PRINCIPAL)(options, { ...services, probe: () => probes++ });
  });
  const node = world.host({ linksMax: 0 });
  const client = world.host();
  // Packets without a link make the node ask their host for cookies.
  const stray = new Uint8Array(40);
  writeHeader(stray, { type: PACKET_TYPE.data, receiver: 1, number: 0 });
  for (let count = 0; count < 100; count++) node.endpoint.receive(stray, client.address, world.nowMs);
  client.endpoint.connect(node.address, NOTHING, world.nowMs);
  world.run(1000);
  t.same({ causes, probes }, { causes: ["busy"], probes: 0 });
  t.ok(
    world.runUntil(() => client.downs.length > 0, 2100),
    "but it does not wait as for an overloaded one",
  );
});

t.test("a hello that would wait gets a cookie, and its sender then repeats it slowly", async (t) => {
  const world = new LossyWorld(1, encrypted(PRINCIPAL));
  const [node, client] = [world.host(), world.host()];
  const startMs = world.nowMs;
  const screened: [seconds: number, isKept: boolean][] = [];
  world.filter = (from, to, hello) => {
    if (to.port !== node.address.port) return true;
    const seconds = Math.round((world.nowMs - startMs) / 250) / 4;
    screened.push([seconds, node.endpoint.screen(hello.slice(), from, world.nowMs, true)]);
    return false;
  };
  client.endpoint.connect(node.address, NOTHING, startMs);
  t.notOk(world.runUntil(() => client.downs.length > 0, 5900));
  t.equal(client.endpoint.tickDueMs(), startMs + 6000, "no tick is needed before it gives up");
  t.ok(world.runUntil(() => client.downs.length > 0, 200));
  t.same(screened, [
    [0, false],
    [0, true],
    [0.5, true],
    [1.5, true],
    [3.5, true],
  ]);
});

t.test("hellos without a key are not queued, and spend nobody's rate limit", async (t) => {
  const world = new LossyWorld(1, encrypted());
  const [node, sender] = [world.host(), world.host()];
  const helloOf = (credentials: Credentials): Uint8Array => {
    const sent: Uint8Array[] = [];
    world.filter = (_from, _to, datagram) => sent.push(datagram.slice()) > 0;
    sender.endpoint.connect(node.address, NOTHING, world.nowMs, credentials);
    sender.endpoint.flush(world.nowMs);
    return sent[0] ?? NOTHING;
  };
  const keyless = helloOf({ ...PRINCIPAL, secret: new Uint8Array(32) });
  t.same(
    [keyless, helloOf(PRINCIPAL)].map((hello) =>
      node.endpoint.screen(hello, sender.address, world.nowMs, false),
    ),
    [false, true],
  );
  for (let count = 0; count < 2500; count++) node.endpoint.receive(keyless, sender.address, world.nowMs);
  for (const credentials of [MEMBER, PRINCIPAL])
    node.endpoint.receive(helloOf(credentials), sender.address, world.nowMs);
  t.equal(node.accepted, 2);
});
