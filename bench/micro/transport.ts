import { MESSAGE_BYTES_MAX } from "../../src/core/base/limits.ts";
import type { Address } from "../../src/core/base/seams.ts";
import { Endpoint } from "../../src/core/transport/endpoint.ts";
import type { Credentials, Keyring } from "../../src/core/transport/handshake/keyring.ts";
import type { LinkHandler, LinkId } from "../../src/core/transport/service.ts";
import type { MicroCase, MicroSuite } from "./micro-case.ts";
import { CRYPTO, fixedRandom } from "./seams.ts";

const RECEIVE_BUFFER_BYTES = 4 * 1024 * 1024;
const ROUNDS_MAX = 100_000;
const NOTHING = new Uint8Array(0);

const PAIR = CRYPTO.keyPair(new Uint8Array(32).fill(1));
const KEYRING: Keyring = { pairs: [PAIR], clusterKeys: [new Uint8Array(32)], principalKeys: () => [] };
const MEMBER: Credentials = { kind: "node", key: PAIR.publicKey };

/** Two endpoints whose datagrams change hands in memory: the transport's own cost, without a kernel. */
class Loopback {
  readonly #left: Endpoint;
  readonly #right: Endpoint;
  readonly #toLeft: Uint8Array[] = [];
  readonly #toRight: Uint8Array[] = [];
  readonly #leftAddress: Address = { host: "127.0.0.1", port: 1 };
  readonly #rightAddress: Address = { host: "127.0.0.1", port: 2 };
  #link: LinkId | undefined;
  #received = 0;
  #nowMs = 0;

  constructor(isSameHost: boolean, credentials?: Credentials) {
    const endpoint = (seed: number, queue: Uint8Array[], handler: LinkHandler): Endpoint =>
      new Endpoint(
        {
          receiveBufferBytes: RECEIVE_BUFFER_BYTES,
          linksMax: 4,
          messageBytesMax: MESSAGE_BYTES_MAX,
          isSameHost: () => isSameHost,
          idleTimeoutMs: 60_000,
        },
        {
          random: fixedRandom(seed),
          crypto: CRYPTO,
          transmit: (_to, datagram) => queue.push(datagram.slice()),
          handler,
          keyring: credentials === undefined ? undefined : KEYRING,
        },
      );
    this.#left = endpoint(1, this.#toRight, this.#handler());
    this.#right = endpoint(2, this.#toLeft, this.#handler());
    const link = this.#left.connect(this.#rightAddress, NOTHING, 0, credentials);
    for (let round = 0; this.#link === undefined && round < ROUNDS_MAX; round++) this.#round();
    if (this.#link !== link) throw new Error("the link did not come up");
  }

  /** Sends `count` messages and goes on until all have arrived. */
  deliver(payload: Uint8Array, count: number): void {
    const goal = this.#received + count;
    let unsent = count;
    for (let round = 0; this.#received < goal; round++) {
      if (round === ROUNDS_MAX) throw new Error("the messages did not arrive");
      while (unsent > 0 && this.#left.sendMessage(this.#link as LinkId, payload)) unsent--;
      this.#round();
    }
  }

  #round(): void {
    this.#nowMs += 0.05;
    this.#left.flush(this.#nowMs);
    for (const datagram of this.#toRight.splice(0)) {
      this.#right.receive(datagram, this.#leftAddress, this.#nowMs);
    }
    this.#right.flush(this.#nowMs);
    for (const datagram of this.#toLeft.splice(0)) {
      this.#left.receive(datagram, this.#rightAddress, this.#nowMs);
    }
    this.#left.tick(this.#nowMs);
    this.#right.tick(this.#nowMs);
  }

  #handler(): LinkHandler {
    return {
      judge: () => ({ kind: "accept", reply: NOTHING, replaces: [] }),
      onUp: (link, _body, _from, initiator) => {
        if (initiator) this.#link = link;
      },
      onPayload: () => {
        this.#received++;
      },
      onDown: (_link, reason) => {
        throw new Error(`the link went down: ${reason}`);
      },
    };
  }
}

function deliverCase(loopback: Loopback, name: string, payloadBytes: number, count: number): MicroCase {
  const payload = new Uint8Array(payloadBytes).fill(7);
  return { kind: "sync", name, operations: count, run: () => loopback.deliver(payload, count) };
}

/** The speed of an encrypted link relative to a plain one. */
function encryptedCase(isSameHost: boolean, name: string, payloadBytes: number, count: number): MicroCase {
  const payload = new Uint8Array(payloadBytes).fill(7);
  const plain = new Loopback(isSameHost);
  const encrypted = new Loopback(isSameHost, MEMBER);
  return {
    kind: "ratio",
    name,
    run: () => encrypted.deliver(payload, count),
    against: () => plain.deliver(payload, count),
  };
}

/** Messages from one endpoint to another and their acknowledgements back, per message. */
export async function openTransportSuite(): Promise<MicroSuite> {
  const sameHost = new Loopback(true);
  const acrossHosts = new Loopback(false);
  return {
    name: "transport",
    cases: [
      deliverCase(sameHost, "300 B message, alone", 300, 1),
      deliverCase(sameHost, "300 B messages, 64 a round", 300, 64),
      deliverCase(sameHost, "16 KiB messages, 16 a round", 16 * 1024, 16),
      deliverCase(acrossHosts, "300 B messages, 64 a round, 1,200 B datagrams", 300, 64),
      deliverCase(acrossHosts, "4 KiB messages, 64 a round, 1,200 B datagrams", 4096, 64),
      deliverCase(acrossHosts, "1 MiB message in 1,200 B datagrams", 1024 * 1024, 1),
      encryptedCase(true, "encrypted, 300 B message, alone", 300, 1),
      encryptedCase(true, "encrypted, 300 B messages, 64 a round", 300, 64),
      encryptedCase(true, "encrypted, 300 B messages, 256 a round", 300, 256),
      encryptedCase(true, "encrypted, 16 KiB messages, 16 a round", 16 * 1024, 16),
      encryptedCase(false, "encrypted, 300 B, 64 a round, 1,200 B datagrams", 300, 64),
    ],
    close: async () => undefined,
  };
}
