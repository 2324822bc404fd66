import type { Socket } from "node:dgram";
import type { Address } from "../../../core/base/seams.ts";
import { type Libc, libc } from "./libc.ts";
import { descriptorOf } from "./socket-descriptor.ts";

/** Linux constants from udp(7), ip(7) and ipv6(7). */
const SOL_UDP = 17;
const UDP_SEGMENT = 103;
const UDP_GRO = 104;
const FAMILIES = {
  ipv4: { number: 2, bytes: 16, hostOffset: 4 },
  ipv6: { number: 10, bytes: 28, hostOffset: 8 },
} as const;
const PORT_OFFSET = 2;

const ON = Int32Array.of(1);
const OFF = Int32Array.of(0);
const NAME = Buffer.alloc(FAMILIES.ipv6.bytes);
const NAME_FAMILY = new Uint16Array(NAME.buffer, NAME.byteOffset, 1);

/** Lets Linux segment one send into packets (since 4.18), and coalesce received packets (since 5.0). */
export class UdpOffload {
  readonly #libc: Libc;
  readonly #descriptor: number;

  private constructor(calls: Libc, descriptor: number) {
    this.#libc = calls;
    this.#descriptor = descriptor;
  }

  /** Undefined where the calls are unavailable. Otherwise the socket may deliver joined packets from now on. */
  static start(socket: Socket): UdpOffload | undefined {
    const descriptor = descriptorOf(socket);
    if (process.platform !== "linux" || descriptor === undefined) return undefined;
    try {
      const { setsockopt } = libc();
      // An older kernel would ignore the segment size and send a single datagram.
      if (setsockopt(descriptor, SOL_UDP, UDP_SEGMENT, OFF, 4) < 0) return undefined;
      setsockopt(descriptor, SOL_UDP, UDP_GRO, ON, 4);
      return new UdpOffload(libc(), descriptor);
    } catch {
      return undefined;
    }
  }

  /** False when nothing was sent: the socket is full, the packets exceed the path's MTU, or the driver refuses. */
  send({ host, port }: Address, packets: Uint8Array, packetBytes: number): boolean {
    const { inet_pton, sendmsg, controlBytes } = this.#libc;
    // A dual-stack socket also accepts IPv4 addresses unchanged.
    const family = host.includes(":") ? FAMILIES.ipv6 : FAMILIES.ipv4;
    NAME.fill(0);
    NAME_FAMILY[0] = family.number;
    NAME.writeUInt16BE(port, PORT_OFFSET);
    if (inet_pton(family.number, host, NAME.subarray(family.hostOffset)) !== 1) return false;
    const header = {
      name: NAME,
      nameBytes: family.bytes,
      parts: { bytes: packets, length: packets.length },
      partCount: 1,
      control: { length: controlBytes[0], level: SOL_UDP, type: UDP_SEGMENT, value: packetBytes },
      controlBytes: controlBytes[1],
      flags: 0,
    } as const;
    return sendmsg(this.#descriptor, header, 0) >= 0;
  }
}
