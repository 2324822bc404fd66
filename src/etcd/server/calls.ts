import type { Clock } from "../../base/seams.ts";
import type { Fields } from "../protocol/codec.ts";
import { type EtcdError, etcdError, toEtcdError } from "../protocol/errors.ts";
import type { Call, Services } from "../protocol/service.ts";
import type { Callers } from "./callers.ts";
import type { Exchange } from "./exchange.ts";
import type { FirstRevision } from "./first-revision.ts";
import {
  CALLS_MAX,
  CROWDED_SHARE,
  HELD_BYTES_MAX,
  MESSAGE_BYTES_MAX,
  OPEN_MESSAGE_BYTES_MAX,
  STRANGER_CALLS_MAX,
} from "./limits.ts";
import type { LocalNode } from "./local-node.ts";
import { type CallContext, deadlineExceeded, OpenCall } from "./open-call.ts";
import { unimplemented } from "./unimplemented.ts";

/** These need no principal. Patroni asks for the members before it authenticates, and etcd allows that. */
const OPEN_METHODS = new Set(["Authenticate", "MemberList", "Check"]);
/** These report on a node without a leader too, so they make do with its last table of principals. */
const STATUS_METHODS = new Set(["Status", "Alarm"]);

type Handler = (requests: unknown, call: Call) => Promise<Fields> | AsyncIterable<Fields>;

export interface CallsOptions {
  readonly services: Services;
  readonly callers: Callers;
  readonly node: LocalNode;
  readonly firstRevision: FirstRevision;
  readonly clock: Clock;
  /** Gets each error that is a bug. */
  readonly onFault: (error: unknown) => void;
}

/** Admits the calls of both transports, runs their methods, and ends those that have waited too long. */
export class Calls {
  readonly #options: CallsOptions;
  readonly #context: CallContext;
  readonly #open = new Set<OpenCall>();
  /** The open calls that have shown no principal, oldest first. */
  readonly #strangers = new Set<OpenCall>();
  readonly #begun = new Map<string, number>();
  readonly #failed = new Map<string, number>();
  #isStopping = false;

  constructor(options: CallsOptions) {
    this.#options = options;
    this.#context = { clock: options.clock, node: options.node, heldBytes: 0 };
  }

  get count(): number {
    return this.#open.size;
  }

  get figures(): readonly (readonly [string, number])[] {
    return [
      ["etcd_open_calls", this.#open.size],
      ["etcd_held_bytes", this.#context.heldBytes],
      ...[...this.#begun].map(([method, count]) => [`etcd_calls_${method}`, count] as const),
      ...[...this.#failed].map(([code, count]) => [`etcd_failures_${code}`, count] as const),
    ];
  }

  serve(exchange: Exchange): void {
    const { name } = exchange.method;
    this.#begun.set(name, (this.#begun.get(name) ?? 0) + 1);
    const call = new OpenCall(exchange, this.#options.callers.stranger, this.#context);
    this.#open.add(call);
    exchange.output.on("close", () => {
      this.#open.delete(call);
      this.#strangers.delete(call);
      call.onClose();
    });
    void this.#run(call);
  }

  /** Call about twice a second. */
  sweep(): void {
    const { clock, node } = this.#options;
    const [nowMs, isLeaderless] = [clock.nowMs(), node.isLeaderless];
    const isCrowded =
      Math.max(this.#open.size / CALLS_MAX, this.#context.heldBytes / HELD_BYTES_MAX) > CROWDED_SHARE;
    for (const call of this.#open) {
      // A unary call may have made its change, and "no leader" would deny that.
      const { needsLeader, method } = call.exchange;
      if (isLeaderless && needsLeader)
        this.#fail(call, etcdError(method.streams === "none" ? "timeout" : "noLeader"));
      call.expire(nowMs, isCrowded);
    }
  }

  /** Ends the streams and refuses new calls. Unary calls go on. */
  stop(): void {
    this.#isStopping = true;
    for (const call of this.#open)
      if (call.exchange.method.streams !== "none") call.end(etcdError("stopped"));
  }

  async #run(call: OpenCall): Promise<void> {
    const { callers, firstRevision } = this.#options;
    const { exchange } = call;
    const { method, peer, token } = exchange;
    try {
      const handler = this.#handlerOf(exchange);
      const isOpen = OPEN_METHODS.has(method.name);
      if (isOpen) this.#addStranger(call);
      else
        call.caller =
          callers.known(peer, token) ?? (await callers.admit(peer, token, STATUS_METHODS.has(method.name)));
      if (!firstRevision.isSpent) await firstRevision.spend();
      if (call.isOver) return;
      const reader = exchange.reader(isOpen ? OPEN_MESSAGE_BYTES_MAX : MESSAGE_BYTES_MAX);
      const requests = method.streams === "both" ? call.requests(reader) : await call.request(reader);
      if (method.streams === "none") call.end(await (handler(requests, call) as Promise<Fields>));
      else await this.#stream(call, handler(requests, call) as AsyncIterable<Fields>);
    } catch (error) {
      if (!call.isOver) this.#fail(call, this.#explained(error, call));
      if (call.caller === callers.stranger) this.#addStranger(call);
    }
  }

  #addStranger(call: OpenCall): void {
    if (!this.#options.callers.needsPrincipal || !this.#open.has(call)) return;
    const [oldest = call] = this.#strangers.add(call);
    if (this.#strangers.size <= STRANGER_CALLS_MAX) return;
    this.#strangers.delete(oldest);
    oldest.exchange.destroy();
  }

  /** Throws if the door must refuse the call for a reason that does not depend on the caller. */
  #handlerOf({ method, needsLeader }: Exchange): Handler {
    const services = this.#options.services as Readonly<Record<string, Readonly<Record<string, Handler>>>>;
    const handler = services[method.service]?.[method.name];
    if (handler === undefined) throw unimplemented(method.path);
    if (this.#isStopping) throw etcdError("stopped");
    if (this.#open.size > CALLS_MAX) throw etcdError("tooManyRequests");
    if (needsLeader && this.#options.node.isLeaderless) throw etcdError("noLeader");
    return handler;
  }

  async #stream(call: OpenCall, responses: AsyncIterable<Fields>): Promise<void> {
    // Making the signal also ties the stream to its principal's rights.
    const { signal } = call;
    for await (const response of responses) {
      await call.send(response);
      if (signal.aborted) return;
    }
    call.end(undefined);
  }

  #explained(error: unknown, { deadlineMs = Number.POSITIVE_INFINITY }: OpenCall): EtcdError {
    const told = toEtcdError(error);
    if (told.code === "Internal") this.#options.onFault(error);
    return told.code === "Unavailable" && this.#options.clock.nowMs() >= deadlineMs
      ? deadlineExceeded()
      : told;
  }

  #fail(call: OpenCall, error: EtcdError): void {
    if (!call.isOver) this.#failed.set(error.code, (this.#failed.get(error.code) ?? 0) + 1);
    call.end(error);
  }
}
