import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";

/** The sizes of the Accept for a put of 256 bytes, and of its answer. */
const REQUEST_BYTES = 300;
const REPLY_BYTES = 60;
const PORT = 7000;
const PIECE_BYTES = 65_536;
const MIB = 2 ** 20;

/** Answers fixed-size requests over TCP. If a connection begins with another byte, it only counts the bytes. */
export class TcpServer {
  #bytes = 0;
  #sinceMs = 0;
  #untilMs = 0;

  async listen(host: string): Promise<void> {
    const server = createServer({ noDelay: true }, (socket) => {
      socket.on("error", () => undefined);
      socket.once("data", (first: Buffer) => {
        const isBulk = first[0] === 1;
        const take = isBulk ? (bytes: Buffer) => this.#count(bytes) : answering(socket);
        take(first);
        socket.on("data", take);
      });
    });
    server.listen(PORT, host);
    await once(server, "listening");
  }

  /** The rate of bulk data since the last call, in MiB a second. */
  takeRate(): number {
    const rate = (this.#bytes * 1000) / MIB / Math.max(1, this.#untilMs - this.#sinceMs);
    this.#bytes = 0;
    return rate;
  }

  #count(bytes: Buffer): void {
    if (this.#bytes === 0) this.#sinceMs = Date.now();
    this.#untilMs = Date.now();
    this.#bytes += bytes.length;
  }
}

function answering(socket: Socket): (bytes: Buffer) => void {
  let received = 0;
  return (bytes) => {
    received += bytes.length;
    const whole = Math.floor(received / REQUEST_BYTES);
    received -= whole * REQUEST_BYTES;
    if (whole > 0) socket.write(Buffer.alloc(whole * REPLY_BYTES));
  };
}

/** Sends requests over one connection; those of one iteration leave together, as a cluster's do. */
export class TcpCaller {
  readonly #socket: Socket;
  readonly #waiting: (() => void)[] = [];
  #unsent = 0;
  #received = 0;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("data", (bytes) => {
      this.#received += bytes.length;
      for (; this.#received >= REPLY_BYTES; this.#received -= REPLY_BYTES) this.#waiting.shift()?.();
    });
  }

  static async open(host: string): Promise<TcpCaller> {
    const socket = connect({ host, port: PORT, noDelay: true });
    await once(socket, "connect");
    return new TcpCaller(socket);
  }

  request(): Promise<void> {
    if (this.#unsent++ === 0) setImmediate(() => this.#send());
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  close(): void {
    this.#socket.destroy();
  }

  #send(): void {
    this.#socket.write(Buffer.alloc(this.#unsent * REQUEST_BYTES));
    this.#unsent = 0;
  }
}

/** Sends `bytes` bytes, or as many as the time allows. */
export async function sendBulk(host: string, bytes: number, msMax: number): Promise<void> {
  const socket = connect({ host, port: PORT });
  await once(socket, "connect");
  const timer = setTimeout(() => socket.destroy(), msMax);
  const piece = Buffer.alloc(PIECE_BYTES, 1);
  for (let sent = 0; sent < bytes; sent += PIECE_BYTES) socket.write(piece);
  socket.end();
  await once(socket, "close");
  clearTimeout(timer);
}
