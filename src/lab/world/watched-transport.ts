import type { Address } from "../../core/base/seams.ts";
import type { Credentials, Remote } from "../../core/transport/handshake/keyring.ts";
import type {
  EndpointOptions,
  EndpointServices,
  LinkId,
  LinkStats,
  Priority,
  TransportFactory,
  TransportService,
  Withdrawable,
} from "../../core/transport/service.ts";

export interface TransportWatcher {
  /** Called before a payload is delivered to the process. */
  readonly onPayload: (payload: Uint8Array, link: LinkId) => void;
  /** Called before the process sends a payload. */
  readonly onSend?: (payload: Uint8Array, link: LinkId) => void;
  /** Called when the transport has queued a message. */
  readonly onQueued?: (payload: Uint8Array, link: LinkId, about: Withdrawable | undefined) => void;
  readonly onDatagram?: (payload: Uint8Array, link: LinkId) => void;
  readonly onUp?: (link: LinkId, from: Address) => void;
  /** Returns the hello that the process sees when a link comes up. */
  readonly editHello?: (body: Uint8Array) => Uint8Array;
  /** Called when the link goes down or the process closes it. */
  readonly onDown?: (link: LinkId) => void;
  readonly onClose?: (remote: Remote | undefined) => void;
  readonly afterTick?: (transport: TransportService) => void;
  /** Whether to drop this message silently. */
  readonly isSwallowed?: (payload: Uint8Array) => boolean;
  /** Whether to drop this payload on its arrival. */
  readonly isIgnored?: (payload: Uint8Array) => boolean;
}

/** Wraps a transport. The watcher observes all traffic of the process, and can drop its messages. */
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
        judge: (hello, from, remote) => handler.judge(hello, from, remote),
        onUp: (link, body, from, initiator) => {
          watcher.onUp?.(link, from);
          handler.onUp(link, watcher.editHello?.(body) ?? body, from, initiator);
        },
        onPayload: (link, payload) => {
          watcher.onPayload(payload, link);
          if (!watcher.isIgnored?.(payload)) handler.onPayload(link, payload);
        },
        onOverloaded: (link) => handler.onOverloaded?.(link),
        onRefused: (link) => handler.onRefused?.(link),
        onNudge: () => handler.onNudge?.(),
        onDown: (link, reason, detail) => {
          watcher.onDown?.(link);
          handler.onDown(link, reason, detail);
        },
      },
    });
  }

  connect(to: Address, hello: Uint8Array, nowMs: number, credentials?: Credentials): LinkId {
    return this.#transport.connect(to, hello, nowMs, credentials);
  }

  close(link: LinkId): void {
    this.#watcher.onDown?.(link);
    this.#watcher.onClose?.(this.#transport.remoteOf(link));
    this.#transport.close(link);
  }

  sendDatagram(link: LinkId, payload: Uint8Array): void {
    this.#watcher.onSend?.(payload, link);
    this.#watcher.onDatagram?.(payload, link);
    this.#transport.sendDatagram(link, payload);
  }

  sendMessage(link: LinkId, payload: Uint8Array, about?: Withdrawable, priority?: Priority): boolean {
    this.#watcher.onSend?.(payload, link);
    if (this.#watcher.isSwallowed?.(payload)) return true;
    const isQueued = this.#transport.sendMessage(link, payload, about, priority);
    if (isQueued) this.#watcher.onQueued?.(payload, link, about);
    return isQueued;
  }

  isOnItsWay(link: LinkId, about: Withdrawable): boolean {
    return this.#transport.isOnItsWay(link, about);
  }

  withdraw(link: LinkId, below: Withdrawable): void {
    this.#transport.withdraw(link, below);
  }

  receive(datagram: Uint8Array, from: Address, nowMs: number): void {
    this.#transport.receive(datagram, from, nowMs);
  }

  tick(nowMs: number): void {
    this.#transport.tick(nowMs);
    this.#watcher.afterTick?.(this.#transport);
  }

  tickDueMs(): number {
    return this.#transport.tickDueMs();
  }

  ping(link: LinkId): void {
    this.#transport.ping(link);
  }

  nudge(to: Address): void {
    this.#transport.nudge(to);
  }

  expectDelay(link: LinkId, delayMs: number, untilMs: number): void {
    this.#transport.expectDelay(link, delayMs, untilMs);
  }

  expectTick(atMs: number): void {
    this.#transport.expectTick(atMs);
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

  screen(hello: Uint8Array, from: Address, nowMs: number, isCrowded: boolean): boolean {
    return this.#transport.screen(hello, from, nowMs, isCrowded);
  }

  remoteOf(link: LinkId): Remote | undefined {
    return this.#transport.remoteOf(link);
  }

  drops(): ReadonlyMap<string, number> {
    return this.#transport.drops();
  }
}
