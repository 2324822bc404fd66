import { demandRule } from "../explore/broken-rule.ts";
import type { Lesson, Process, Send, Timers } from "./lesson.ts";

interface View {
  readonly number: number;
  readonly primary: string;
  readonly backup?: string;
}

/** A write if it has `put`, else a read. */
interface Request {
  readonly id: number;
  readonly put?: string;
}

/** The replicated value, and the id of the request that wrote it. */
interface Register {
  readonly id: number;
  readonly value: string;
}

type ServerMessage = { readonly view: number } & (
  | { readonly kind: "transfer"; readonly register: Register }
  | { readonly kind: "transferred" }
  | { readonly kind: "forward" | "forwarded"; readonly request: Request }
);

type Message =
  | ServerMessage
  | { readonly kind: "ping"; readonly ready: number }
  | ({ readonly kind: "view" } & View)
  | ({ readonly kind: "request" } & Request)
  | { readonly kind: "reply"; readonly id: number; readonly value: string };

const SERVERS = ["a", "b"];
const FIRST_VIEW: View = { number: 1, primary: "a", backup: "b" };
/** Enough for a server to fail and rejoin as the backup, followed by another failure. */
const VIEWS_MAX = 4;
const REQUESTS: readonly Request[] = [{ id: 1, put: "new" }, { id: 2 }];

/** Assigns the primary and backup roles. It never fails, but it may suspect a healthy server. */
class ViewService implements Process<Message> {
  view = FIRST_VIEW;
  /** The last view whose primary has reported that its backup has the register. */
  ready = 1;

  timers(send: Send<Message>): Timers {
    const { number, primary, backup } = this.view;
    if (backup === undefined || !this.mayChange()) return {};
    const keepOnly = (survivor: string) => () =>
      this.announce({ number: number + 1, primary: survivor }, send);
    return { [`suspect ${primary}`]: keepOnly(backup), [`suspect ${backup}`]: keepOnly(primary) };
  }

  receive(message: Message, send: Send<Message>, from: string): void {
    if (message.kind !== "ping") return;
    const { number, primary, backup } = this.view;
    if (from === primary && message.ready === number) this.ready = number;
    if (from !== primary && backup === undefined && this.mayChange())
      this.announce({ number: number + 1, primary, backup: from }, send);
    else if (message.ready < number) send(from, { kind: "view", ...this.view });
  }

  announce(view: View, send: Send<Message>): void {
    this.view = view;
    for (const server of SERVERS) send(server, { kind: "view", ...view });
  }

  mayChange(): boolean {
    return this.ready === this.view.number && this.view.number < VIEWS_MAX;
  }
}

class Server implements Process<Message> {
  readonly name: string;
  view = FIRST_VIEW;
  /** The last view in which this server had no pending transfer. */
  ready = 1;
  register: Register = { id: 0, value: "old" };

  constructor(name: string) {
    this.name = name;
  }

  timers(send: Send<Message>): Timers {
    return { tick: () => this.report(send) };
  }

  /** Pings the view service, and repeats the transfer to a new backup until it is acknowledged. */
  report(send: Send<Message>): void {
    const { number, primary, backup } = this.view;
    send("views", { kind: "ping", ready: this.ready });
    if (primary === this.name && backup !== undefined && this.ready < number)
      send(backup, { kind: "transfer", view: number, register: this.register });
  }

  receive(message: Message, send: Send<Message>): void {
    if (message.kind === "view") {
      const { kind: _, ...view } = message;
      if (view.number > this.view.number) this.enter(view, send);
    } else if (message.kind === "request") {
      const { kind: _, ...request } = message;
      if (this.view.primary === this.name && this.ready === this.view.number) this.serve(request, send);
    } else if ("view" in message && message.view === this.view.number) this.replicate(message, send);
  }

  enter(view: View, send: Send<Message>): void {
    this.view = view;
    if (view.primary === this.name && view.backup === undefined) this.ready = view.number;
    this.report(send);
  }

  serve(request: Request, send: Send<Message>): void {
    const { number, backup } = this.view;
    if (backup === undefined) this.answer(request, send);
    else send(backup, { kind: "forward", view: number, request });
  }

  /** Handles a message from the other server of the same view. */
  replicate(message: ServerMessage, send: Send<Message>): void {
    const { number: view, primary } = this.view;
    if (message.kind === "transfer") {
      // A duplicate transfer must not undo writes made since the original.
      if (this.ready < view) this.register = message.register;
      this.ready = view;
      send(primary, { kind: "transferred", view });
    } else if (message.kind === "transferred") {
      this.ready = view;
      this.report(send);
    } else if (message.kind === "forward") {
      this.execute(message.request);
      send(primary, { ...message, kind: "forwarded" });
    } else this.answer(message.request, send);
  }

  execute({ id, put }: Request): void {
    if (put !== undefined && id > this.register.id) this.register = { id, value: put };
  }

  answer(request: Request, send: Send<Message>): void {
    this.execute(request);
    send("client", { kind: "reply", id: request.id, value: this.register.value });
  }
}

/** Writes, and then reads. It contacts both servers, so it needs no view. */
class Client implements Process<Message> {
  results: readonly string[] = [];

  timers(send: Send<Message>): Timers {
    const request = REQUESTS[this.results.length];
    if (request === undefined) return {};
    return {
      send: () => {
        for (const server of SERVERS) send(server, { kind: "request", ...request });
      },
    };
  }

  receive(message: Message): void {
    if (message.kind === "reply" && message.id === this.results.length + 1)
      this.results = [...this.results, message.value];
  }
}

export const PRIMARY_BACKUP: Lesson<{ client: Client; a: Server; b: Server; views: ViewService }> = {
  name: "primary-backup",
  about: "two copies, and views that name the primary",
  requests: REQUESTS.length,
  start: () => ({ client: new Client(), a: new Server("a"), b: new Server("b"), views: new ViewService() }),
  answered: ({ client }) => client.results.length,
  check({ client }) {
    const [written, read = written] = client.results;
    demandRule(
      read === written,
      "a read sees the last write",
      () => `the client wrote '${written}' and then read '${read}'`,
    );
  },
};

class FlawedServer extends Server {
  override serve(request: Request, send: Send<Message>): void {
    if (request.put === undefined) this.answer(request, send);
    else super.serve(request, send);
  }
}

export const PRIMARY_BACKUP_FLAWED: typeof PRIMARY_BACKUP = {
  ...PRIMARY_BACKUP,
  name: "primary-backup-flawed",
  about: "the primary answers a read without asking its backup",
  start: () => ({ ...PRIMARY_BACKUP.start(), a: new FlawedServer("a"), b: new FlawedServer("b") }),
};
