import { isUrgent, type StoredSizes, storedCostOf, WALK_COST } from "../../../core/admission/cost.ts";
import { FIRST } from "../../../core/admission/share.ts";
import { failure } from "../../../core/base/errors.ts";
import { type GroupId, NOBODY, type NodeId, ROOT_GROUP } from "../../../core/base/ids.ts";
import { TXN_BYTES_MAX } from "../../../core/base/limits.ts";
import { encodeShape } from "../../../core/base/shape.ts";
import { idOfSender, type Rights } from "../../../core/kv/access/rights.ts";
import type { Command } from "../../../core/kv/command.ts";
import { groupOf, type ShardGroup } from "../../../core/kv/shards/map.ts";
import { movedAway } from "../../../core/kv/shards/owned-shards.ts";
import { COPY_PAGE } from "../../../core/kv/shards/page.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import { decodeReply, decodeRequest } from "../../../core/wire/client-codec.ts";
import { LOAD_REPORT } from "../../../core/wire/clients/report-codec.ts";
import { decodeCommand } from "../../../core/wire/commands/command-codec.ts";
import { BEGUN, type CallHead, decodeCall, encodeNeed } from "../../../core/wire/port-codec.ts";
import type { ReplyBody } from "../../../core/wire/reply-messages.ts";
import type { Request } from "../../../core/wire/request-messages.ts";
import type { LinkRights } from "../access/link-rights.ts";
import { OWN_LINK, senderIn } from "../access/link-rights.ts";
import type { LinkSources } from "../access/link-sources.ts";
import type { AnswerObserver } from "../base/node-recorder.ts";
import type { Group } from "../groups/group.ts";
import { type Groups, ROOT_GROUP_UNAVAILABLE } from "../groups/groups.ts";
import type { Status } from "../health/status.ts";
import type { NodeKeyring } from "../keys/node-keyring.ts";
import type { Vouching } from "../members/vouching.ts";
import { isDataRequest, type Meter } from "../metrics/load.ts";
import {
  type DefragmentRequests,
  isOperatorRequest,
  type OperatorRequest,
  OperatorRequests,
} from "../operator/operator-requests.ts";
import { ReadVotes } from "../reads/read-votes.ts";
import type { NodeBase } from "../replica/context.ts";
import { CALLER_GONE, GatewayCall, GatewayPort } from "../replies/gateway-port.ts";
import type { Origin } from "../replies/replies.ts";
import { identityOf } from "../writes/awaited-slots.ts";
import { SHARED_BYTES_MAX } from "../writes/forwarded-writes.ts";
import type { MemoryLevels } from "../writes/memory-levels.ts";
import { AdmissionControl, type RequestJob } from "./admission-control.ts";
import { Authorizer, restricted, type Write } from "./authorizer.ts";
import { ExpiryBudget } from "./expiry-budget.ts";
import type { Relay } from "./relay.ts";
import { RequestCosts } from "./request-costs.ts";
import { ResultBudget } from "./result-budget.ts";
import { WaitNotices } from "./wait-notices.ts";

/** The context shared by all requests in a packet. */
export interface Arrival {
  readonly link: LinkId;
  readonly rights: Rights | undefined;
  readonly nowMs: number;
  /** The address of the client. Undefined if a member is at the other end, which has counted the requests itself. */
  readonly client: string | undefined;
}

/** The command of a well-formed write, and the cost of the stored values that it names. */
interface Parsed {
  readonly command: Command | undefined;
  readonly storedCost: number;
}

const NO_COMMAND: Parsed = { command: undefined, storedCost: 0 };

/** Requests whose latency is measured. The others block by design. */
const TIMED = new Set<Request["kind"]>(["mutate", "get", "range", "leases", "history"]);

/** The fraction of its timeout that a request may spend queued. The rest allows for unknown network delay. */
const WAITING_PART = 0.8;

/** The lists that may wait to be measured. That leaves most of the gateway's requests to the fair queue. */
const UNMEASURED_MAX = 2_048;

interface Context
  extends Pick<
    NodeBase,
    | "alarms"
    | "bounds"
    | "clock"
    | "counters"
    | "crypto"
    | "gatewayStream"
    | "identity"
    | "load"
    | "name"
    | "options"
    | "recorder"
    | "roster"
    | "self"
    | "userSeal"
  > {
  readonly keyring: NodeKeyring | undefined;
  readonly resultLevels: MemoryLevels;
  readonly expiryLevels: MemoryLevels;
  readonly rights: LinkRights;
  readonly sources: LinkSources;
  readonly vouching: Pick<Vouching, "mayVote">;
}

/** Routes each request through authorization and admission control to its handler. */
export class Router {
  readonly admission: AdmissionControl;
  readonly waitNotices: WaitNotices;
  readonly gateway: GatewayPort;
  readonly relay: Relay;
  readonly #context: Context;
  readonly #groups: Pick<
    Groups,
    "home" | "all" | "answering" | "map" | "isCurrent" | "get" | "wake" | "salvage"
  > &
    DefragmentRequests;
  readonly #status: Pick<Status, "report" | "health">;
  readonly #costs: RequestCosts;
  readonly #readVotes: ReadVotes;
  readonly #authorizer: Authorizer;
  readonly #resultBudget: ResultBudget;
  readonly #expiryBudget: ExpiryBudget;
  /** One entry per group that has received an operator request. */
  readonly #operators = new Map<GroupId, OperatorRequests>();
  /** The root group's leader in the last iteration. */
  #leader: NodeId = NOBODY;

  constructor(
    context: Context,
    groups: Pick<Groups, "home" | "all" | "answering" | "map" | "isCurrent" | "get" | "wake" | "salvage"> &
      DefragmentRequests,
    relay: Relay,
    status: Pick<Status, "report" | "health">,
  ) {
    this.#context = context;
    this.#groups = groups;
    this.relay = relay;
    this.#status = status;
    this.waitNotices = new WaitNotices(context, groups.home);
    this.admission = new AdmissionControl(context, relay, {
      start: (job) => this.#resume(job),
      onWait: (link, waitMs) => this.waitNotices.onWait(link, waitMs),
    });
    this.gateway = new GatewayPort(context, { time: groups.home.time, ask: this.ask.bind(this) });
    this.#costs = new RequestCosts(context.clock);
    this.#readVotes = new ReadVotes(context.self, groups.home.consensus);
    this.#authorizer = new Authorizer(context, groups.home, this);
    this.#resultBudget = new ResultBudget(context, groups);
    this.#expiryBudget = new ExpiryBudget(context, groups);
  }

  /** Whether `run` has work. */
  get isReady(): boolean {
    return this.admission.isReady || this.#authorizer.isReady;
  }

  arrivalAt(link: LinkId): Arrival {
    const { rights, clock, sources } = this.#context;
    return { link, rights: rights.of(link), nowMs: clock.nowMs(), client: sources.of(link) };
  }

  onRequest(arrival: Arrival, payload: Uint8Array): void {
    const request = decodeRequest(payload);
    if (typeof request === "string") return this.#context.counters.add("request_malformed");
    this.#attempt(arrival, request, { bytes: payload.length });
  }

  onCall(message: Uint8Array): void {
    const { head, request, payload } = decodeCall(message);
    if (typeof request === "string") return this.#context.counters.add("request_malformed");
    const parsed = head.resultBytesMax > 0 ? this.#parse(request) : undefined;
    // An estimate from the keys that a write names. A returned value costs half its size.
    const bytes = Math.min(TXN_BYTES_MAX, 2 * (parsed?.storedCost ?? 0));
    if (bytes > head.resultBytesMax)
      return this.gateway.send(...encodeNeed({ id: request.id, bytes }, this.gateway.home.time.offeredMs));
    const call = new GatewayCall(this.gateway, head, request, payload.length);
    this.#attempt(this.arrivalAt(call.link), request, { bytes: call.bytes, call }, parsed);
  }

  #attempt(
    arrival: Arrival,
    request: Request,
    { bytes, call }: { bytes: number; call?: GatewayCall },
    parsed?: Parsed,
  ): void {
    if (call !== undefined && this.#awaitsMeasuring(call, arrival.nowMs))
      return this.gateway.hold(call, arrival.nowMs);
    this.#context.counters.addRequest(request.kind);
    const principal = this.#principalOf(arrival, request);
    const origin = this.#originOf(arrival, request, this.#count(arrival, request, principal, bytes), {
      call,
      bytes,
    });
    const rights = arrival.rights ?? this.#context.rights.ofCaller(arrival.link, request);
    const forbidden = this.#authorizer.refusal(origin, request, rights);
    if (forbidden !== undefined) return this.relay.refuse(origin, request, forbidden);
    const { command, storedCost } = parsed ?? this.#parse(request);
    const caller = call?.head.sender ? call.head : undefined;
    // Measuring a read matters only if requests have to wait.
    const stored = this.admission.isFree ? undefined : this.#stateOf(request);
    const cost = this.#costs.of(request, command?.operation, caller ?? arrival.link, stored);
    // A link without permissions is refused at once, and must not get the answer to its principal's write.
    const isStranger = rights !== undefined && rights.role === undefined;
    if (cost === undefined || isStranger || !("timeoutMs" in request) || !this.#isHere(request))
      return this.#route(origin, request, rights, command);
    const write = request.kind === "mutate" ? request : undefined;
    const job = {
      origin,
      request,
      command,
      author: write && this.#context.rights.senderOf(rights, write.principal),
      sender: caller?.sender || principal || (arrival.client ?? write?.source ?? "(members)"),
      isLargeRead: write === undefined && cost >= WALK_COST,
      connection: connectionOf(arrival, write, caller),
      isUrgent: isUrgent(command?.operation),
      // A queued request keeps its entire payload in memory, regardless of content.
      cost: Math.max(cost, bytes) + storedCost,
      bytes,
      deadlineMs: arrival.nowMs + WAITING_PART * request.timeoutMs,
    };
    if (this.admission.enter(job, arrival.nowMs)) this.#route(origin, request, rights, command);
  }

  /** A gateway has many clients for each sender, so a list that cannot be measured now waits for a later iteration. */
  #awaitsMeasuring({ request, head, deadlineMs, isFinal }: GatewayCall, nowMs: number): boolean {
    const mayWait = !isFinal && nowMs < deadlineMs && this.gateway.heldCount < UNMEASURED_MAX;
    return mayWait && this.#costs.isUnmeasurable(request, head);
  }

  #parse(request: Request): Parsed {
    const command = request.kind === "mutate" ? decodeCommand(request.command) : undefined;
    if (command === undefined || typeof command === "string") return NO_COMMAND;
    return { command, storedCost: storedCostOf(command, (key) => this.#stateOf(request)?.sizeOf(key) ?? 0) };
  }

  #stateOf({ group = ROOT_GROUP }: Request): StoredSizes | undefined {
    return this.#groups.get(group)?.state;
  }

  /** Issues an internal request with full access. */
  ask(request: Request, onAnswer: AnswerObserver): void {
    this.#route({ link: OWN_LINK, id: request.id, onAnswer }, request, undefined);
  }

  /** Like `ask`, but sends the request to the root group's leader. */
  askLeader(request: Request, onAnswer: AnswerObserver): void {
    const { role, leader } = this.#groups.home.consensus.view;
    if (role === "leader") this.ask(request, onAnswer);
    else this.relay.send({ link: OWN_LINK, id: request.id, onAnswer }, request, leader);
  }

  /** Handles the leader's reply to a forwarded request. */
  onReply(link: LinkId, payload: Uint8Array): void {
    const reply = decodeReply(payload);
    if (typeof reply === "string") return this.#context.counters.add("reply_malformed");
    this.relay.onReply(link, reply);
  }

  /** Call in each iteration. Resumes the requests that have waited for a leader, for a change, or in the queue. */
  run(): void {
    const { leader } = this.#groups.home.consensus.view;
    if (leader !== this.#leader) this.tick();
    this.#leader = leader;
    this.#costs.beginIteration();
    this.#authorizer.run();
    for (const [id, operator] of this.#operators) {
      operator.settle();
      if (id !== ROOT_GROUP && !operator.isWaiting) this.#operators.delete(id);
    }
    this.admission.run();
  }

  /** Fails the requests that cannot complete, and retries the gateway requests that are due. */
  tick(): void {
    const nowMs = this.#context.clock.nowMs();
    this.relay.tick(nowMs);
    this.admission.tick(nowMs);
    this.#resultBudget.tick();
    this.#expiryBudget.tick();
    for (const call of this.gateway.takeDue(nowMs, this.#groups.home.consensus.view.leader))
      this.#attempt(this.arrivalAt(call.link), call.repeatAt(nowMs), { bytes: call.bytes, call });
  }

  /** Drops the pending request with the same id, if any. */
  #cancel(origin: Origin): void {
    this.admission.cancel(origin);
    const call = origin.call && this.gateway.take(origin.id);
    if (call === undefined) return;
    call.isFinal = true;
    this.relay.refuse({ ...origin, call }, call.request, CALLER_GONE);
  }

  /** A request for a remote group is queued on a member of that group. */
  #isHere({ group = ROOT_GROUP }: Request): boolean {
    return (
      group === ROOT_GROUP || groupOf(this.#groups.map, group)?.members.includes(this.#context.self) === true
    );
  }

  /** Resumes a request that has waited. It may have lost its permissions meanwhile, and it has less time left. */
  #resume({ origin, request, command, deadlineMs }: RequestJob): void {
    const rights = this.#context.rights.ofRequest(origin.link, request);
    const forbidden = this.#authorizer.refusal(origin, request, rights);
    if (forbidden !== undefined) return this.relay.refuse(origin, request, forbidden);
    if (request.kind !== "mutate") return this.#route(origin, request, rights);
    // The leader to which a write is forwarded must not keep it for longer than its client waits.
    const timeoutMs = Math.ceil(
      deadlineMs + (1 - WAITING_PART) * request.timeoutMs - this.#context.clock.nowMs(),
    );
    this.#route(origin, { ...request, timeoutMs: Math.max(1, timeoutMs) }, rights, command);
  }

  /** `command` is the write's decoded command, if available. */
  #route(origin: Origin, request: Request, rights: Rights | undefined, command?: Command): void {
    const { roster } = this.#context;
    const groups = this.#groups;
    const { group: id = ROOT_GROUP } = request;
    if (request.kind === "cancel") this.#cancel(origin);
    if (id !== ROOT_GROUP && !groups.isCurrent) {
      // The root group stamps no time after its last group is gone, and a client may still have a map with that group.
      const isKnown = groupOf(groups.map, id) !== undefined;
      return this.relay.refuse(origin, request, isKnown ? ROOT_GROUP_UNAVAILABLE : movedAway({ group: id }));
    }
    const named = id === ROOT_GROUP ? undefined : groupOf(groups.map, id);
    if (named?.isLost) return this.#askLost(origin, request, named);
    // A node may still hold a group that the map has dropped as lost.
    if (named === undefined && id !== ROOT_GROUP)
      return this.relay.refuse(origin, request, movedAway({ group: id }));
    const group = groups.wake(id);
    if (request.kind === "mutate") {
      const decoded = command ?? decodeCommand(request.command);
      if (typeof decoded !== "string")
        return this.#write(group, origin, { link: origin.link, request, command: decoded, rights });
      return this.relay.refuse(
        origin,
        request,
        failure("bad_request", "not_applied", `the command is malformed: ${decoded}`),
      );
    }
    if (isOperatorRequest(request)) return this.#operate(group, origin, request);
    if (group === undefined)
      return request.kind === "cancel" ? this.relay.cancel(origin) : this.relay.send(origin, request);
    // Retrying here would only delay the caller's failover to another node.
    if (origin.call !== undefined && group.isLeftBehind) origin.call.isFinal = true;
    if (request.atMs !== undefined && !this.#willPass(group, origin, request, request.atMs)) return;
    switch (request.kind) {
      case "get":
      case "range":
      case "history":
        group.requests++;
        return group.queries.read(origin, request);
      case "floor":
      case "principals":
      case "audit":
      case "side-log":
      case "copy-page":
        return group.queries.read(origin, request);
      case "leases":
        return group.queries.read(origin, { ...request, rights });
      case "map": {
        // A gateway routes the requests of all its callers by one map, so it needs every prefix.
        const own = this.#context.rights.of(origin.link);
        return group.queries.read(origin, { ...request, members: roster.members, rights: own });
      }
      case "watch":
        return group.queries.watch(origin, request);
      case "load":
        return this.#tellLoad(origin, request);
      case "cancel":
        return group.queries.cancelWatch(origin);
      case "ping":
        if (request.overloadedBy !== undefined) this.#noteOverload(origin, request.overloadedBy, rights);
        return group.replies.answer(origin, this.#pong(origin, request, rights));
    }
  }

  /**
   * Whether this node can answer a read at a time. Until a batch with a later time is applied, another change may still
   * get that time, and only the leader can propose such a batch. False when the request was forwarded or refused.
   */
  #willPass(group: Group, origin: Origin, request: Request, atMs: number): boolean {
    if (group.state.machine.hasPassed(atMs)) return true;
    const { isLeading } = group;
    const refusal = isLeading ? group.writes.passTime(atMs) : undefined;
    if (refusal !== undefined) group.replies.refuse(origin, refusal);
    else if (!isLeading) this.relay.send(origin, request, group.consensus.view.leader);
    return isLeading && refusal === undefined;
  }

  #tellLoad(origin: Origin, request: Extract<Request, { kind: "load" }>): void {
    const { name: node, roster, load, clock } = this.#context;
    const { question } = request;
    if (question.node !== "" && question.node !== node)
      return this.relay.send(origin, request, roster.idNamed(question.node) ?? NOBODY);
    const members = roster.members.map(({ name }) => name);
    const content = encodeShape(LOAD_REPORT, { node, members, ...load.report(question, clock.nowMs()) });
    this.#groups.home.replies.answer(origin, { kind: "report", content });
  }

  /** Only a link with full access may attribute load to another sender. */
  #noteOverload({ link }: Origin, named: string, rights: Rights | undefined): void {
    const { sources, clock } = this.#context;
    const sender = rights === undefined ? named || sources.of(link) : rights.role && rights.id;
    if (sender !== undefined) this.admission.overload.report(sender, clock.nowMs());
  }

  #pong(
    { link }: Origin,
    { id, wantsVote }: Extract<Request, { kind: "ping" }>,
    rights: Rights | undefined,
  ): ReplyBody {
    // A read vote says that this node has promised nothing higher, which an old copy cannot know.
    const isGiven = wantsVote && this.#context.vouching.mayVote;
    const vote = isGiven && this.#readVotes.askedAt(link, this.#context.clock.nowMs());
    if (vote) return { kind: "pong", vote };
    const heldFrom = this.admission.heldFrom(link);
    const { time, consensus } = this.#groups.home;
    const timeMs = id !== 0 && this.#context.rights.isMember(link) && time.toldMs(consensus.view.ballot);
    return {
      kind: "pong",
      ...(timeMs && { timeMs }),
      // Clients assume that the prefix covers all they may read, so an export would miss keys under other grants.
      ...(rights?.prefix.length && !rights.grants && { prefix: rights.prefix }),
      ...(heldFrom && { heldFrom }),
    };
  }

  /** `group` is undefined if this node does not host it. */
  #write(group: Group | undefined, origin: Origin, write: Write): void {
    const { request } = write;
    if (group?.consensus.view.role === "leader") {
      if (origin.link !== OWN_LINK) group.requests++;
      const command = this.#authorizer.authorizeProposal(group, write);
      if ("code" in command) return this.relay.refuse(origin, request, command);
      const expiryBytes = this.#expiryBudget.admit(group, command);
      if (typeof expiryBytes !== "number") return this.relay.refuse(origin, request, expiryBytes);
      const refusal = this.#resultBudget.admit(group, origin, command, request.clientLink);
      if (refusal !== undefined) return this.relay.refuse(origin, request, refusal);
      return group.writes.admit(origin, command, expiryBytes);
    }
    if (group !== undefined && request.forwarded) {
      const message = "the request was forwarded to a node that is not the leader";
      return group.replies.refuse(origin, failure("not_leader", "not_applied", message));
    }
    const onward = this.#authorizer.authorizeForwarding(write);
    if ("code" in onward) return this.relay.refuse(origin, request, onward);
    if (group === undefined) return this.relay.send(origin, onward);
    const identity =
      request.command.length <= SHARED_BYTES_MAX
        ? identityOf(restricted(write, write.rights).command, onward.principal ?? "", this.#context.crypto)
        : undefined;
    const forwarded = { ...onward, forwarded: true, clientLink: origin.link };
    this.relay.send(origin, forwarded, group.consensus.view.leader, identity);
  }

  #operate(group: Group | undefined, origin: Origin, request: OperatorRequest): void {
    this.#authorizer.authorizeOperator(group, origin.link, request, (refusal) => {
      if (refusal !== undefined) return this.relay.refuse(origin, request, refusal);
      // The group may have been dropped during a confirmation.
      const current = this.#groups.wake(request.group ?? ROOT_GROUP);
      if (current === undefined) this.relay.send(origin, request);
      else this.#operatorOf(current).begin(origin, request);
    });
  }

  /** A lost group serves nothing but the copy of its shards, even if its members are back. */
  #askLost(origin: Origin, request: Request, group: ShardGroup): void {
    const { identity } = this.#context;
    const [survivor = identity.node] = group.members;
    if (request.kind === "copy-page" && survivor !== identity.node)
      return this.relay.send(origin, request, survivor);
    const page =
      request.kind === "copy-page" ? this.#groups.salvage(group, request.epoch, request.cursor) : undefined;
    if (page !== undefined)
      return this.relay.replies.answer(origin, { kind: "shards", content: encodeShape(COPY_PAGE, page) });
    const message = `group ${group.id} was declared lost, and its shards are moving to another group; try again, and see kvadm shard ls if this persists`;
    this.relay.refuse(origin, request, failure("moved", "not_applied", message));
  }

  #operatorOf(group: Group): OperatorRequests {
    const operator = this.#operators.get(group.id) ?? new OperatorRequests(group, this.#groups, this.#status);
    this.#operators.set(group.id, operator);
    return operator;
  }

  /** Empty if the request needs none. Only a link with full access may name another principal. */
  #principalOf({ rights }: Arrival, request: Request): string {
    const named = this.#context.keyring && senderIn(request);
    return rights?.id ?? idOfSender(named ?? "");
  }

  /** Counts a client's request as load. */
  #count({ client, nowMs }: Arrival, request: Request, principal: string, bytes: number): Meter | undefined {
    if (client === undefined || !isDataRequest(request)) return undefined;
    const meter = this.#context.load.add(request, principal, client, nowMs);
    meter.addBytes(bytes);
    return meter;
  }

  /** The latency of a forwarded request is measured at the node that the client asked. */
  #originOf(
    { link, nowMs, rights }: Arrival,
    request: Request,
    meter: Meter | undefined,
    { call, bytes }: { readonly call: GatewayCall | undefined; readonly bytes: number },
  ): Origin {
    const { id, kind, group = ROOT_GROUP } = request;
    if (kind === "watch" && group !== ROOT_GROUP && (rights ?? this.#context.rights.ofCaller(link, request)))
      return {
        link,
        id,
        meter,
        call,
        confirmRights: (report) => this.#authorizer.authorizeEvents(link, request, report),
      };
    const isForwarded = kind === "mutate" && request.forwarded;
    if (isForwarded || !TIMED.has(kind)) return { link, id, meter, call, onReplied: undefined };
    const needsLeader =
      kind === "mutate" || ("consistency" in request && request.consistency.level === "linearizable");
    const onAnswer = this.#context.recorder?.onRequest(group, link, request);
    return {
      link,
      id,
      timed: { kind, sinceMs: nowMs, bytes: needsLeader ? bytes : 0 },
      onAnswer,
      meter,
      call,
      isAnswerable: false,
      onReplied: undefined,
    };
  }
}

/** The gateway's link and a member's link carry the requests of many connections, and each of those gets a share. */
function connectionOf(
  { link, client }: Arrival,
  write: Write["request"] | undefined,
  caller: CallHead | undefined,
): unknown {
  if (caller !== undefined) return caller.connection === BEGUN ? FIRST : `front ${caller.connection}`;
  return write && client === undefined ? `${link} ${write.clientLink}` : link;
}
