import { once } from "node:events";
import { PassThrough } from "node:stream";
import t from "tap";
import { SocketStream } from "../../../src/system/io/socket-stream.ts";

const MESSAGES = [[1], [2, 3, 4, 5, 6, 7], [8, 9], [10]];
const WIRE = Buffer.from(MESSAGES.flatMap((message) => [message.length, 0, 0, 0, ...message]));

/** Gives the stream a socket that delivers these chunks and closes. */
async function deliver(stream: SocketStream, chunks: readonly Buffer[]): Promise<void> {
  const socket = new PassThrough({ objectMode: true });
  stream.attach(socket);
  for (const chunk of chunks) socket.write(chunk);
  await once(socket.end(), "close");
}

function listen(stream: SocketStream): number[][] {
  const messages: number[][] = [];
  stream.onMessage((message) => messages.push([...message]));
  return messages;
}

t.test("messages arrive whole, however the socket cuts them", async (t) => {
  for (let size = 1; size <= WIRE.length; size++) {
    const stream = new SocketStream();
    const messages = listen(stream);
    const starts = [...WIRE.keys()].filter((at) => at % size === 0);
    await deliver(
      stream,
      starts.map((at) => WIRE.subarray(at, at + size)),
    );
    t.same(messages, [...MESSAGES, []], `chunks of ${size}`);
  }
});

t.test("half a message from a process that has ended does not disturb the next process", async (t) => {
  const stream = new SocketStream();
  const messages = listen(stream);
  await deliver(stream, [WIRE.subarray(0, 11)]);
  await deliver(stream, [WIRE]);
  t.same(messages, [[1], [], ...MESSAGES, []]);
});

t.test("messages leave at the flush, and wait for a handler", async (t) => {
  const [stream, socket] = [new SocketStream(), new PassThrough()];
  stream.attach(socket);
  for (const [first = 0, ...rest] of MESSAGES) stream.send(Uint8Array.of(first), Uint8Array.from(rest));
  t.equal(stream.unsentBytes, WIRE.length);
  stream.flush();
  await once(socket.end(), "finish");
  const messages = listen(stream);
  await once(socket, "close");
  t.same(messages, [...MESSAGES, []]);
});
