// Node's HTTP/2 always resets a stream whose `:authority` is a URL. The etcd 3.4 client sends one on the connection it
// opens for each Maintenance RPC, as in `etcdctl endpoint status --cluster`. The 3.5.0 client sends
// `#initially=[HOST:PORT]`. So the listener reads a connection up to its first request, and replaces the authority,
// which it never uses. Sources: RFC 9113, 3.4 and 4.1; RFC 7541, 6.
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { Timers } from "../../../core/base/seams.ts";
import { OPENING_MS } from "./limits.ts";

const PREFACE = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
/** A frame header has a three-byte length, a type, flags and a stream ID. */
const [TYPE_AT, FLAGS_AT, HEAD_BYTES] = [3, 4, 9];
const [HEADERS, SETTINGS, PING, WINDOW_UPDATE] = [1, 4, 6, 8];
const [ACK, END_HEADERS] = [1, 4];
const EMPTY_SETTINGS = Buffer.of(0, 0, 0, SETTINGS, 0, 0, 0, 0, 0);
const SETTINGS_ACK = Buffer.of(0, 0, 0, SETTINGS, ACK, 0, 0, 0, 0);
/** The listener acknowledges the client's settings itself if Node has not taken over the connection by then. */
const ACKNOWLEDGE_MS = 100;
/** The Huffman-coded prefix of the `grpc-go` user agent. That client ignores a duplicate ack; others treat it as an error. */
const GO_AGENT = Buffer.from("9acac8b4c7", "hex");
/** A client acknowledges within a round trip, and until then flow control limits its data to 64 KiB. */
const OPENING_BYTES_MAX = 256 * 1024;

/** The top two bits of a single-byte field. */
const INDEXED = 0b10;
/** An `:authority` field that is added to the HPACK dynamic table. */
const NEW_AUTHORITY = 0x41;
/** The shortest possible authority, so Node never evicts a table entry before the client does. */
const PLAIN_AUTHORITY = Buffer.of(NEW_AUTHORITY, 1, ...Buffer.from("k"));
/** If these bits are set, the length continues in the following bytes, seven bits per byte. */
const LONG = 0x7f;

/** Pushes the consumed bytes back into the socket and calls `onOpen`. Destroys malformed connections. */
export function openHttp2(socket: Socket, timers: Timers, onOpen: (connection: Duplex) => void): void {
  const frames: Buffer[] = [];
  let remainder = Buffer.alloc(0);
  let [readBytes, isAcknowledged, hasBegun, hasSettings, hasAnswered] = [0, false, false, false, false];
  let written: Promise<unknown> = Promise.resolve();
  const send = (frame: Buffer): void => {
    written = new Promise((resolve) => socket.write(frame, resolve));
  };
  const finish = (): void => {
    cancel();
    const read = Buffer.concat([...frames, remainder]);
    socket.off("readable", onReadable).unshift(read);
    // Node's HTTP/2 bypasses the socket's write queue, and concurrent writes on a TLS socket abort the process.
    void written.then(() => {
      if (!socket.destroyed)
        onOpen(hasAnswered && !read.includes(GO_AGENT) ? withoutFirstAck(socket) : socket);
    });
  };
  const onReadable = (): void => {
    for (let chunk = socket.read(); chunk !== null; chunk = socket.read()) {
      remainder = Buffer.concat([remainder, chunk]);
      readBytes += chunk.length;
    }
    if (frames.length === 0) {
      if (remainder.length < PREFACE.length) return;
      if (PREFACE.compare(remainder, 0, PREFACE.length) !== 0) return void socket.destroy();
      frames.push(PREFACE);
      remainder = remainder.subarray(PREFACE.length);
    }
    while (remainder.length >= HEAD_BYTES && remainder.length >= HEAD_BYTES + remainder.readUIntBE(0, 3)) {
      const frame = remainder.subarray(0, HEAD_BYTES + remainder.readUIntBE(0, 3));
      remainder = remainder.subarray(frame.length);
      const type = frame[TYPE_AT];
      // Node would treat the acknowledgment of these settings as a protocol error.
      if (type === SETTINGS && frame[FLAGS_AT] === ACK) isAcknowledged = true;
      else if (type === PING && frame[FLAGS_AT] !== ACK) send(frame.fill(ACK, FLAGS_AT, FLAGS_AT + 1));
      else frames.push(type === HEADERS && !hasBegun ? withPlainAuthority(frame) : frame);
      hasBegun ||= type !== SETTINGS && type !== PING && type !== WINDOW_UPDATE;
      hasSettings ||= type === SETTINGS && frame.length > HEAD_BYTES;
    }
    // Only Node can apply settings. Those two clients change none, so a client that does need not wait.
    if (isAcknowledged && (hasBegun || hasSettings)) finish();
    else if (readBytes > OPENING_BYTES_MAX) socket.destroy();
  };
  const acknowledge = (): void => {
    hasAnswered = frames.length > 1;
    if (hasAnswered) send(SETTINGS_ACK);
    else answer = timers.after(ACKNOWLEDGE_MS, acknowledge);
  };
  let answer = timers.after(ACKNOWLEDGE_MS, acknowledge);
  const limit = timers.after(OPENING_MS, () => (isAcknowledged && frames.length > 1) || socket.destroy());
  const cancel = (): void => {
    answer.cancel();
    limit.cancel();
    // The listener would keep the frames alive, and with them a whole block of Node's buffer pool.
    socket.off("close", cancel);
  };
  socket.once("close", cancel);
  // Go's client sends no request until it has the server's settings.
  socket.on("readable", onReadable);
  send(EMPTY_SETTINGS);
  onReadable();
}

/** Wraps the connection to drop Node's first SETTINGS acknowledgment. Node writes whole frames until then. */
function withoutFirstAck(socket: Socket): Duplex {
  let isDropped = false;
  const withoutAck = (chunk: Buffer): Buffer => {
    for (
      let at = 0;
      !isDropped && at + HEAD_BYTES <= chunk.length;
      at += HEAD_BYTES + chunk.readUIntBE(at, 3)
    ) {
      isDropped = SETTINGS_ACK.compare(chunk, at, at + HEAD_BYTES) === 0;
      if (isDropped) return Buffer.concat([chunk.subarray(0, at), chunk.subarray(at + HEAD_BYTES)]);
    }
    return chunk;
  };
  const connection = new Duplex({
    read: () => socket.resume(),
    writev: (all, done) => socket.write(withoutAck(Buffer.concat(all.map(({ chunk }) => chunk))), done),
    final: (done) => socket.end(done),
  });
  socket.on("data", (chunk) => connection.push(chunk) || socket.pause());
  for (const event of ["end", "close"]) socket.once(event, () => connection.destroy());
  return connection.on("error", () => socket.destroy());
}

/** The position after the string whose length is encoded at `start`. */
function endOfString(frame: Buffer, start: number): number {
  let at = start;
  let length = frame.readUInt8(at++) & LONG;
  for (let weight = 1, hasMore = length === LONG; hasMore && weight <= frame.length; weight *= LONG + 1) {
    const byte = frame[at++] ?? 0;
    length += weight * (byte & LONG);
    hasMore = byte > LONG;
  }
  return at + length;
}

/** Rewrites the frame only if it starts with simply encoded pseudo-headers, as the Go client sends them. */
function withPlainAuthority(frame: Buffer): Buffer {
  if (frame[FLAGS_AT] !== END_HEADERS) return frame;
  for (let at = HEAD_BYTES; at + 4 <= frame.length;) {
    const field = frame.readUInt8(at);
    const end = endOfString(frame, at + 1);
    // Pseudo-headers are static table entries 1 to 7. A field is either fully indexed or has a literal value.
    const isPseudo = (field & 0x3f) >= 1 && (field & 0x3f) <= 7;
    if (isPseudo && field >> 6 === INDEXED) at += 1;
    else if (!isPseudo || field >> 6 > INDEXED || end > frame.length) break;
    else if (field !== NEW_AUTHORITY || end === at + 2) at = end;
    else {
      const mended = Buffer.concat([frame.subarray(0, at), PLAIN_AUTHORITY, frame.subarray(end)]);
      mended.writeUIntBE(mended.length - HEAD_BYTES, 0, 3);
      return mended;
    }
  }
  return frame;
}
