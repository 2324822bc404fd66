import type { Socket } from "node:net";
import { Readable } from "node:stream";
import type { FastifyReply } from "fastify";
import { Account } from "../../core/admission/account.ts";
import { type GatewayMemory, PIECE_BYTES, PIECE_MS } from "../../core/admission/gateway-memory.ts";
import type { Timer, Timers } from "../../core/base/seams.ts";
import { closeWithConnection } from "./http/pipelining.ts";

type Chunk = string | Uint8Array;

/** An answer exists as bytes, as text, as JSON, and as the bytes of that. */
const COPIES = 4;

/** The memory of one HTTP request. It disconnects a client that is too slow while other requests want that memory. */
export class Transfer {
  readonly memory: Account;
  /** Not the reply: an idle connection keeps its last request, which would then keep the response. */
  readonly #socket: Socket;
  readonly #timers: Pick<Timers, "after">;
  #timer: Timer | undefined;

  constructor(reply: FastifyReply, sender: string, memory: GatewayMemory, timers: Pick<Timers, "after">) {
    this.memory = new Account(memory, { sender, copies: COPIES });
    this.#socket = reply.request.socket;
    this.#timers = timers;
    const { raw, request } = reply;
    if (request.socket.destroyed) this.memory.close();
    else if (raw.socket === null) {
      this.memory.stayBehind();
      raw.once("socket", () => this.memory.comeForward());
      closeWithConnection(raw, request.socket);
    }
    raw.once("close", () => {
      this.endWait();
      // The handler must see the disconnect first, or its requests that wait for memory would be sent again.
      void Promise.resolve().then(() => this.memory.close());
    });
  }

  /** Call when it is the client's turn to send or read this many bytes. */
  awaitClient(bytes: number): void {
    this.endWait();
    if (this.memory.isCounted) this.#checkAfter(PIECE_MS * Math.max(1, bytes / PIECE_BYTES));
  }

  endWait(): void {
    this.#timer?.cancel();
  }

  /**
   * Cuts the chunks of a response into pieces, each of which the client must read in time. `Readable.from` would keep the last
   * piece alive while it waits for the next.
   */
  body(chunks: AsyncIterable<Chunk>): Readable {
    const source = chunks[Symbol.asyncIterator]();
    let pieces: Chunk[] = [];
    const next = async (): Promise<Chunk | null> => {
      while (pieces.length === 0) {
        this.endWait();
        this.memory.setUnsent(0);
        const { done, value } = await source.next();
        if (done) {
          this.awaitClient(PIECE_BYTES);
          return null;
        }
        // JSON takes six characters for a control character.
        this.memory.setUnsent(2 * value.length);
        pieces = [...piecesOf(value)];
      }
      this.awaitClient(0);
      return pieces.shift() ?? null;
    };
    return new Readable({
      // An error discards what was read ahead, which would include the line that reports it.
      highWaterMark: 1,
      read() {
        next().then(
          (piece) => this.push(piece),
          (error: Error) => this.destroy(error),
        );
      },
    });
  }

  #checkAfter(delayMs: number): void {
    this.#timer = this.#timers.after(delayMs, () => {
      if (this.memory.isWanted) this.#socket.destroy();
      else this.#checkAfter(PIECE_MS / 4);
    });
  }
}

function* piecesOf(chunk: Chunk): Iterable<Chunk> {
  if (chunk.length > 0 && chunk.length <= PIECE_BYTES) return yield chunk;
  const bytes = typeof chunk === "string" ? Buffer.from(chunk) : chunk;
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) yield bytes.subarray(at, at + PIECE_BYTES);
}
