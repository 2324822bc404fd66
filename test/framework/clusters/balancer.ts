import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { Transform } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";

/** A TCP balancer on loopback, which gives each connection to the next server, and can fail. */
export class Balancer {
  /** All bytes that it has passed on, by direction. */
  readonly seen = { up: [] as Buffer[], down: [] as Buffer[] };
  records = false;
  /** In each direction of each connection. */
  bytesPerMs = Number.POSITIVE_INFINITY;
  connections = 0;
  readonly #servers: readonly URL[];
  readonly #sockets = new Set<Socket>();
  readonly #listener = createServer({ noDelay: true }, (socket) => this.#serve(socket));
  #port = 0;

  constructor(urls: readonly string[]) {
    this.#servers = urls.map((url) => new URL(url));
  }

  get url(): string {
    return `http://127.0.0.1:${this.#port}`;
  }

  /** Listens, at the same port as before. */
  async start(): Promise<this> {
    await once(this.#listener.listen(this.#port, "127.0.0.1"), "listening");
    this.#port = (this.#listener.address() as AddressInfo).port;
    return this;
  }

  stop(): void {
    this.#listener.close();
    this.cut();
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** The present connections stay open, but pass on nothing more. */
  freeze(): void {
    for (const socket of this.#sockets) socket.unpipe().pause();
  }

  #serve(client: Socket): void {
    const { hostname, port } = this.#servers[this.connections++ % this.#servers.length] as URL;
    const server = connect({ host: hostname, port: Number(port), noDelay: true });
    for (const [from, to, seen] of [
      [client, server, this.seen.up],
      [server, client, this.seen.down],
    ] as const) {
      this.#sockets.add(from);
      from.on("error", () => {}).on("close", () => this.#sockets.delete(from) && to.destroy());
      const pace = new Transform({
        transform: async (chunk: Buffer, _encoding, done) => {
          if (this.records) seen.push(chunk);
          const pieceBytes = Math.min(chunk.length, 20 * this.bytesPerMs);
          for (let at = 0; at < chunk.length; at += pieceBytes) {
            const piece = chunk.subarray(at, at + pieceBytes);
            if (Number.isFinite(this.bytesPerMs)) await sleep(piece.length / this.bytesPerMs);
            pace.push(piece);
          }
          done();
        },
      });
      from.pipe(pace).pipe(to);
    }
  }
}
