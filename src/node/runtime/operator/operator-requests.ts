import { failure } from "../../../core/base/errors.ts";
import { ROOT_GROUP, type Slot, slot } from "../../../core/base/ids.ts";
import { KEY_BYTES } from "../../../core/base/seams.ts";
import type { AuditNote } from "../../../core/kv/audit/entry.ts";
import { isWord } from "../../../core/wire/fields.ts";
import type { ChangeKeysRequest, Request } from "../../../core/wire/request-messages.ts";
import type { LinkRights } from "../access/link-rights.ts";
import type { LinkSources } from "../access/link-sources.ts";
import { sealFor } from "../access/user-seal.ts";
import type { Group } from "../groups/group.ts";
import type { Groups } from "../groups/groups.ts";
import type { Status } from "../health/status.ts";
import type { Compaction } from "../history/compaction.ts";
import { historyReport } from "../history/history-size.ts";
import type { NodeKeyring } from "../keys/node-keyring.ts";
import type { Survey } from "../leading/survey.ts";
import type { PeerDisks } from "../members/peer-disks.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { PeerTrust } from "../members/peer-trust.ts";
import type { AuditNotes } from "../replica/audit-notes.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Origin, Replies } from "../replies/replies.ts";
import type { Space } from "../space/space.ts";
import { LeadershipTransfers } from "./leadership-transfers.ts";
import { logPage } from "./log-page.ts";
import { MemberChanges } from "./member-changes.ts";

/** The number of path probes sent to each member. */
const MEASURING_PACKETS = 32;
const NO_KEY = new Uint8Array(KEY_BYTES);

const KEY_CHANGES = {
  "new-pair": "make a new key pair",
  "add-cluster-key": "add a cluster key",
  "use-cluster-key": "switch to another cluster key",
  "keep-cluster-key": "drop the old cluster keys",
  certificate: "install a certificate",
};

const DATA_KINDS = [
  "mutate",
  "get",
  "range",
  "principals",
  "audit",
  "side-log",
  "load",
  "history",
  "leases",
  "floor",
  "watch",
  "map",
  "copy-page",
  "cancel",
  "ping",
] as const;

/** Administrative requests. */
export type OperatorRequest = Exclude<Request, { kind: (typeof DATA_KINDS)[number] }>;

export function isOperatorRequest(request: Request): request is OperatorRequest {
  return !isWord(DATA_KINDS, request.kind);
}

export interface DefragmentRequests {
  readonly defragmenter: Pick<Groups["defragmenter"], "request" | "canAwait">;
}

interface Context
  extends Pick<
    GroupBase,
    | "certificates"
    | "clock"
    | "consensus"
    | "group"
    | "homeState"
    | "identity"
    | "log"
    | "measures"
    | "name"
    | "options"
    | "recorder"
    | "roster"
    | "snapshotStorage"
    | "state"
    | "storage"
    | "time"
    | "transport"
    | "userSeal"
  > {
  readonly auditNotes: AuditNotes;
  readonly compaction: Compaction;
  readonly disks: Pick<PeerDisks, "etcdUrlOf" | "incarnationOf">;
  readonly keyring: NodeKeyring | undefined;
  readonly peers: Pick<PeerLinks, "hasLastingKey" | "linkTo">;
  readonly replies: Replies;
  readonly rights: LinkRights;
  readonly sources: LinkSources;
  readonly space: Space;
  readonly survey: Survey;
  readonly trust: Pick<PeerTrust, "approve"> | undefined;
}

/** Handles operator requests. */
export class OperatorRequests {
  readonly #context: Context;
  readonly #group: Group;
  readonly #status: Pick<Status, "report">;
  readonly #defragmenter: DefragmentRequests["defragmenter"];
  readonly #transfers: LeadershipTransfers;
  readonly #memberChanges: MemberChanges;

  constructor(
    group: Group,
    groups: Pick<Groups, "map" | "answering"> & DefragmentRequests,
    status: Pick<Status, "report" | "health">,
  ) {
    this.#context = group.context;
    this.#group = group;
    this.#status = status;
    this.#defragmenter = groups.defragmenter;
    this.#transfers = new LeadershipTransfers(group.context, group);
    this.#memberChanges = new MemberChanges(group.context, group, groups, status.health);
  }

  begin(origin: Origin, request: OperatorRequest): void {
    const { storage } = this.#context;
    const group = this.#group;
    const { writes, consensus, replies } = group;
    if (group.id !== ROOT_GROUP && (request.kind === "members" || request.kind === "change-members"))
      return this.#refuse(origin, "membership changes apply only to the root group; see kvadm group members");
    switch (request.kind) {
      case "status":
        return this.#status.report(
          group,
          (status) => replies.answer(origin, { kind: "status", status }),
          request.checksHealth,
        );
      case "members":
        return this.#memberChanges.tell(origin);
      case "change-members":
        return this.#memberChanges.ask(origin, request);
      case "hand-over":
        return this.#transfers.begin(origin, request);
      case "stand":
        return this.#transfers.stand(origin, request.timeoutMs);
      case "measure":
        return this.#measurePaths(origin);
      case "shorten-log":
        return this.#shortenLog(origin, request);
      case "age":
        return replies.answer(origin, {
          kind: "age",
          last: writes.lastRevisionAt(request.ageMs),
          history: historyReport(this.#context),
        });
      case "log":
        return replies.answer(origin, {
          kind: "log",
          ...logPage(storage.logReader(group.id), consensus.view, request),
        });
      case "backup":
        if (request.use === undefined) this.#context.measures.onBackup(request.untilMs);
        else this.#context.space.backups.onReport(request.use);
        return replies.answer(origin, { kind: "pong" });
      case "refetch":
        if (group.snapshots.refetch()) return replies.answer(origin, { kind: "pong" });
        return this.#refuse(origin, "this node is not fenced");
      case "change-keys":
        return this.#changeKeys(origin, request);
      case "state-hash":
        if (request.scrub) this.#scrub();
        return this.#tellHash(origin, request.at);
      case "recording":
        return this.#serveRecording(origin, request.page);
      case "snapshot":
      case "chunk":
        return this.#serveSnapshot(origin, request);
    }
  }

  /** Whether an operator is waiting for a leader change. */
  get isWaiting(): boolean {
    return this.#transfers.isWaiting;
  }

  /** Answers the requests that have completed or timed out. */
  settle(): void {
    this.#transfers.settle();
    this.#memberChanges.settle();
  }

  #measurePaths(origin: Origin): void {
    const { roster, peers, transport, survey } = this.#context;
    survey.hurry();
    for (const { id } of roster.members) {
      const link = peers.linkTo(id);
      if (link !== undefined) transport.measure(link, MEASURING_PACKETS);
    }
    this.#context.replies.answer(origin, { kind: "pong" });
  }

  #shortenLog(
    origin: Origin,
    { keep, shrink: freesSpace, defragment }: Extract<Request, { kind: "shorten-log" }>,
  ): void {
    const group = this.#group;
    if (defragment && !this.#defragmenter.canAwait) {
      const message = "too many clients are waiting for this member's defragmentation; try again later";
      return group.replies.refuse(origin, failure("overloaded", "not_applied", message));
    }
    const { chosen, firstKept } = group.consensus.view;
    group.step({ kind: "shorten-log", keep });
    const below = slot(Math.max(firstKept, chosen - keep));
    const answer = (): void => group.replies.answer(origin, { kind: "shortening", below });
    if (defragment) {
      group.state.dropReplaced(group.state.machine.floor);
      return this.#defragmenter.request(answer);
    }
    if (freesSpace) this.#defragmenter.request();
    else group.snapshots.onShortening();
    answer();
  }

  #changeKeys(origin: Origin, request: ChangeKeysRequest): void {
    const { change } = request;
    if (change.kind === "trust-peer") return this.#trustPeer(origin, change.key);
    if (change.kind === "seal-users") return this.#sealUsers(origin, change.key);
    const { keyring, name } = this.#context;
    if (keyring === undefined)
      return this.#refuse(
        origin,
        "this node has no keys, so it cannot install a certificate: its connections are unencrypted",
      );
    const apply = (): void => this.#applyKeyChange(origin, keyring, change);
    if (change.kind === "certificate" && change.text === "") return apply();
    this.#afterNote(
      origin,
      request,
      { what: "key", detail: `began to ${KEY_CHANGES[change.kind]} at ${name}` },
      apply,
    );
  }

  #applyKeyChange(
    origin: Origin,
    keyring: NodeKeyring,
    change: Exclude<ChangeKeysRequest["change"], { kind: "trust-peer" | "seal-users" }>,
  ): void {
    try {
      if (change.kind === "certificate") return this.#changeCertificate(origin, change.text);
      const publicKey = keyring.change(change);
      if (publicKey === "overtaken")
        return this.#refuse(origin, "another rotation of the cluster key has begun; run one at a time");
      this.#context.replies.answer(origin, { kind: "keys-changed", publicKey });
    } catch (error) {
      // Only system call errors have a `syscall`. Any other error is a bug in kvd.
      if (!(error instanceof Error && "syscall" in error)) throw error;
      const message = `this node cannot save its keys, and keeps the old ones: ${error.message}`;
      this.#refuse(origin, `${message}; check its data directory, then run the command again`);
    }
  }

  #trustPeer(origin: Origin, key: Uint8Array): void {
    const { trust, name, replies } = this.#context;
    if (trust === undefined) return this.#refuse(origin, "an unencrypted node accepts every peer");
    const refusal = trust.approve(key);
    if (refusal !== undefined) return this.#refuse(origin, refusal);
    // This node has no leader until it trusts the peer.
    const detail = `approved the peer ${key.toHex()} at ${name}`;
    this.#context.auditNotes.add({ ...this.#context.sources.senderAt(origin.link), what: "key", detail });
    replies.answer(origin, { kind: "keys-changed", publicKey: NO_KEY });
  }

  #sealUsers(origin: Origin, admin: Uint8Array): void {
    const { userSeal, replies } = this.#context;
    if (userSeal === undefined) return this.#refuse(origin, "this node is already encrypted");
    const refusal = sealFor(admin, userSeal);
    if (refusal !== undefined) return replies.refuse(origin, refusal);
    replies.answer(origin, { kind: "keys-changed", publicKey: NO_KEY });
  }

  #changeCertificate(origin: Origin, text: string): void {
    const { certificates, replies } = this.#context;
    if (certificates === undefined) return this.#refuse(origin, "this node does not store a certificate");
    const refusal = text === "" ? undefined : certificates.install(text);
    if (refusal !== undefined) return this.#refuse(origin, refusal);
    replies.answer(origin, { kind: "keys-changed", publicKey: NO_KEY, certificates: certificates.read() });
  }

  #scrub(): void {
    const { group, state, storage } = this.#context;
    state.scrub?.hurry();
    storage.verifyPages?.(group);
  }

  #tellHash(origin: Origin, at: Slot): void {
    const { group, replies, state, storage } = this.#context;
    const { hashes } = state;
    const { watermark } = hashes;
    const asked = at === 0 ? watermark : at;
    const census = storage.censusOf?.(group);
    const scrub = {
      ...((state.scrub?.isHurrying || census === "running") && { isScrubbing: true as const }),
      ...(census === "failed" && { isUnverified: true as const }),
    };
    replies.answer(origin, { kind: "state-hash", watermark, at: asked, state: hashes.at(asked), ...scrub });
  }

  #serveSnapshot(origin: Origin, request: Extract<Request, { kind: "snapshot" | "chunk" }>): void {
    const { clock } = this.#context;
    const time = { nowMs: clock.nowMs(), timeMs: this.#group.time.timeMs };
    const body = this.#group.snapshots.savers.answer(origin.link, request, time);
    const answer = (): void => this.#context.replies.answer(origin, body);
    if (body.kind !== "snapshot" || body.offered === undefined) return answer();
    const { id, context } = this.#group;
    const revision = context.snapshotStorage.latest?.machine.revision;
    const detail = `fetched revision ${revision}${id === ROOT_GROUP ? "" : ` of group ${id}`} from ${context.name}`;
    this.#afterNote(origin, request, { what: "snapshot", detail }, answer);
  }

  #serveRecording(origin: Origin, page: number): void {
    const { recorder } = this.#context;
    if (recorder === undefined) return this.#refuse(origin, "its recorder is turned off");
    this.#context.replies.answer(origin, { kind: "chunk", content: recorder.page(page) });
  }

  /** The sender may lose its permissions while the note is stored. */
  #afterNote(
    origin: Origin,
    request: OperatorRequest,
    note: Pick<AuditNote, "what" | "detail">,
    act: () => void,
  ): void {
    const { auditNotes, replies, rights, sources } = this.#context;
    auditNotes.addBefore({ ...sources.senderAt(origin.link), ...note }, () => {
      const refusal = rights.refusal(origin.link, request);
      if (refusal === undefined) act();
      else replies.refuse(origin, refusal);
    });
  }

  #refuse(origin: Origin, message: string): void {
    this.#context.replies.refuse(origin, failure("bad_request", "not_applied", message));
  }
}
