import { spawnSync } from "node:child_process";
import { createSocket, type Socket } from "node:dgram";
import { EventEmitter, once } from "node:events";
import t from "tap";
import type { Address } from "../../../src/core/base/seams.ts";
import {
  BindError,
  FULL_PACKETS_BEFORE_OFFLOAD,
  openUdpNetwork,
  UdpNetwork,
} from "../../../src/system/io/udp-network.ts";
import { moduleAt } from "../../framework/repository.ts";

async function pairOf(t: { teardown(action: () => void): unknown }, host: string): Promise<UdpNetwork[]> {
  const networks = [await openUdpNetwork({ host, port: 0 }), await openUdpNetwork({ host, port: 0 })];
  t.teardown(() => {
    for (const network of networks) network.close();
  });
  return networks;
}

function received(network: UdpNetwork, count: number): Promise<{ bytes: Uint8Array; from: Address }[]> {
  return new Promise((resolve) => {
    const datagrams: { bytes: Uint8Array; from: Address }[] = [];
    network.onDatagram((bytes, from) => {
      datagrams.push({ bytes, from });
      if (datagrams.length === count) resolve(datagrams);
    });
  });
}

for (const host of ["127.0.0.1", "::1"]) {
  t.test(`${host}: the buffer may be changed as soon as send returns`, async (t) => {
    const [a, b] = (await pairOf(t, host)) as [UdpNetwork, UdpNetwork];
    const arrived = received(b, 20);
    const buffer = new Uint8Array(61_440);
    for (let index = 0; index < 20; index++) {
      buffer.fill(index);
      a.send(b.local, buffer.subarray(0, 1000));
    }
    buffer.fill(99);
    for (const [index, { bytes, from }] of (await arrived).entries()) {
      t.ok(bytes.length === 1000 && bytes.every((byte) => byte === index));
      t.same(from, a.local);
    }
    t.match([a.counters, b.counters], [{ sentBytes: 20_000 }, { sentBytes: 0, receivedBytes: 20_000 }]);
  });
}

for (const [from, to] of [
  ["::", "127.0.0.1"],
  ["127.0.0.1", "127.0.0.1"],
  ["::", "::1"],
] as const) {
  const skip = process.platform !== "linux" && "only Linux joins packets";
  t.test(
    `${from} to ${to}: busy networks pass joined packets as one, and others get them one by one`,
    { skip },
    async (t) => {
      // A new copy of the module has counted no packets, like a new process.
      const fresh = await import(`../../../src/system/io/udp-network.js?${from}-${to}`);
      const open: typeof openUdpNetwork = fresh.openUdpNetwork;
      const joining = { joinsPackets: true };
      const sender = await open({ host: from, port: 0 }, joining);
      const busy = await open({ host: to, port: 0 }, joining);
      const late = await open({ host: to, port: 0 }, joining);
      const other = await open({ host: to, port: 0 });
      for (const network of [sender, busy, late, other]) t.teardown(() => network.close());
      const lengths = new Map([busy, late, other].map((network) => [network, [] as number[]]));
      for (const [network, list] of lengths) network.onDatagram((bytes) => list.push(bytes.length));
      const exchange = async (receiver: UdpNetwork, bytes: number, packetBytes: number) => {
        const before = receiver.counters.receivedBytes;
        sender.sendJoined?.(receiver.local, new Uint8Array(bytes), packetBytes);
        while (receiver.counters.receivedBytes < before + bytes) await new Promise(setImmediate);
        return lengths.get(receiver)?.splice(0);
      };

      t.same(await exchange(busy, 3000, 1200), [1200, 1200, 600]);
      for (let sent = 0; sent < FULL_PACKETS_BEFORE_OFFLOAD; sent++) await exchange(busy, 3000, 1200);
      t.same(await exchange(busy, 3000, 1400), [3000]);
      await exchange(late, 3000, 1400);
      t.same(
        await exchange(late, 3000, 1400),
        [3000],
        "in a busy process, one full packet is enough for a socket",
      );
      t.same(await exchange(other, 3000, 1400), [1400, 1400, 200]);
      t.equal(
        (await exchange(busy, 150 * 30, 30))?.length,
        150,
        "the kernel refuses so many, so they leave one by one",
      );
    },
  );
}

for (const [listen, host] of [
  ["127.0.0.1", "127.0.0.1"],
  ["::", "127.0.0.1"],
  ["::", "::1"],
] as const) {
  t.test(
    `${listen} to ${host}: a connected socket learns that the port of a closed peer refuses`,
    { skip: process.platform !== "linux" && "only Linux has such sockets" },
    async (t) => {
      const own = await openUdpNetwork({ host: listen, port: 0 });
      t.teardown(() => own.close());
      const peer = await openUdpNetwork({ host, port: 0 });
      const refusals = new EventEmitter();
      own.connectTo(peer.local, () => refusals.emit("refused"));
      peer.close();
      own.send(peer.local, Uint8Array.of(1));
      await t.resolves(once(refusals, "refused"));
    },
  );

  t.test(
    `${host} to ${listen}: a sender with a reserved buffer passes a burst that overflows the socket`,
    { skip: process.platform !== "linux" && "only Linux reserves buffers" },
    async (t) => {
      const node = await openUdpNetwork({ host: listen, port: 0 });
      t.teardown(() => node.close());
      const [member, burster] = (await pairOf(t, host)) as [UdpNetwork, UdpNetwork];
      const to = { host, port: node.local.port };
      const senders: Address[] = [];
      node.onDatagram((_bytes, from) => senders.push(from));
      const heard = async (): Promise<number> => {
        const place = (): number => senders.findIndex(({ port }) => port === member.local.port);
        while (place() < 0) await new Promise(setImmediate);
        return place();
      };
      const release = node.connectTo(member.local, () => undefined);
      const datagram = new Uint8Array(4000);
      for (let bytes = 0; bytes <= node.receiveBufferBytes; bytes += datagram.length)
        burster.send(to, datagram);
      member.send(to, datagram);
      const place = await heard();
      t.ok(place <= 32, `${place} datagrams came first`);
      t.same(senders[place], member.local);
      const rival = createSocket({ type: host === "::1" ? "udp6" : "udp4", reuseAddr: true }).bind(
        to.port,
        host,
      );
      t.teardown(() => rival.close());
      await t.rejects(once(rival, "listening"), { code: "EADDRINUSE" });
      release();
      senders.length = 0;
      const again = setInterval(() => member.send(to, datagram), 5);
      t.teardown(() => clearInterval(again));
      t.same(senders[await heard()], member.local, "afterwards it uses the common buffer");
    },
  );
}

/** Acts like node:dgram with a full kernel buffer: it keeps each datagram uncopied, and sends it later. */
class FullSocket extends EventEmitter {
  readonly kept: Uint8Array[] = [];

  getSendQueueCount = () => this.kept.length;
  getSendQueueSize = () => this.kept.reduce((sum, datagram) => sum + datagram.length, 0);
  getRecvBufferSize = () => 0;
  getSendBufferSize = () => 0;
  address = () => ({ address: "127.0.0.1", port: 1, family: "IPv4" });
  send = (datagram: Uint8Array) => this.kept.push(datagram);
}

t.test("a datagram that the kernel does not take at once leaves as it was", async (t) => {
  const socket = new FullSocket();
  const network = new UdpNetwork(socket as unknown as Socket, "ipv4");
  const buffer = new Uint8Array(1000);
  for (let round = 0; round < 2; round++) {
    for (let index = 1; index <= 3; index++) network.send(network.local, buffer.fill(index));
    buffer.fill(99);
    t.same(
      socket.kept.map((datagram) => [datagram.length, datagram[0], datagram[999]]),
      [1, 2, 3].map((index) => [1000, index, index]),
    );
    const earlier = socket.kept.splice(0);
    network.send(network.local, buffer);
    t.equal(earlier[0]?.[0], 1, "not even when the socket has capacity again");
    socket.kept.length = 0;
  }
});

t.test("the receive buffer that was granted is known", async (t) => {
  const [a] = (await pairOf(t, "127.0.0.1")) as [UdpNetwork];
  t.ok(a.receiveBufferBytes >= 212_992);
});

t.test("errors of single datagrams are counted, never thrown, and the socket goes on", async (t) => {
  const [a, b] = (await pairOf(t, "127.0.0.1")) as [UdpNetwork, UdpNetwork];
  const gone = await openUdpNetwork({ host: "127.0.0.1", port: 0 });
  gone.close();
  gone.close();
  gone.send(a.local, Uint8Array.of(1));
  const arrived = received(b, 1);
  for (let count = 0; count < 50; count++) a.send(gone.local, Uint8Array.of(1));
  a.send({ host: "127.0.0.1", port: 0 }, Uint8Array.of(1));
  a.send({ host: "no address", port: 9 }, Uint8Array.of(1));
  a.send({ host: "::1", port: 9 }, Uint8Array.of(1));
  a.send(b.local, new Uint8Array(65_508));
  a.send(b.local, Uint8Array.of(7));
  t.same((await arrived)[0]?.bytes, Buffer.of(7));
  t.ok(a.counters.sendErrors >= 3, `${a.counters.sendErrors}`);
});

t.test("an address that cannot be had is refused with its reason", async (t) => {
  const [a] = (await pairOf(t, "127.0.0.1")) as [UdpNetwork];
  const cases: readonly (readonly [Address, string])[] = [
    [a.local, "EADDRINUSE"],
    [{ host: "192.0.2.77", port: 0 }, "EADDRNOTAVAIL"],
    [{ host: "localhost", port: 0 }, "EINVAL"],
  ];
  for (const [address, code] of cases) {
    const error: unknown = await openUdpNetwork(address).then(
      (network) => network.close(),
      (cause: unknown) => cause,
    );
    t.ok(error instanceof BindError);
    t.match(error, { code, address });
  }
});

/** Runs in a network namespace, where it may change addresses. Prints who answered, and who else could bind the port. */
const TWO_ADDRESSES = `
  import { execFileSync } from "node:child_process";
  import { createSocket } from "node:dgram";
  import { once } from "node:events";
  import { openUdpNetwork } from ${JSON.stringify(moduleAt(import.meta, "../../../src/system/io/udp-network.ts"))};
  const ip = (words) => execFileSync("ip", words.split(" "));
  ip("link set lo up");
  ip("address add 10.9.0.1/32 dev lo");
  const node = await openUdpNetwork({ host: "::", port: 7400 });
  node.onDatagram((bytes, from) => node.send(from, bytes));
  const client = createSocket("udp4");
  await once(client.bind(0, "127.0.0.1"), "listening");
  const ask = async (host) => {
    client.send("?", 7400, host);
    return (await once(client, "message"))[1].address;
  };
  const seen = [await ask("10.9.0.1")];
  ip("address add 10.9.0.2/32 dev lo");
  node.followAddresses();
  seen.push(await ask("10.9.0.2"), await ask("127.0.0.1"));
  for (const host of ["10.9.0.2", "127.0.0.2", "0.0.0.0"]) {
    const rival = createSocket({ type: "udp4", reuseAddr: true }).bind(7400, host);
    seen.push(await once(rival, "listening").then(() => "taken", ({ code }) => code));
  }
  console.log(seen.join(" "));
  process.exit();
`;
const hasNamespaces = spawnSync("unshare", ["-rn", "ip", "link"]).status === 0;

t.test(
  "a listener answers from the address that was asked, also a new one, and shares its port with nobody",
  { skip: !hasNamespaces && "unshare and ip cannot make a network namespace here" },
  async (t) => {
    const argv = ["-rn", process.execPath, "--input-type=module", "-e", TWO_ADDRESSES];
    const { stdout, stderr } = spawnSync("unshare", argv, { encoding: "utf8", timeout: 60_000 });
    t.equal(stdout + stderr, "10.9.0.1 10.9.0.2 127.0.0.1 EADDRINUSE EADDRINUSE EADDRINUSE\n");
  },
);
