import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import t, { type Test } from "tap";
import { type Address, CIPHERS, type Cipher, type Network, TAG_BYTES } from "../../src/base/seams.ts";
import { BATCH_BYTES } from "../../src/daemon/sealing-batch.ts";
import { SealingThread } from "../../src/daemon/sealing-thread.ts";
import { SystemCrypto } from "../../src/io/system-crypto.ts";
import { CipherProtection } from "../../src/transport/packets/cipher-protection.ts";
import { PACKET_TYPE, writeHeader } from "../../src/transport/packets/packet.ts";
import type { LinkHandler, LinkId } from "../../src/transport/service.ts";
import { encrypted } from "../transport/encrypted-endpoint.ts";
import { SeededRandom } from "../transport/lossy-world.ts";

const [A, B] = [1, 2].map((port) => ({ host: "127.0.0.1", port })) as [Address, Address];
const crypto = new SystemCrypto();

async function until(condition: () => boolean) {
  while (!condition()) await sleep(1);
}

/** A thread that ends with the test. `passPeriod` lets its timer fire. */
function newThread(t: Test, send: Network["send"], script?: URL) {
  let passPeriod = (): void => undefined;
  const every = (_ms: number, action: () => void) => {
    passPeriod = action;
    return { cancel: () => undefined };
  };
  const thread = new SealingThread({ send }, { every }, script);
  t.teardown(() => thread.close());
  return { thread, passPeriod: () => passPeriod() };
}

async function readyThread(t: Test) {
  const sent: [Address, Uint8Array][] = [];
  const { thread, passPeriod } = newThread(t, (to, datagram) => sent.push([to, datagram.slice()]));
  await until(() => thread.takes(A, true));
  return { thread, sent, passPeriod };
}

function protectionOf(cipher: Cipher, secret: number) {
  const sending = new Uint8Array(32).fill(secret);
  const keyLifetime = { packets: 1000, ms: 1000 };
  return new CipherProtection({ crypto, keyLifetime }, { cipher, sending, receiving: sending }, 0);
}

function packet(number: number, length: number) {
  const buffer = new Uint8Array(length + TAG_BYTES).fill(number);
  writeHeader(buffer, { type: PACKET_TYPE.data, receiver: 5, number });
  return buffer;
}

t.test("packets leave in their order, with the bytes that this thread would have given them", async (t) => {
  const { thread, sent } = await readyThread(t);
  const links = CIPHERS.map((cipher, at) => [protectionOf(cipher, at), protectionOf(cipher, at)] as const);
  const expected = [];
  for (let number = 0; number < 60; number++) {
    const [to, length] = [number % 3 === 0 ? A : B, number % 2 === 0 ? 60_000 : 20 + number];
    const [there, here] = links[to === A ? 0 : 1] as (typeof links)[number];
    thread.send(to, there.unsealed(packet(number, length), length));
    expected.push([to, here.seal(packet(number, length), length)] as const);
    if (number % 20 === 0) await Promise.resolve();
  }
  t.ok(30 * 60_000 > 3 * BATCH_BYTES, "they fill several batches");
  await until(() => sent.length === expected.length);
  t.ok(expected.every(([to, bytes], at) => sent[at]?.[0] === to && Buffer.compare(bytes, sent[at][1]) === 0));
});

t.test("a prompt packet goes there only if it would overtake others", async (t) => {
  const { thread, sent } = await readyThread(t);
  t.notOk(thread.takes(A, false));
  thread.send(A, protectionOf("chacha20-poly1305", 1).unsealed(packet(0, 100), 100));
  t.same([thread.takes(A, false), thread.takes(B, false)], [true, false]);
  await until(() => sent.length === 1);
  t.notOk(thread.takes(A, false));
});

t.test("an unused thread ends, and the next background packet starts another", async (t) => {
  const { thread, sent, passPeriod } = await readyThread(t);
  passPeriod();
  t.ok(thread.takes(A, true), "it has just started");
  passPeriod();
  t.notOk(thread.takes(A, true));
  await until(() => thread.takes(A, true));
  thread.send(A, protectionOf("chacha20-poly1305", 1).unsealed(packet(0, 100), 100));
  await until(() => sent.length === 1);
});

t.test("a thread that fails leaves all further packets to this one, with a warning", async (t) => {
  const source = `import { parentPort } from "node:worker_threads";
    parentPort.on("message", () => { throw new Error("out of order"); });
    parentPort.postMessage("ready");`;
  const script = new URL(`data:text/javascript,${encodeURIComponent(source)}`);
  const { thread } = newThread(t, () => t.fail("nothing may leave in clear"), script);
  await until(() => thread.takes(A, true));
  const warned = once(process, "warning");
  thread.send(A, protectionOf("chacha20-poly1305", 1).unsealed(packet(0, 100), 100));
  await until(() => !thread.takes(A, true));
  t.match((await warned)[0].message, /out of order/);
  t.notOk(thread.takes(A, false));
});

t.test("a link gives the thread its background messages, and they arrive", async (t) => {
  let [nowMs, threaded, direct] = [0, 0, 0];
  let link: LinkId | undefined;
  const received: Uint8Array[] = [];
  const inFlight: (() => void)[] = [];
  const toB = (datagram: Uint8Array) => {
    const copy = datagram.slice();
    inFlight.push(() => receiver.receive(copy, A, nowMs));
  };
  const { thread: sealer } = newThread(t, (_to, datagram) => {
    threaded += datagram.length;
    toB(datagram);
  });
  const options = {
    receiveBufferBytes: 2 ** 22,
    linksMax: 1,
    messageBytesMax: 2 ** 20,
    isSameHost: () => false,
    idleTimeoutMs: 60_000,
  };
  const handler: LinkHandler = {
    admit: () => ({ kind: "accept", reply: new Uint8Array(), replaces: [] }),
    onUp: (id, _body, _from, isInitiator) => {
      if (isInitiator) link = id;
    },
    onPayload: (_id, payload) => received.push(payload.slice()),
    onDown: () => t.fail("the link stays up"),
  };
  const deps = { random: new SeededRandom(1), crypto, handler };
  const sender = encrypted()(options, {
    ...deps,
    sealer,
    transmit: (_to, datagram) => {
      direct += datagram.length;
      toB(datagram);
    },
  });
  const receiver = encrypted()(options, {
    ...deps,
    transmit: (_to, datagram) => {
      const copy = datagram.slice();
      inFlight.push(() => sender.receive(copy, B, nowMs));
    },
  });
  const runUntil = (condition: () => boolean) =>
    until(() => {
      nowMs += 0.1;
      for (const deliver of inFlight.splice(0)) deliver();
      for (const endpoint of [sender, receiver]) {
        endpoint.tick(nowMs);
        endpoint.flush(nowMs);
      }
      return condition();
    });
  sender.connect(B, new Uint8Array(), nowMs);
  await runUntil(() => link !== undefined && sealer.takes(B, true));
  const message = new SeededRandom(2).bytes(200_000);
  sender.sendMessage(link as LinkId, message, undefined, "background");
  await runUntil(() => received.length === 1);
  t.equal(Buffer.compare(message, received[0] as Uint8Array), 0);
  t.ok(threaded > message.length && direct < message.length / 10, `${threaded} and ${direct} bytes`);
});
