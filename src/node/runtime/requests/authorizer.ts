// Authorizes requests (I52). Every request is first checked against the local principal table. That is enough for a
// read, because the table belongs to the state that is read. However, the table may predate a revocation, so mutating
// requests also need the leader:
//
// - A write reaches the leader anyway, with the name and the fingerprint of the principal that its first node has checked.
// - Any other change waits for a *confirmation*: a linearizable read at the leader with that name and fingerprint.
//
// PROTOCOL.md, "Who may make a request", lists the repairs that are exempt because they must work without a quorum.

import { type Failure, failure } from "../../../core/base/errors.ts";
import { NOBODY, ROOT_GROUP } from "../../../core/base/ids.ts";
import { isTrusted, narrowed, type Rights, senderName } from "../../../core/kv/access/rights.ts";
import type { Command } from "../../../core/kv/command.ts";
import { rootIdOf } from "../../../core/transport/handshake/member-root.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import {
  LINEARIZABLE,
  type Request,
  type RequestOf,
  type WatchRequest,
} from "../../../core/wire/request-messages.ts";
import { forbiddenChange } from "../../../core/wire/request-rights.ts";
import type { LinkRights } from "../access/link-rights.ts";
import { isGatewayLink, OUTDATED } from "../access/link-rights.ts";
import type { LinkSources } from "../access/link-sources.ts";
import { sealRefusal } from "../access/user-seal.ts";
import type { AnswerObserver } from "../base/node-recorder.ts";
import type { Group } from "../groups/group.ts";
import { ROOT_GROUP_UNAVAILABLE } from "../groups/groups.ts";
import type { NodeKeyring } from "../keys/node-keyring.ts";
import type { OperatorRequest } from "../operator/operator-requests.ts";
import type { NodeBase } from "../replica/context.ts";
import type { Origin } from "../replies/replies.ts";
import { type EncodedCommand, encodedCommand } from "../writes/encoded-command.ts";
import { NOT_READY } from "../writes/writes.ts";
import { demotedBy, expiringAdminRefusal, lastAdminRefusal } from "./last-admin.ts";

const CONFIRMATIONS_MAX = 1_024;
/** A client retries after this, so a request never runs long after its sender has given up. */
const CONFIRMATION_MS = 3_000;

const TOO_MANY = failure(
  "overloaded",
  "not_applied",
  "too many administrative requests are pending; try again later",
);
const NOT_A_MEMBER = failure(
  "unavailable",
  "not_applied",
  "only members may forward requests, and the sender is not a known member",
);
const LINK_CLOSED = failure("unavailable", "not_applied", "the request's connection was closed; try again");
const FORGED_NOTE = failure("forbidden", "not_applied", "only members may write to the audit trail");
const UNCONFIRMED = failure(
  "no_leader",
  "not_applied",
  "no leader has confirmed your permissions; restore the quorum, or run the command as root on this node's machine, without a key file",
);

type WriteRequest = RequestOf<"mutate">;
type Report = (refusal: Failure | undefined) => void;

/** A write, the link it arrived on, and the permissions this node grants it. Undefined permissions mean full access. */
export interface Write {
  readonly link: LinkId;
  readonly request: WriteRequest;
  readonly command: Command;
  readonly rights: Rights | undefined;
}

/** Issues the node's internal requests. */
interface Asker {
  ask(request: Request, onAnswer: AnswerObserver): void;
  askLeader(request: Request, onAnswer: AnswerObserver): void;
}

interface Context extends Pick<NodeBase, "crypto" | "name" | "userSeal"> {
  readonly keyring: NodeKeyring | undefined;
  readonly rights: LinkRights;
  readonly sources: LinkSources;
}

/** The single point of authorization for requests. */
export class Authorizer {
  readonly #context: Context;
  readonly #home: Group;
  readonly #asker: Asker;
  #confirming = 0;
  /** A reply may arrive during a protocol step, so the request is resumed later, in `run`. */
  readonly #answered: (() => void)[] = [];

  constructor(context: Context, home: Group, asker: Asker) {
    this.#context = context;
    this.#home = home;
    this.#asker = asker;
  }

  /** Whether `run` has work. */
  get isReady(): boolean {
    return this.#answered.length > 0;
  }

  run(): void {
    while (this.isReady) this.#answered.shift()?.();
  }

  /** The initial check for every request, against the local table. */
  refusal({ link, call }: Origin, request: Request, rights: Rights | undefined): Failure | undefined {
    const known = this.#context.rights;
    if (request.kind === "mutate" && request.forwarded && !known.isMember(link)) return NOT_A_MEMBER;
    if (call !== undefined && rights?.role !== undefined && request.kind === "mutate") {
      // The gateway has checked the secret only once, and this node retries the write until its timeout.
      call.fingerprint ??= known.fingerprintOf(rights);
      if (call.fingerprint !== known.fingerprintOf(rights)) {
        call.isFinal = true;
        return OUTDATED;
      }
    }
    return known.refusalWith(rights, request);
  }

  /** The request to forward to another node, which rechecks its principal. */
  authorizeForwarding({ link, request, command, rights }: Write): WriteRequest | Failure {
    const { rights: known, sources } = this.#context;
    return (
      (rights && forbiddenChange(rights, command.operation)) ?? {
        ...request,
        principal: known.senderOf(rights, request.principal) ?? "",
        source: sources.of(link, request.source) ?? "",
        ...(rights && { fingerprint: known.fingerprintOf(rights) }),
      }
    );
  }

  /** The command that the leader of `group` may propose, restricted to what its principal may do. */
  authorizeProposal(group: Group, write: Write): EncodedCommand | Failure {
    const { link, request, command } = write;
    const { operation } = command;
    const rights = this.#authorRights(request, write.rights);
    const source = this.#context.sources.of(link, request.source);
    const { userSeal, crypto } = this.#context;
    const refusal =
      (rights && forbiddenChange(rights, operation)) ??
      (userSeal && sealRefusal(operation, userSeal, crypto)) ??
      (operation.kind === "audit-note" && source !== undefined
        ? FORGED_NOTE
        : this.#lastAdminRefusal(group, command));
    if (refusal !== undefined) return refusal;
    const encoded = restricted(write, rights);
    return {
      bytes: encoded.bytes,
      command: encoded.command,
      principal: this.#context.rights.senderOf(write.rights, request.principal),
      source,
      // A new leader queues writes before it has applied its predecessor's revocations.
      recheck: rights && !group.time.isLeading ? () => this.#recheck(write) : undefined,
    };
  }

  /** Authorizes an operator request, immediately or after confirmation. `group` is undefined if not hosted here. */
  authorizeOperator(group: Group | undefined, link: LinkId, request: OperatorRequest, report: Report): void {
    const known = this.#context.rights;
    const rights = known.ofRequest(link, request);
    if (rights === undefined || this.#isLocal(link, rights) || !this.#needsConfirmation(group, request))
      return report(undefined);
    if (this.#confirming >= CONFIRMATIONS_MAX) return report(TOO_MANY);
    this.#confirming++;
    const principal = { reader: senderName(rights), fingerprint: known.fingerprintOf(rights) };
    this.#asker.askLeader({ ...barrier(CONFIRMATION_MS), ...principal }, ({ kind }) =>
      this.#answered.push(() => {
        this.#confirming--;
        report(known.refusal(link, request) ?? (kind === "failure" ? UNCONFIRMED : undefined));
      }),
    );
  }

  /**
   * Reports whether a shard's events may be sent. They have no position in the root group's log, where permissions change. A
   * linearizable read there shows every change that came before them (I49).
   */
  authorizeEvents(link: LinkId, request: WatchRequest, report: Report): void {
    this.#asker.ask(barrier(request.timeoutMs), ({ kind }) =>
      report(kind === "failure" ? ROOT_GROUP_UNAVAILABLE : this.#context.rights.refusal(link, request)),
    );
  }

  /** Whether the permissions come from this node's own key or TLS settings, which no leader can revoke. */
  #isLocal(link: LinkId, rights: Rights): boolean {
    return isTrusted(rights) && (isGatewayLink(link) || rights.id === rootIdOf(this.#context.name));
  }

  #needsConfirmation(group: Group | undefined, request: OperatorRequest): boolean {
    switch (request.kind) {
      case "shorten-log":
      case "backup":
        return true;
      case "change-keys":
        return request.change.kind !== "certificate" || request.change.text !== "";
      // A follower only redirects these.
      case "change-members":
      case "hand-over":
        return group === undefined || group.consensus.view.role === "leader";
      // This counts as a repair only while there is no leader.
      case "stand":
        return this.#home.consensus.view.leader !== NOBODY;
      // The recorder has the values that this node has received, applied or not.
      case "recording":
        return !this.#home.isCaughtUp;
      case "refetch":
      case "status":
      case "members":
      case "measure":
      case "age":
      case "log":
      case "state-hash":
      case "snapshot":
      case "chunk":
        return false;
    }
  }

  /** The leader of a shard group may not know a new grant yet, so it relies on the first node's check and the fingerprint. */
  #authorRights(
    { forwarded, principal, group = ROOT_GROUP }: WriteRequest,
    rights: Rights | undefined,
  ): Rights | undefined {
    return forwarded && principal !== undefined && group === ROOT_GROUP
      ? this.#context.rights.named(principal)
      : rights;
  }

  #recheck({ link, request, command }: Write): Failure | undefined {
    const known = this.#context.rights;
    const ofLink = known.ofRequest(link, request);
    // A closed link has no permissions, but a retry on a new link may be waiting for this reply.
    if (ofLink?.id === "") return LINK_CLOSED;
    const rights = this.#authorRights(request, ofLink);
    return known.refusal(link, request) ?? (rights && forbiddenChange(rights, command.operation));
  }

  #lastAdminRefusal({ state, time, context }: Group, { operation }: Command): Failure | undefined {
    if (this.#context.keyring === undefined) return undefined;
    const id = demotedBy(operation);
    if (id === undefined) return expiringAdminRefusal(operation, state.machine.principals);
    // The former leader may have proposed the revocation of another admin.
    if (!time.isLeading) return NOT_READY;
    return lastAdminRefusal(id, state.machine.principals, context.proposals.pending);
  }
}

/** The command that a leader proposes for a sender with these permissions. */
export function restricted({ request, command }: Write, rights: Rights | undefined): EncodedCommand {
  const { identity, operation } = command;
  const allowed = rights === undefined ? operation : narrowed(rights, operation);
  return allowed === operation ? { bytes: request.command, command } : encodedCommand(identity, allowed);
}

/** The cheapest linearizable read. */
function barrier(timeoutMs: number): Request {
  return { kind: "floor", id: 0, timeoutMs, consistency: LINEARIZABLE };
}
