import { demandRule } from "../explore/broken-rule.ts";
import type { Lesson, Process, Send, Timers } from "./lesson.ts";

const PINGS = 3;

interface Message {
  readonly kind: "ping" | "pong";
  readonly id: number;
}

/** Retransmits each ping until its pong arrives. */
class Client implements Process<Message> {
  answered = 0;

  timers(send: Send<Message>): Timers {
    if (this.answered === PINGS) return {};
    return { send: () => send("server", { kind: "ping", id: this.answered + 1 }) };
  }

  receive(pong: Message): void {
    if (pong.id === this.answered + 1) this.answered++;
  }
}

class Server implements Process<Message> {
  /** The highest ping so far. Only the invariant reads it. */
  seen = 0;

  receive({ id }: Message, send: Send<Message>, from: string): void {
    this.seen = Math.max(this.seen, id);
    send(from, { kind: "pong", id });
  }
}

export const PING_PONG: Lesson<{ client: Client; server: Server }> = {
  name: "ping-pong",
  about: "retries and request ids",
  requests: PINGS,
  start: () => ({ client: new Client(), server: new Server() }),
  answered: ({ client }) => client.answered,
  check: ({ client, server }) =>
    demandRule(
      client.answered <= server.seen,
      "an answered ping has arrived",
      () => `the client counts ping ${client.answered} as answered, but the server never saw it`,
    ),
};

class FlawedClient extends Client {
  override receive(): void {
    if (this.answered < PINGS) this.answered++;
  }
}

export const PING_PONG_FLAWED: typeof PING_PONG = {
  ...PING_PONG,
  name: "ping-pong-flawed",
  about: "the client ignores the id of a pong",
  start: () => ({ ...PING_PONG.start(), client: new FlawedClient() }),
};
