import type { Address } from "../../base/seams.ts";
import type { Credentials, Remote } from "../../transport/handshake/keyring.ts";
import type {
  EndpointOptions,
  EndpointServices,
  LinkId,
  LinkStats,
  TransportFactory,
  TransportService,
  Urgency,
  Withdrawable,
} from "../../transport/service.ts";

export interface TransportWatcher {
  /** A payload is about to be handed to the process. */
  readonly onPayload: (payload: Uint8Array, link: LinkId) => void;
  /** The process is about to send a payload. */
  readonly onSend?: (payload: Uint8Array, link: LinkId) => void;
  /** Whether to lose this message without telling the sender. */
  readonly isSwallowed?: (payload: Uint8Array) => boolean;
}

/**
 * Wraps a transport: the watcher sees each payload that the process receives, and can lose messages that it
 * sends.
 */
export function watchedTransport(open: TransportFactory, watcher: TransportWatcher): TransportFactory {
  return (options, deps) => new WatchedTransport(open, watcher, options, deps);
}

class WatchedTransport implements TransportService {
  readonly #transport: TransportService;
  readonly #watcher: TransportWatcher;

  constructor(
    open: TransportFactory,
    watcher: TransportWatcher,
    options: EndpointOptions,
    deps: EndpointServices,
  ) {
    const { handler } = deps;
    this.#watcher = watcher;
    this.#transport = open(options, {
      ...deps,
      handler: {
        admit: (hello, from, remote) => handler.admit(hello, from, remote),
        onUp: (link, body, from, initiator) => handler.onUp(link, body, from, initiator),
        onPayload: (link, payload) => {
          watcher.onPayload(payload, link);
          handler.onPayload(link, payload);
        },
        onDown: (link, reason, detail) => handler.onDown(link, reason, detail),
      },
    });
  }

  connect(to: Address, hello: Uint8Array, nowMs: number, credentials?: Credentials): LinkId {
    return this.#transport.connect(to, hello, nowMs, credentials);
  }

  close(link: LinkId): void {
    this.#transport.close(link);
  }

  sendDatagram(link: LinkId, payload: Uint8Array): void {
    this.#watcher.onSend?.(payload, link);
    this.#transport.sendDatagram(link, payload);
  }

  sendMessage(link: LinkId, payload: Uint8Array, about?: Withdrawable, urgency?: Urgency): boolean {
    this.#watcher.onSend?.(payload, link);
    return this.#watcher.isSwallowed?.(payload) || this.#transport.sendMessage(link, payload, about, urgency);
  }

  withdraw(link: LinkId, below: Withdrawable): void {
    this.#transport.withdraw(link, below);
  }

  receive(datagram: Uint8Array, from: Address, nowMs: number): void {
    this.#transport.receive(datagram, from, nowMs);
  }

  tick(nowMs: number): void {
    this.#transport.tick(nowMs);
  }

  flush(nowMs: number): void {
    this.#transport.flush(nowMs);
  }

  measure(link: LinkId, packets: number): void {
    this.#transport.measure(link, packets);
  }

  stats(link: LinkId): LinkStats | undefined {
    return this.#transport.stats(link);
  }

  peek(datagram: Uint8Array): LinkId | "hello" | undefined {
    return this.#transport.peek(datagram);
  }

  remoteOf(link: LinkId): Remote | undefined {
    return this.#transport.remoteOf(link);
  }

  drops(): ReadonlyMap<string, number> {
    return this.#transport.drops();
  }
}
