import t from "tap";
import { echoPacket } from "../../../../src/core/transport/echo.ts";
import { Endpoint } from "../../../../src/core/transport/endpoint.ts";
import { CipherProtection, KEY_LIFETIME } from "../../../../src/core/transport/packets/cipher-protection.ts";
import { packetsIn } from "../../../../src/core/transport/packets/joined-packets.ts";
import { PACKET_TYPE, writeHeader } from "../../../../src/core/transport/packets/packet.ts";
import { ChecksumProtection, type Protection } from "../../../../src/core/transport/packets/protection.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { SystemRandom } from "../../../../src/system/io/system-random.ts";
import { indexOf, LossyWorld, numbered } from "../../../framework/simulation/lossy-world.ts";

const crypto = new SystemCrypto();
const plain = new ChecksumProtection(crypto);
const secret = new Uint8Array(32);
const secrets = { cipher: "aes-256-gcm", sending: secret, receiving: secret } as const;
const encrypted = new CipherProtection({ crypto, keyLifetime: KEY_LIFETIME }, secrets, 0);
let number = 0;

function packet(protection: Protection, bytes: number, payload: Uint8Array = new Uint8Array(0)): Uint8Array {
  const buffer = new Uint8Array(bytes);
  writeHeader(buffer, { type: PACKET_TYPE.data, receiver: 77, number: number++ });
  buffer.set(payload, 20);
  return protection.seal(buffer, bytes - 16);
}

const split = (packets: readonly Uint8Array[]) => packetsIn(new Uint8Array(Buffer.concat(packets)), crypto);

t.test("joined packets are split into the original packets", async (t) => {
  for (const protection of [plain, encrypted])
    for (const sizes of [
      [1400],
      [61_440],
      [28, 28],
      [1392, 1392, 1392, 29],
      [8952, 8952],
      Array(64).fill(40),
    ]) {
      const packets = sizes.map((bytes) => packet(protection, bytes));
      t.strictSame(split(packets), packets);
    }
  const mixed = [echoPacket(PACKET_TYPE.echoRequest, 1200, plain), packet(encrypted, 30)];
  t.strictSame(split(mixed), mixed);
});

t.test("a value that holds a capture of its own link is not taken for joined packets", async (t) => {
  const capture = Buffer.concat([packet(plain, 100), packet(plain, 100), packet(encrypted, 100)]);
  const packets = [packet(plain, 1200, capture), packet(plain, 1200, capture)];
  t.strictSame(split(packets), packets);
  t.strictSame(split(packets.slice(1)), packets.slice(1));
});

t.test("a hello that is joined to a data packet is dropped", async (t) => {
  const sent: Uint8Array[] = [];
  let hellos = 0;
  const endpoint = () =>
    new Endpoint(
      {
        receiveBufferBytes: 2 ** 20,
        linksMax: 1,
        messageBytesMax: 1000,
        isSameHost: () => false,
        idleTimeoutMs: 1000,
      },
      {
        crypto,
        random: new SystemRandom(),
        transmit: (_to, datagram) => sent.push(datagram.slice()),
        handler: {
          judge: () => ({ kind: "ignore", count: hellos++ }),
          onUp() {},
          onPayload() {},
          onDown() {},
        },
      },
    );
  const [client, node, address] = [endpoint(), endpoint(), { host: "127.0.0.1", port: 1 }];
  client.connect(address, new Uint8Array(0), 0);
  client.flush(0);
  node.receive(Buffer.concat([packet(plain, 1200), sent[0]!]), address, 0);
  t.equal(hellos, 0);
  node.receive(sent[0]!, address, 0);
  t.equal(hellos, 1);
});

for (const loss of [0, 0.02])
  t.test(`messages of any size arrive once when ${loss} of the joined sends are lost`, async (t) => {
    let packets = 0;
    const world = new LossyWorld(
      5,
      (options, services) =>
        new Endpoint(options, {
          ...services,
          transmitJoined: (to, joined, packetBytes) => {
            packets += Math.ceil(joined.length / packetBytes) - 1;
            services.transmit(to, joined);
          },
        }),
    );
    const { a, b } = world.pair();
    world.faults = { ...world.faults, loss };
    const sent = Array.from({ length: 600 }, (_, at) =>
      numbered(at, [256, 4096, 256, 900, 65_536][at % 5] ?? 0),
    );
    for (const message of sent) a.endpoint.sendMessage(a.link, message);
    world.runUntil(() => b.payloads.length === sent.length, 60_000);
    const arrived = b.payloads.toSorted((left, right) => indexOf(left) - indexOf(right));
    t.ok(Buffer.concat(arrived).equals(Buffer.concat(sent)));
    t.notOk(b.endpoint.drops().has("bad_tag"));
    t.ok(packets > world.transmitted, `joining saved ${packets} sends, and left ${world.transmitted}`);
  });
