import type { LinkId, TransportFactory } from "../../core/transport/service.ts";
import { decodeReply, decodeRequest } from "../../core/wire/client-codec.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import type { Request } from "../../core/wire/request-messages.ts";
import { watchedTransport } from "../world/watched-transport.ts";
import type { ClockReadings } from "./stale-bounds.ts";

/** Observes one client's requests and replies. */
export interface ClientListener {
  /** Returns the context to pass to `onReply` with the reply. */
  readonly onRequest: (request: Request, principal?: string) => SentRequest;
  readonly onReply: (asked: SentRequest, reply: Reply) => void;
}

/** A request in flight, and the cluster's watermark when it was sent. */
export interface SentRequest {
  readonly request: Request;
  /** The sender; absent or empty on an unencrypted link. */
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
    const asked = new Map<number, SentRequest>();
    return watchedTransport(open, {
      onPayload: (payload, link) => {
        const reply = decodeReply(payload);
        if (typeof reply === "string") return;
        const key = keyOf(link, reply.id);
        const question = asked.get(key);
        if (question === undefined) return;
        asked.delete(key);
        listener.onReply(question, reply);
      },
      onQueued: (payload, link) => {
        const request = decodeRequest(payload);
        if (typeof request !== "string")
          asked.set(keyOf(link, request.id), listener.onRequest(request, principal));
      },
    })(options, deps);
  };
}

/** Unique per client. Links and requests are numbered from 1. */
function keyOf(link: LinkId, id: number): number {
  return link * 2 ** 32 + id;
}
