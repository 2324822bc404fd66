import { CLIENT_BYTES } from "../../../core/admission/gateway-memory.ts";
import type { MetricEntry } from "../../../core/base/metrics.ts";
import { equalRights } from "../../../core/kv/access/rights.ts";
import type { Fields } from "../../../system/etcd-protocol/codec.ts";
import { EtcdError, etcdError, isEtcdError, toEtcdError } from "../../../system/etcd-protocol/errors.ts";
import type {
  AlarmRequest,
  RangeRequest,
  TxnRequest,
} from "../../../system/etcd-protocol/messages.generated.ts";
import { CallCounts } from "../metrics/call-counts.ts";
import type { EtcdCall, Services } from "../services/service.ts";
import { isSerializable } from "../services/txn.ts";
import { HealthChecks } from "./alarms.ts";
import type { Callers, Peer } from "./callers.ts";
import type { HttpExchange } from "./exchange.ts";
import type { FirstRevision } from "./first-revision.ts";
import {
  CALLS_MAX,
  callsMaxFor,
  hasReserve,
  isLasting,
  MESSAGE_BYTES_MAX,
  NEARLY_FULL_SHARE,
  OPEN_MESSAGE_BYTES_MAX,
  QUEUED_METHODS,
  STRANGER_CALLS_MAX,
} from "./limits.ts";
import { type CallContext, deadlineExceeded, OpenCall } from "./open-call.ts";
import { SentAway } from "./sent-away.ts";
import { unimplemented } from "./unimplemented.ts";

/** Methods that do not require authentication. */
const OPEN_METHODS = new Set(["Authenticate", "Check"]);
/** These must work without a leader, so they accept the node's last known table of principals. */
const STATUS_METHODS = new Set(["Status", "Alarm", "MemberList"]);
/** A lagging node still serves these, so that an operator can diagnose it. */
const OPERATOR_SERVICES = new Set(["Maintenance", "Cluster", "Health", "Auth"]);
/** Methods that etcd serves from local state. */
const LOCAL_METHODS = new Set(["Watch", "Snapshot", "Hash", "HashKV", "Defragment"]);
/** Methods that require etcd's root role. */
const ROOT_METHODS = new Set(["Compact", "Hash", "HashKV", "Defragment", "MoveLeader", "AuthStatus"]);
/** How long the status reports a rejected member list request. Patroni repeats it every few seconds. */
const REFUSAL_SHOWN_MS = 60_000;

type Handler = (requests: unknown, call: EtcdCall) => Promise<Fields> | AsyncIterable<Fields>;

export interface CallsOptions extends Omit<CallContext, "counts"> {
  readonly services: Services;
  readonly callers: Callers;
  readonly firstRevision: FirstRevision;
  /** Called for unexpected internal errors. */
  readonly onFault: (error: unknown) => void;
}

/** Dispatches requests from both transports to their methods, and enforces timeouts. */
export class Calls {
  readonly counts = new CallCounts();
  readonly sentAway: SentAway;
  /** The connections that have made a request with a valid credential, or without one where none is needed. */
  readonly authenticated = new WeakSet<Peer>();
  readonly #options: CallsOptions;
  readonly #context: CallContext;
  readonly #open = new Set<OpenCall>();
  /** Open requests that are not yet authenticated, oldest first. */
  readonly #strangers = new Set<OpenCall>();
  readonly #healthChecks = new HealthChecks();
  #isStopping = false;
  /** When a member list request over JSON was rejected for lack of a login, unless a later one was served. */
  #listRefusedMs = Number.NEGATIVE_INFINITY;

  constructor(options: CallsOptions) {
    this.sentAway = new SentAway(options.clock);
    this.#options = options;
    this.#context = { ...options, counts: this.counts };
  }

  get count(): number {
    return this.#open.size;
  }

  get statusMetrics(): readonly MetricEntry[] {
    const isRefusing = this.#options.clock.nowMs() - this.#listRefusedMs < REFUSAL_SHOWN_MS;
    return [
      ...(isRefusing ? [["etcd_member_list_refused", 1] as const] : []),
      ["etcd_open_calls", this.#open.size],
      ["etcd_held_bytes", this.#options.intake.memory.heldBytes],
      ...this.counts.statusMetrics,
    ];
  }

  serve(exchange: HttpExchange): void {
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
    const { callers, clock, node } = this.#options;
    const [nowMs, isLeaderless] = [clock.nowMs(), node.isLeaderless];
    const isNearlyFull = this.#open.size / CALLS_MAX > NEARLY_FULL_SHARE;
    if (node.isSilent) this.#endStreams();
    if (!node.isLeftBehind) this.sentAway.clear();
    for (const call of this.#open) {
      // A unary request may already have been applied, and "no leader" would imply that it was not.
      const { needsLeader, method } = call.exchange;
      if (method.streams !== "none" && this.#belongsElsewhere(call.exchange)) call.end(etcdError("stopped"));
      // A contender here would miss its turn while its client renews the lease elsewhere, and so block the whole queue.
      if (node.isLeftBehind && QUEUED_METHODS.has(method.name)) call.end(etcdError("timeout"));
      if (isLeaderless && needsLeader)
        call.end(method.streams === "none" ? etcdError("timeout") : this.#noLeader(call.exchange));
      if (callers.isFromBeforeAuth(call.caller) && method.streams !== "none") call.end(etcdError("timeout"));
      call.expire(nowMs, isNearlyFull);
    }
  }

  /** Closes streams and rejects new requests. In-flight unary requests continue. */
  stop(): void {
    this.#isStopping = true;
    this.#endStreams();
  }

  #belongsElsewhere({ method }: HttpExchange): boolean {
    return this.#options.node.isLeftBehind && !OPERATOR_SERVICES.has(method.service);
  }

  /** Throws if the request should go to another member. Call only before its handler starts. */
  #sendAwayIfDue(exchange: HttpExchange): void {
    if (!this.#belongsElsewhere(exchange)) return;
    if (!exchange.isJson) this.sentAway.add(exchange.peer);
    exchange.sendElsewhere?.();
    throw new EtcdError("Unavailable", "kvd: this member's disk is full or stalled; use another endpoint");
  }

  #endStreams(): void {
    for (const call of this.#open)
      if (call.exchange.method.streams !== "none") call.end(etcdError("stopped"));
  }

  async #run(call: OpenCall): Promise<void> {
    const { callers, firstRevision, node } = this.#options;
    const { exchange } = call;
    const { method, peer, token } = exchange;
    const isJsonList = method.name === "MemberList" && exchange.isJson;
    try {
      const handler = this.#handlerOf(exchange);
      if (!call.memory.admit("request", CLIENT_BYTES.request)) throw etcdError("overloaded");
      this.#sendAwayIfDue(exchange);
      // Only the node knows whether an unencrypted listener requires authentication.
      if (node.view === undefined) await node.look();
      const isOpen = OPEN_METHODS.has(method.name) || (isJsonList && callers.hasOpenMemberList);
      const known = isOpen ? (callers.unchecked(peer) ?? callers.stranger) : callers.known(peer, token);
      if (known === callers.stranger) this.#addStranger(call);
      call.caller = known ?? (await callers.authenticate(peer, token, true));
      if (call.caller !== callers.stranger) this.authenticated.add(peer);
      if (!firstRevision.isSpent) await firstRevision.spend();
      if (call.isOver) return;
      if (
        isLasting(method) &&
        !call.memory.admit(hasReserve(method) ? "connection" : "stream", CLIENT_BYTES.etcdStream)
      )
        throw etcdError("overloaded");
      const reader = exchange.reader(isOpen ? OPEN_MESSAGE_BYTES_MAX : MESSAGE_BYTES_MAX);
      const requests = method.streams === "both" ? call.requests(reader) : await call.request(reader);
      const isReport =
        STATUS_METHODS.has(method.name) && (callers.wasConfirmed || node.isLeaderless || node.isLeftBehind);
      // A client can delay its message until the header check is stale.
      const isConfirmed = isOpen || (known !== undefined && known === callers.known(peer, token));
      if (!isConfirmed && !isReport) await this.#confirmCaller(call, requests);
      call.refuseRevoked();
      if (exchange.isJson) callers.checkForJson(peer);
      if (isJsonList) this.#listRefusedMs = Number.NEGATIVE_INFINITY;
      if (method.streams === "none") call.end(await this.#answer(call, handler, requests));
      else await this.#stream(call, handler(requests, call) as AsyncIterable<Fields>);
    } catch (error) {
      if (isJsonList && isEtcdError(toEtcdError(error), "userEmpty"))
        this.#listRefusedMs = this.#options.clock.nowMs();
      if (!call.isOver) call.end(this.#explained(error, call));
      if (call.caller === callers.stranger) this.#addStranger(call);
    }
  }

  /**
   * The caller may have been authenticated against a stale table. A leaderless node has nothing newer, so it serves local
   * state using that table, provided it was confirmed at least once. All other requests wait for a leader's confirmation,
   * because the principal may have been revoked or authentication enabled.
   */
  async #confirmCaller(call: OpenCall, request: unknown): Promise<void> {
    const { callers, node, clock } = this.#options;
    const { method, peer, token } = call.exchange;
    const isExempt = (): boolean => !node.hasLeader && callers.wasConfirmed && isLocal(method.name, request);
    const endMs =
      method.streams === "none" ? clock.nowMs() + call.options.timeoutMs : Number.POSITIVE_INFINITY;
    const shouldWait = (): boolean =>
      !call.isOver && clock.nowMs() < endMs && !isExempt() && !node.isLeftBehind;
    const caller = await callers.authenticateConfirmed(peer, token, shouldWait);
    this.#sendAwayIfDue(call.exchange);
    if (call.isOver || (caller === undefined && !isExempt())) throw etcdError("noLeader");
    call.caller = caller ?? call.caller;
  }

  #addStranger(call: OpenCall): void {
    if (!this.#options.callers.needsPrincipal || !this.#open.has(call)) return;
    const [oldest = call] = this.#strangers.add(call);
    if (this.#strangers.size <= STRANGER_CALLS_MAX) return;
    this.#strangers.delete(oldest);
    oldest.exchange.destroy();
  }

  /** Throws if the request must be rejected regardless of its principal. */
  #handlerOf({ method, needsLeader, peer }: HttpExchange): Handler {
    if (peer.refusal !== undefined) throw peer.refusal;
    const services = this.#options.services as Readonly<Record<string, Readonly<Record<string, Handler>>>>;
    const handler = services[method.service]?.[method.name];
    if (handler === undefined) throw unimplemented(method.path);
    if (this.#isStopping || this.#options.node.isSilent) throw etcdError("stopped");
    if (this.#open.size > callsMaxFor(method)) throw etcdError("tooManyRequests");
    if (needsLeader && this.#options.node.isLeaderless) throw etcdError("noLeader");
    return handler;
  }

  /** A rejected request has no effect. The rejection is final unless another listener has just granted the caller new permissions. */
  async #answer(call: OpenCall, handler: Handler, request: unknown): Promise<Fields> {
    call.isHealthCheck = this.#healthChecks.see(call.exchange.peer, call.exchange.method.name, request);
    const attempt = (): Promise<Fields> => {
      if (call.rights?.role === "none" && needsRoot(call.exchange.method.name, request))
        throw etcdError("permissionDenied");
      return handler(request, call) as Promise<Fields>;
    };
    try {
      const response = await attempt();
      // A read that waited for a leader may observe later writes.
      if (call.exchange.method.name === "Range") call.refuseRevoked();
      return response;
    } catch (error) {
      const { callers, node } = this.#options;
      const { rights, exchange } = call;
      if (!rights || !node.hasLeader || !isEtcdError(toEtcdError(error), "permissionDenied")) throw error;
      await callers.refresh();
      call.caller = await callers.authenticate(exchange.peer, exchange.token);
      if (call.isOver || equalRights(rights, call.rights ?? rights)) throw error;
      return attempt();
    }
  }

  async #stream(call: OpenCall, responses: AsyncIterable<Fields>): Promise<void> {
    // Creating the signal also binds the stream to its principal's permissions.
    const { signal } = call;
    const iterator = responses[Symbol.asyncIterator]();
    // A `for await` would keep the last response in memory for as long as the stream is idle.
    const send = async ({ done, value }: IteratorResult<Fields>): Promise<void> => {
      if (done) return call.end(undefined);
      if (this.#options.callers.isFromBeforeAuth(call.caller)) throw etcdError("timeout");
      await call.send(value);
    };
    try {
      while (!signal.aborted) await iterator.next().then(send);
    } finally {
      await iterator.return?.();
    }
  }

  #explained(error: unknown, { deadlineMs = Number.POSITIVE_INFINITY, exchange }: OpenCall): EtcdError {
    const told = toEtcdError(error);
    if (told.code === "Internal") this.#options.onFault(error);
    if (told.code === "Unavailable" && this.#options.clock.nowMs() >= deadlineMs) return deadlineExceeded();
    return isEtcdError(told, "noLeader") && exchange.method.streams !== "none"
      ? this.#noLeader(exchange)
      : told;
  }

  /**
   * The Go client abandons a stream's watches on "no leader", but resumes them after a timeout. etcd returns "no leader"
   * only to streams that require one, and never during startup, because it accepts no requests until it has a leader.
   */
  #noLeader({ needsLeader }: HttpExchange): EtcdError {
    const { isLeaderless, hasHadLeader } = this.#options.node;
    return etcdError(needsLeader && isLeaderless && hasHadLeader ? "noLeader" : "timeout");
  }
}

function needsRoot(method: string, request: unknown): boolean {
  return ROOT_METHODS.has(method) || (method === "Alarm" && (request as AlarmRequest).action !== "GET");
}

/** Whether etcd serves the request from local state. */
function isLocal(method: string, request: unknown): boolean {
  if (method === "Txn") return isSerializable(request as TxnRequest);
  return LOCAL_METHODS.has(method) || (method.startsWith("Range") && (request as RangeRequest).serializable);
}
