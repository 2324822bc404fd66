import type { LinkHandler, LinkId, TransportFactory, TransportService } from "../../transport/service.ts";
import { decodeReply, decodeRequest } from "../../wire/client-codec.ts";
import type { Reply } from "../../wire/reply-messages.ts";
import type { Request } from "../../wire/request-messages.ts";
import type { ClockReadings } from "./stale-bounds.ts";

/** Observes the requests of one client, and the replies that it gets. */
export interface ClientListener {
  /** Returns what `onReply` is to be given together with the reply. */
  readonly onRequest: (request: Request, principal?: string) => Asked;
  readonly onReply: (asked: Asked, reply: Reply) => void;
}

/** A request under way, and the cluster's watermark when it was sent. */
export interface Asked {
  readonly request: Request;
  /** Who has sent it; absent or empty on a plain link. */
  readonly principal?: string;
  readonly watermark: number;
  /** The members' clocks when it was sent, for a read that may be stale. */
  readonly clocks?: ClockReadings;
}

/** Wraps a client's transport so that `listener` sees the requests and replies. */
export function tapped(
  open: TransportFactory,
  listener: ClientListener,
  principal?: string,
): TransportFactory {
  return (options, deps) => {
    const asked = new Map<number, Asked>();
    const { handler } = deps;
    const listening: LinkHandler = {
      admit: (hello, from, remote) => handler.admit(hello, from, remote),
      onUp: (link, body, from, initiator) => handler.onUp(link, body, from, initiator),
      onDown: (link, reason, detail) => handler.onDown(link, reason, detail),
      onPayload: (link, payload) => {
        hear(asked, listener, link, payload);
        handler.onPayload(link, payload);
      },
    };
    const service = open(options, { ...deps, handler: listening });
    return withRequests(service, (link, payload) => {
      const request = decodeRequest(payload);
      if (typeof request !== "string")
        asked.set(keyOf(link, request.id), listener.onRequest(request, principal));
    });
  };
}

function hear(asked: Map<number, Asked>, listener: ClientListener, link: LinkId, payload: Uint8Array): void {
  const reply = decodeReply(payload);
  if (typeof reply === "string") return;
  const key = keyOf(link, reply.id);
  const question = asked.get(key);
  if (question === undefined) return;
  asked.delete(key);
  listener.onReply(question, reply);
}

/** Unique within one client, whose links and requests are counted from 1. */
function keyOf(link: LinkId, id: number): number {
  return link * 2 ** 32 + id;
}

function withRequests(
  service: TransportService,
  onMessage: (link: LinkId, payload: Uint8Array) => void,
): TransportService {
  return {
    connect: (to, hello, nowMs, credentials) => service.connect(to, hello, nowMs, credentials),
    close: (link) => service.close(link),
    sendDatagram: (link, payload) => service.sendDatagram(link, payload),
    sendMessage: (link, payload, about, urgency) => {
      const isSent = service.sendMessage(link, payload, about, urgency);
      if (isSent) onMessage(link, payload);
      return isSent;
    },
    withdraw: (link, below) => service.withdraw(link, below),
    measure: (link, packets) => service.measure(link, packets),
    receive: (datagram, from, nowMs) => service.receive(datagram, from, nowMs),
    tick: (nowMs) => service.tick(nowMs),
    flush: (nowMs) => service.flush(nowMs),
    stats: (link) => service.stats(link),
    peek: (datagram) => service.peek(datagram),
    remoteOf: (link) => service.remoteOf(link),
    drops: () => service.drops(),
  };
}
