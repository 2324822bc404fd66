import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { type Address, TAG_BYTES } from "../../../src/core/base/seams.ts";
import {
  numberOf,
  PACKET_OFFSET,
  PACKET_TYPE,
  receiverOf,
  writeHeader,
} from "../../../src/core/transport/packets/packet.ts";
import { ChecksumProtection } from "../../../src/core/transport/packets/protection.ts";
import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

/** Kinds of hostile datagrams, in equal shares. */
export const HOSTILE_KINDS = ["random", "truncated", "replayed", "mutated", "sealed", "forged"] as const;
export type HostileKind = (typeof HOSTILE_KINDS)[number];

const RANDOM_BYTES_MAX = 1_500;
/** The size of an acknowledgement block with one range, which is the usual one. */
const ACK_BLOCK_BYTES = 11;
/** How many of the latest datagrams are kept as material. */
const RECORDED_MAX = 400;

/**
 * A relay between a client and one node that keeps the genuine datagrams of both directions. The hostile ones
 * are made from them. It can also send in the client's place.
 */
export class Recorder {
  readonly address: Address;
  #recorded: readonly Uint8Array[] = [];
  /** The client's last data packets. */
  #spoken: readonly Uint8Array[] = [];
  /** The last forged packet number for each connection id. */
  readonly #forgedNumbers = new Map<number, number>();
  readonly #inside: Socket;
  readonly #outside: Socket;

  private constructor(address: Address, inside: Socket, outside: Socket) {
    this.address = address;
    this.#inside = inside;
    this.#outside = outside;
  }

  static async open(node: Address): Promise<Recorder> {
    const inside = await boundSocket();
    const outside = await boundSocket();
    const recorder = new Recorder({ host: "127.0.0.1", port: inside.address().port }, inside, outside);
    let clientPort = 0;
    inside.on("message", (datagram, from) => {
      clientPort = from.port;
      recorder.#recorded = kept(recorder.#recorded, datagram);
      if (datagram[PACKET_OFFSET.type] === PACKET_TYPE.data)
        recorder.#spoken = kept(recorder.#spoken, datagram);
      outside.send(datagram, node.port, node.host);
    });
    outside.on("message", (datagram) => {
      recorder.#recorded = kept(recorder.#recorded, datagram);
      if (clientPort !== 0) inside.send(datagram, clientPort, "127.0.0.1");
    });
    return recorder;
  }

  get recorded(): readonly Uint8Array[] {
    return this.#recorded;
  }

  /** A changed copy of something that the client sent, with a new packet number and a right checksum. */
  forge(random: SeededRandom): Uint8Array {
    const genuine = random.pick(this.#spoken.slice(-20));
    const packet = genuine.slice(0, genuine.length - TAG_BYTES);
    // Mutate mostly after the acknowledgements: damage to them gets the packet dropped before deeper code sees it.
    const from = PACKET_OFFSET.payload + (random.isLucky(0.8) ? ACK_BLOCK_BYTES : 0);
    packet.subarray(from).set(mutated(packet.subarray(from), random));
    // The number must be new on this link, or the node drops the packet as a copy.
    const receiver = receiverOf(genuine);
    const number = Math.max(numberOf(genuine), this.#forgedNumbers.get(receiver) ?? 0) + 1;
    this.#forgedNumbers.set(receiver, number);
    writeHeader(packet, { type: PACKET_TYPE.data, receiver, number });
    return sealed(packet);
  }

  /** Sends from the address that the node knows as the client's. */
  inject(datagram: Uint8Array, node: Address): void {
    this.#outside.send(datagram, node.port, node.host);
  }

  close(): void {
    this.#inside.close();
    this.#outside.close();
  }
}

/** A socket that discards everything it receives. */
export class Sink {
  readonly address: Address;
  readonly #socket: Socket;

  private constructor(socket: Socket) {
    this.#socket = socket;
    this.address = { host: "127.0.0.1", port: socket.address().port };
  }

  static async open(): Promise<Sink> {
    const socket = await boundSocket();
    socket.on("message", () => undefined);
    return new Sink(socket);
  }

  close(): void {
    this.#socket.close();
  }
}

function kept(recorded: readonly Uint8Array[], datagram: Uint8Array): readonly Uint8Array[] {
  return [...recorded.slice(-RECORDED_MAX), Uint8Array.from(datagram)];
}

function sealed(packet: Uint8Array): Uint8Array {
  const buffer = new Uint8Array(packet.length + TAG_BYTES);
  buffer.set(packet);
  return new ChecksumProtection(new SystemCrypto()).seal(buffer, packet.length);
}

function hostileDatagram(kind: HostileKind, recorder: Recorder, random: SeededRandom): Uint8Array {
  const genuine = random.pick(recorder.recorded);
  switch (kind) {
    case "random":
      return random.bytes(random.below(RANDOM_BYTES_MAX));
    case "truncated":
      return genuine.slice(0, random.below(genuine.length));
    case "replayed":
      return genuine;
    case "mutated":
      return mutated(genuine, random);
    case "sealed":
      // The checksum is right again, so that the fault lies deeper, in headers and frames.
      return sealed(mutated(genuine.slice(0, Math.max(16, genuine.length - TAG_BYTES)), random));
    case "forged":
      return recorder.forge(random);
  }
}

function mutated(genuine: Uint8Array, random: SeededRandom): Uint8Array {
  const changed = Uint8Array.from(genuine);
  const count = random.between(1, 4);
  for (let change = 0; change < count && changed.length > 0; change++) {
    // Half of the changes hit the front, where headers and lengths stand.
    const reach = random.isLucky(0.5) ? Math.min(64, changed.length) : changed.length;
    changed[random.below(reach)] = random.below(256);
  }
  return changed;
}

export interface BarrageResult {
  readonly sent: number;
  /**
   * Datagrams that came back, and their bytes. A sender that has not been proven genuine should get no
   * answer.
   */
  readonly answers: number;
  readonly answeredBytes: number;
  readonly sentBytes: number;
}

/**
 * Sends `count` hostile datagrams to the node. The forged ones come from a client's own address, and reach
 * the decoders of messages. All others come from a socket that the node does not know.
 * `burst` are sent at a time. With more, a full socket buffer would drop most of them.
 */
export async function barrage(
  node: Address,
  count: number,
  material: { readonly recorder: Recorder; readonly random: SeededRandom },
  burst: number,
): Promise<BarrageResult> {
  const socket = await boundSocket();
  let answers = 0;
  let answeredBytes = 0;
  let sentBytes = 0;
  socket.on("message", (datagram) => {
    answers += 1;
    answeredBytes += datagram.length;
  });
  for (let sent = 0; sent < count; sent++) {
    const kind = HOSTILE_KINDS[sent % HOSTILE_KINDS.length] as HostileKind;
    const datagram = hostileDatagram(kind, material.recorder, material.random);
    if (kind === "forged") material.recorder.inject(datagram, node);
    else {
      sentBytes += datagram.length;
      socket.send(datagram, node.port, node.host);
    }
    if (sent % burst === burst - 1) await sleep(2);
  }
  await sleep(500);
  socket.close();
  return { sent: count, answers, answeredBytes, sentBytes };
}

async function boundSocket(): Promise<Socket> {
  const socket = createSocket("udp4");
  socket.bind(0, "127.0.0.1");
  await once(socket, "listening");
  return socket;
}
