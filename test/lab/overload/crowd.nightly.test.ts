import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { isPrincipalsHello } from "../../../src/core/transport/handshake/sealed-handshake.ts";
import type { TransportFactory } from "../../../src/core/transport/service.ts";
import { decodeRequest } from "../../../src/core/wire/client-codec.ts";
import { FIRST_ADMIN, openEndpoint } from "../../../src/lab/world/encrypted-transport.ts";
import { watchedTransport } from "../../../src/lab/world/watched-transport.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { SlowCluster } from "../../framework/simulation/slow-cluster.ts";

const VALUE = new Uint8Array(12_000);

/** Clients that each make one put at a time. Returns what those at the leader and at a follower did once all had begun. */
async function crowd(sizes: readonly [atLeader: number, atFollower: number]) {
  const cluster = new SlowCluster({ seed: 1, crypto: new SystemCrypto(), settle: settledPromises }, {});
  const { host, members } = cluster;
  const counts = sizes.map(() => ({ puts: 0, pings: 0, linksLost: 0 }));
  let isCounting = false;
  const story = async () => {
    await host.sleep(2000);
    for (const [index, count] of counts.entries()) {
      const member = present(
        members.find(({ isServing }) => isServing === (index === 0)),
        "one member leads",
      );
      const watcher = {
        onPayload: () => {},
        onQueued: (payload: Uint8Array) => {
          const request = decodeRequest(payload);
          if (isCounting && typeof request !== "string" && request.kind === "ping") count.pings++;
        },
        onDown: () => void count.linksLost++,
      };
      for (let left = sizes[index] ?? 0; left > 0; left--) {
        const client = cluster.client(FIRST_ADMIN, [member], watchedTransport(openEndpoint, watcher));
        const loop = async () => {
          for (;;) {
            await client.put("key", VALUE);
            if (isCounting) count.puts++;
          }
        };
        loop().catch(cluster.scheduler.fail);
        await host.sleep(5);
      }
    }
    await host.sleep(1000);
    isCounting = true;
    await host.sleep(5000);
  };
  await cluster.play(story());
  return counts as [(typeof counts)[0], (typeof counts)[0]];
}

t.test("a crowd waits without probes, and the clients of a follower get their shares too", async (t) => {
  const [direct, forwarded] = await crowd([150, 15]);
  const seen = JSON.stringify({ direct, forwarded });
  t.ok(direct.puts > 150 && direct.puts < 150 * 20, `each put waits longer than a probe would: ${seen}`);
  t.ok(direct.pings <= direct.puts / 50, seen);
  t.same([direct.linksLost, forwarded.linksLost], [0, 0]);
  t.ok(forwarded.puts / 15 >= (0.7 * direct.puts) / 150, seen);
});

t.test("a crowd that connects at once is served with few hellos, and loses no link", async (t) => {
  const CLIENTS = 1200;
  const cluster = new SlowCluster({ seed: 1, crypto: new SystemCrypto(), settle: settledPromises }, {});
  const seen = { hellos: 0, linksLost: 0 };
  const counting: TransportFactory = (options, { transmit, ...services }) =>
    openEndpoint(options, {
      ...services,
      transmit: (to, datagram) => {
        if (isPrincipalsHello(datagram)) seen.hellos++;
        transmit(to, datagram);
      },
    });
  const open = watchedTransport(counting, { onPayload: () => {}, onDown: () => void seen.linksLost++ });
  const story = async () => {
    await cluster.host.sleep(2000);
    const leader = present(
      cluster.members.find(({ isServing }) => isServing),
      "one member leads",
    );
    const clients = Array.from({ length: CLIENTS }, () => cluster.client(FIRST_ADMIN, [leader], open));
    await Promise.all(clients.map((client) => client.put("key", "", { timeoutMs: 20_000 })));
    t.ok(leader.isServing, "the leader is the same");
  };
  await cluster.play(story());
  t.ok(seen.hellos < 4 * CLIENTS, `${seen.hellos} hellos`);
  t.equal(seen.linksLost, 0);
});
