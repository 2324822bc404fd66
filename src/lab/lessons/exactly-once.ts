import { demandRule } from "../explore/broken-rule.ts";
import type { Lesson, Process, Send, Timers } from "./lesson.ts";

const REQUESTS_PER_CLIENT = 3;

interface Reply {
  readonly id: number;
  readonly count: number;
}

type Message = { readonly kind: "increment"; readonly id: number } | ({ readonly kind: "reply" } & Reply);

/** Increments the server's counter, one request at a time. */
class Client implements Process<Message> {
  sent = 0;
  results: readonly number[] = [];

  timers(send: Send<Message>): Timers {
    if (this.results.length === REQUESTS_PER_CLIENT) return {};
    return {
      send: () => {
        this.sent = this.results.length + 1;
        send("server", { kind: "increment", id: this.sent });
      },
    };
  }

  receive(message: Message): void {
    if (message.kind === "reply" && message.id === this.results.length + 1)
      this.results = [...this.results, message.count];
  }
}

class Server implements Process<Message> {
  count = 0;
  /** The last reply to each client. Both are listed up front, so that equal states have the same key order. */
  last: Readonly<Record<string, Reply>> = { ann: { id: 0, count: 0 }, bob: { id: 0, count: 0 } };

  receive({ id }: Message, send: Send<Message>, from: string): void {
    if (this.isNew(id, this.last[from]?.id ?? 0)) {
      this.count++;
      this.last = { ...this.last, [from]: { id, count: this.count } };
    }
    const reply = this.last[from];
    if (reply?.id === id) send(from, { kind: "reply", ...reply });
  }

  isNew(id: number, lastId: number): boolean {
    return id > lastId;
  }
}

export const EXACTLY_ONCE: Lesson<{ ann: Client; server: Server; bob: Client }> = {
  name: "exactly-once",
  about: "a server that detects duplicate requests",
  requests: 2 * REQUESTS_PER_CLIENT,
  start: () => ({ ann: new Client(), server: new Server(), bob: new Client() }),
  answered: ({ ann, bob }) => ann.results.length + bob.results.length,
  check({ ann, server, bob }) {
    const sent = ann.sent + bob.sent;
    demandRule(
      server.count <= sent,
      "a request runs at most once",
      () => `${sent} requests raised the counter to ${server.count}`,
    );
    const results = [...ann.results, ...bob.results];
    demandRule(
      new Set(results).size === results.length && results.length <= server.count,
      "each answer has its own increment",
      () => `the clients got ${results.join(", ")} from a counter at ${server.count}`,
    );
  },
};

class FlawedServer extends Server {
  override isNew(id: number, lastId: number): boolean {
    return id !== lastId;
  }
}

export const EXACTLY_ONCE_FLAWED: typeof EXACTLY_ONCE = {
  ...EXACTLY_ONCE,
  name: "exactly-once-flawed",
  about: "the server detects only a duplicate of the last request",
  start: () => ({ ...EXACTLY_ONCE.start(), server: new FlawedServer() }),
};
