/** A UDP datagram in a capture. */
export interface CapturedDatagram {
  /** ms since the epoch. */
  readonly wallMs: number;
  /** `HOST:PORT` */
  readonly from: string;
  readonly to: string;
  readonly bytes: Uint8Array;
}

const FILE_HEADER_BYTES = 24;
const RECORD_HEADER_BYTES = 16;
const MICROSECONDS = 0xa1b2c3d4;
const NANOSECONDS = 0xa1b23c4d;
const NEXT_GENERATION = 0x0a0d0d0a;
/** Bytes before the IP header, by link type: none, BSD loopback, Ethernet, raw IP, and Linux's "any" device. */
const LINK_BYTES: ReadonlyMap<number, number> = new Map([
  [0, 4],
  [1, 14],
  [12, 0],
  [101, 0],
  [113, 16],
  [228, 0],
  [229, 0],
  [276, 20],
]);
const UDP = 17;
const UDP_HEADER_BYTES = 8;
const IPV6_HEADER_BYTES = 40;

/**
 * Yields the UDP datagrams of a `tcpdump -w` file, skipping fragments and other packets. Throws an Error with
 * advice for any other file format. Source: draft-ietf-opsawg-pcap.
 */
export function* datagramsOf(file: Uint8Array): Generator<CapturedDatagram> {
  const view = new DataView(file.buffer, file.byteOffset, file.length);
  if (file.length < FILE_HEADER_BYTES)
    throw new Error("it is not a capture: create one with tcpdump -w FILE udp");
  const magic = view.getUint32(0);
  if (magic === NEXT_GENERATION) {
    throw new Error("it is in pcapng format: convert it with editcap -F pcap IN OUT");
  }
  const isLittle = [MICROSECONDS, NANOSECONDS].includes(view.getUint32(0, true));
  const unit = view.getUint32(0, isLittle);
  if (unit !== MICROSECONDS && unit !== NANOSECONDS)
    throw new Error("it is not a capture: create one with tcpdump -w FILE udp");
  const linkType = view.getUint32(20, isLittle) & 0xffff;
  const linkBytes = LINK_BYTES.get(linkType);
  if (linkBytes === undefined)
    throw new Error(`link type ${linkType} is not supported: capture on an IP device`);
  for (let at = FILE_HEADER_BYTES; at + RECORD_HEADER_BYTES <= file.length;) {
    const fraction = view.getUint32(at + 4, isLittle) / (unit === MICROSECONDS ? 1e3 : 1e6);
    const wallMs = view.getUint32(at, isLittle) * 1000 + fraction;
    const start = at + RECORD_HEADER_BYTES;
    at = start + view.getUint32(at + 8, isLittle);
    const datagram = datagramIn(file.subarray(start + linkBytes, at));
    if (datagram !== undefined) yield { wallMs, ...datagram };
  }
}

function datagramIn(packet: Uint8Array): Omit<CapturedDatagram, "wallMs"> | undefined {
  const version = (packet[0] ?? 0) >> 4;
  const isV6 = version === 6;
  const headerBytes = isV6 ? IPV6_HEADER_BYTES : ((packet[0] ?? 0) & 0xf) * 4;
  if ((version !== 4 && !isV6) || packet.length < headerBytes + UDP_HEADER_BYTES) return undefined;
  const view = new DataView(packet.buffer, packet.byteOffset, packet.length);
  const isFragment = !isV6 && (view.getUint16(6) & 0x3fff) !== 0;
  if (packet[isV6 ? 6 : 9] !== UDP || isFragment) return undefined;
  const [source, destination, bytes] = isV6 ? [8, 24, 16] : [12, 16, 4];
  const endpoint = (address: number, port: number): string => {
    const host = hostOf(packet.subarray(address, address + bytes));
    return `${host}:${view.getUint16(headerBytes + port)}`;
  };
  return {
    from: endpoint(source, 0),
    to: endpoint(destination, 2),
    bytes: packet.subarray(headerBytes + UDP_HEADER_BYTES, headerBytes + view.getUint16(headerBytes + 4)),
  };
}

function hostOf(address: Uint8Array): string {
  if (address.length === 4) return address.join(".");
  const groups = Array.from({ length: 8 }, (_, index) => {
    return (((address[2 * index] ?? 0) << 8) | (address[2 * index + 1] ?? 0)).toString(16);
  });
  return `[${groups.join(":")}]`;
}
