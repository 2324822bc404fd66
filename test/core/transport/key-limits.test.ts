import t from "tap";
import { CIPHERS, type Cipher } from "../../../src/core/base/seams.ts";
import { KEY_LIFETIME } from "../../../src/core/transport/packets/cipher-protection.ts";
import { encrypted } from "../../framework/simulation/encrypted-endpoint.ts";
import { LossyWorld, numbered } from "../../framework/simulation/lossy-world.ts";

const keyLifetime = { ...KEY_LIFETIME, packets: 50, aesPacketsMax: 100, failuresMax: 10 };

function linked(cipher: Cipher) {
  const world = new LossyWorld(1, (options, services) => encrypted()(options, { ...services, keyLifetime }));
  Object.defineProperty(world.crypto, "lacksChaCha", { value: cipher === "aes-256-gcm" });
  const { a, b } = world.pair();
  const send = (count: number, method: "sendMessage" | "sendDatagram"): void => {
    for (let index = 0; index < count; index++) {
      a.endpoint[method](a.link, numbered(index, 10));
      world.run(1);
    }
  };
  return { world, a, b, send };
}

t.test("the default limits are within those of RFC 9001", async (t) => {
  const { packets, aesPacketsMax, failuresMax } = KEY_LIFETIME;
  t.ok(packets < aesPacketsMax && aesPacketsMax < 2 ** 23 && failuresMax <= 2 ** 36);
});

for (const cipher of CIPHERS) {
  const isLimited = cipher === "aes-256-gcm";

  t.test(
    `${cipher}: a key that cannot be updated ${isLimited ? "ends its link" : "stays in use"}`,
    async (t) => {
      const { world, a, b, send } = linked(cipher);
      world.filter = (from) => from.port === a.address.port;
      send(200, "sendDatagram");
      t.same(
        a.downs.map(({ reason }) => reason),
        isLimited ? ["key_limit"] : [],
      );
      t.equal(b.payloads.length < keyLifetime.aesPacketsMax, isLimited);
    },
  );

  t.test(`${cipher}: key updates keep a busy link up, but do not reset its failed decryptions`, async (t) => {
    const { world, a, b, send } = linked(cipher);
    let damaged = 0;
    world.filter = (from, _to, datagram) => {
      if (from.port === a.address.port && damaged-- > 0) datagram.fill(0, -16);
      return true;
    };
    damaged = keyLifetime.failuresMax - 1;
    send(500, "sendMessage");
    t.same([b.payloads.length, a.downs, b.downs], [500, [], []]);
    damaged = 1;
    send(20, "sendMessage");
    t.same([b.payloads.length, b.downs[0]?.reason], [500, "key_limit"]);
  });
}
