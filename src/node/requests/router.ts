import { failure } from "../../base/errors.ts";
import { narrowed, type Rights } from "../../kv/rights.ts";
import type { LinkId, TransportService } from "../../transport/service.ts";
import { decodeReply, decodeRequest } from "../../wire/client-codec.ts";
import type { Request } from "../../wire/client-messages.ts";
import { decodeCommand } from "../../wire/command-codec.ts";
import { forbiddenChange, forbiddenRequest } from "../../wire/request-rights.ts";
import type { Counters } from "../health/counters.ts";
import type { Origin } from "../replies.ts";
import { type EncodedCommand, encodedCommand } from "./encoded-command.ts";
import { Forwards, type MutateRequest } from "./forwards.ts";
import { OperatorRequests, type OperatorRequestsDeps } from "./operator-requests.ts";

export interface RouterDeps extends OperatorRequestsDeps {
  readonly transport: Pick<TransportService, "sendMessage" | "measure">;
  readonly counters: Pick<Counters, "add" | "addRequest">;
}

/** Requests whose latency is measured. The others wait on purpose. */
const TIMED = new Set<Request["kind"]>(["mutate", "get", "range", "leases", "history"]);

/** Takes the requests that arrive: checks the rights of the asker, and hands each to the part that answers it. */
export class Router {
  readonly #deps: RouterDeps;
  readonly #forwards: Forwards;
  readonly #operator: OperatorRequests;

  constructor(deps: RouterDeps) {
    const { clock, transport, peers, group } = deps;
    const { consensus, replies } = group;
    this.#deps = deps;
    this.#forwards = new Forwards({ clock, transport, peers, consensus, replies });
    this.#operator = new OperatorRequests(deps);
  }

  onRequest(link: LinkId, payload: Uint8Array): void {
    const { counters, rights: linkRights, group } = this.#deps;
    const request = decodeRequest(payload);
    if (typeof request === "string") return counters.add("request_malformed");
    counters.addRequest(request.kind);
    const origin = this.#originOf(link, request);
    const rights = linkRights.of(link);
    const forbidden = rights && forbiddenRequest(rights, request);
    if (forbidden === undefined) this.#route(origin, request, rights);
    else group.replies.refuse(origin, forbidden);
  }

  /** The leader has answered what was forwarded to it. */
  onReply(link: LinkId, payload: Uint8Array): void {
    const reply = decodeReply(payload);
    if (typeof reply === "string") this.#deps.counters.add("reply_malformed");
    else this.#forwards.onReply(link, reply);
  }

  /** Settles the requests that wait for other nodes, and refuses those whose time is up. */
  tick(): void {
    this.#forwards.tick();
    this.#operator.tick();
  }

  #route(origin: Origin, request: Request, rights: Rights | undefined): void {
    const { group } = this.#deps;
    switch (request.kind) {
      case "mutate":
        return this.#write(origin, request, rights);
      case "get":
      case "range":
      case "principals":
      case "history":
        return group.queries.read(origin, request);
      case "leases":
        return group.queries.read(origin, { ...request, rights });
      case "watch":
        return group.queries.watch(origin, request);
      case "cancel":
        return group.queries.cancelWatch(origin);
      case "ping":
        return group.replies.answer(origin, { kind: "pong" });
      default:
        return this.#operator.begin(origin, request);
    }
  }

  /** `linkRights`: those of the sender, which may be a member that forwards the command for a principal. */
  #write(origin: Origin, request: MutateRequest, linkRights: Rights | undefined): void {
    const { rights: known, group } = this.#deps;
    const { forwarded, principal } = request;
    const isLeading = group.consensus.view.role === "leader";
    if (forwarded && !known.isMember(origin.link)) {
      const message = "only members forward requests, and this node knows of none here";
      return group.replies.refuse(origin, failure("unavailable", "not_applied", message));
    }
    if (forwarded && !isLeading) {
      const message = "the node that this was forwarded to does not lead";
      return group.replies.refuse(origin, failure("not_leader", "not_applied", message));
    }
    const rights = forwarded && principal !== undefined ? known.named(principal) : linkRights;
    // Without limits to its rights a command need not be decoded here.
    if (rights === undefined && !isLeading) return this.#forwards.send(origin, request, undefined);
    const permitted = this.#permitted(origin, request, rights);
    if (permitted === undefined) return;
    if (isLeading) group.writes.admit(origin, permitted);
    else this.#forwards.send(origin, request, rights?.id);
  }

  /** The command, restricted to what these rights allow; undefined when it was refused. */
  #permitted(
    origin: Origin,
    { command: bytes }: MutateRequest,
    rights: Rights | undefined,
  ): EncodedCommand | undefined {
    const { replies } = this.#deps.group;
    const command = decodeCommand(bytes);
    if (typeof command === "string") {
      const message = `the command is malformed: ${command}`;
      replies.refuse(origin, failure("bad_request", "not_applied", message));
      return undefined;
    }
    if (rights === undefined) return { bytes, command };
    const { identity, operation } = command;
    const forbidden = forbiddenChange(rights, operation);
    if (forbidden !== undefined) {
      replies.refuse(origin, forbidden);
      return undefined;
    }
    const allowed = narrowed(rights, operation);
    return allowed === operation ? { bytes, command } : encodedCommand(identity, allowed);
  }

  /** The latency of a forwarded request is measured at the node that the client asked. */
  #originOf(link: LinkId, request: Request): Origin {
    const { id, kind } = request;
    const isForwarded = kind === "mutate" && request.forwarded;
    if (isForwarded || !TIMED.has(kind)) return { link, id };
    const { clock, recorder, group } = this.#deps;
    const onAnswer = recorder?.onRequest(group.consensus.group, link, request);
    return { link, id, timed: { kind, sinceMs: clock.nowMs() }, onAnswer };
  }
}
