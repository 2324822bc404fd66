import { unreachable } from "../../../core/base/assert.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import {
  CLUSTER_0_2,
  CLUSTER_FLOOR,
  CLUSTER_LATEST,
  type ClusterVersion,
  laterVersion,
  releaseOf,
  sharedVersion,
} from "../../../core/base/cluster-version.ts";
import { type GroupId, type NodeId, ROOT_GROUP } from "../../../core/base/ids.ts";
import type { ReplicaView } from "../../../core/paxos/effects.ts";
import type { Message } from "../../../core/paxos/messages.ts";
import type { Remote } from "../../../core/transport/handshake/keyring.ts";
import type {
  HelloReply,
  MemberEtcdUrl,
  PeerHello,
  RefusalCode,
  Witness,
} from "../../../core/wire/members/hello-messages.ts";
import type { Received } from "../../../core/wire/members/received.ts";
import type { PeerRecord } from "../../storage/storage.ts";
import type { NodeKeyring } from "../keys/node-keyring.ts";
import type { PinnedKeys } from "../keys/pinned-keys.ts";
import type { NodeBase } from "../replica/context.ts";
import { Bootstrap } from "./bootstrap.ts";

const REJOIN_ADVICE = "rejoin with an empty directory (kvadm member join)";
const REMOVED_ADVICE = `this node was removed from the cluster, and its id cannot be reused: ${REJOIN_ADVICE}`;

/** An old copy lacks the latest votes, so a few groups suffice to detect it. A hello cannot hold them all. */
const WITNESSED_GROUPS_MAX = 8;
/** The space for etcd URLs in a hello, and the overhead per URL. */
const ETCD_URLS_BYTES_MAX = 400;
const ETCD_URL_FIXED_BYTES = 10;
/** New witnesses go to disk at most this often, so that they add little to the commits of a busy node. */
const SAVE_MS = 100;
const LOOPBACK_URL = /\/\/(?:localhost|127(?:\.\d+){3}|\[::1\]):/;

/** This node's record of the disk of another member. */
interface PeerDisk {
  readonly id: NodeId;
  /** The persisted record. Undefined until the member first connects. */
  record: PeerRecord | undefined;
  /** A record that is being written. The member's messages are ignored until it is durable. */
  pending: PeerRecord | undefined;
  /** The nonce of the last recorded process. No other process may use its `startCount`. */
  startNonce: Uint8Array | undefined;
  /** A lower bound on what the member's disk holds, based on its messages. Newest last. */
  readonly witnesses: Map<GroupId, Witness>;
  isUnsaved: boolean;
  /** The member's most recent hello, or undefined if it has not connected to this process. */
  met: { readonly isCopy: boolean; readonly version: ClusterVersion } | undefined;
}

interface Context
  extends Pick<NodeBase, "commits" | "homeState" | "identity" | "marks" | "random" | "roster" | "storage"> {
  readonly options: Pick<NodeBase["options"], "doorUrl">;
  readonly keyring: NodeKeyring | undefined;
}

/** Why a member is rejected. */
export type PeerRefusal =
  /** Its id is not in any membership known to this node. */
  | { readonly kind: "stranger" }
  | { readonly kind: "refused"; readonly code: RefusalCode; readonly message: string }
  /** The peer remembers a promise that is not on this node's disk: that is an old copy, or lost writes. */
  | { readonly kind: "amnesia"; readonly message: string };

/**
 * Tracks the identity of each member's disk. A member whose disk was wiped or restored from an old copy has forgotten its
 * promises, and is rejected. Members also report what they have seen of each other's disks.
 */
export class PeerDisks {
  readonly bootstrap: Bootstrap;
  readonly #context: Context;
  readonly #clusterVersion: () => ClusterVersion;
  /** Absent when links are unencrypted, in which case members are not authenticated. */
  readonly #pins: PinnedKeys | undefined;
  /** Distinguishes this process from any other that runs on the same disk. */
  readonly #nonce: Uint8Array;
  /** Whether this process has started from a copy of its directory. */
  readonly #isCopy: boolean;
  readonly #disks = new Map<NodeId, PeerDisk>();
  /** The member records loaded from disk at startup. */
  readonly #records: ReadonlyMap<NodeId, PeerRecord>;
  /** What each group's log held when this process opened it. Later writes must not hide what an old copy lacked. */
  readonly #opened = new Map<GroupId, Pick<ReplicaView, "promised" | "acceptedMax" | "end">>();
  /** The etcd URLs that members report for each other. Used for members that have never connected to this node. */
  readonly #reportedEtcdUrls = new Map<NodeId, string>();
  /** The members that have had an etcd URL on the network since this process started. */
  readonly #onNetwork = new Set<NodeId>();
  #savedMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context, clusterVersion: () => ClusterVersion, pins: PinnedKeys | undefined) {
    this.bootstrap = new Bootstrap(context);
    this.#context = context;
    this.#clusterVersion = clusterVersion;
    this.#pins = pins;
    this.#nonce = context.random.bytes(8);
    this.#isCopy = context.marks?.isCopy === true;
    this.#records = new Map(context.storage.peers.map((record) => [record.node, record]));
  }

  /** Call before the group takes its first input. */
  onOpened(group: GroupId, view: Pick<ReplicaView, "promised" | "acceptedMax" | "end">): void {
    this.#opened.set(group, view);
  }

  /** The voters that this process has not yet connected to. All others have accepted this disk. */
  get unmet(): readonly NodeId[] {
    return this.#otherVoters().filter((id) => this.#diskOf(id).met === undefined);
  }

  /** Whether most voters have started from copies, this node included, as they do when a whole cluster is moved. */
  get isAmongCopies(): boolean {
    const others = this.#otherVoters();
    const copies = others.filter((id) => this.#diskOf(id).met?.isCopy === true);
    return 2 * (copies.length + 1) > others.length + 1;
  }

  /** The version that every member has to support: the root group's, or the floor that its leader will raise it to. */
  get clusterVersion(): ClusterVersion {
    return laterVersion(CLUSTER_FLOOR, this.#clusterVersion());
  }

  /**
   * The latest version that every member ran when it last connected. A member may have been downgraded since, as far as the
   * cluster version.
   */
  get commonVersion(): ClusterVersion {
    if (this.clusterVersion === CLUSTER_LATEST) return CLUSTER_LATEST;
    const { roster, identity } = this.#context;
    const others = roster.members.filter(({ id }) => id !== identity.node);
    const versions = others.map(({ id }) => this.versionOf(id));
    return laterVersion(this.clusterVersion, sharedVersion(Math.min(...versions)));
  }

  /** The version in a member's last hello. Defaults to the oldest version if it has not connected yet. */
  versionOf(node: NodeId): ClusterVersion {
    return this.#diskOf(node).met?.version ?? CLUSTER_0_2;
  }

  /** The recorded disk incarnation of a member, which may be this node. */
  incarnationOf(node: NodeId): Uint8Array | undefined {
    const { identity } = this.#context;
    return node === identity.node ? identity.incarnation : this.#diskOf(node).record?.incarnation;
  }

  /** Whether the member's identity is still being written to disk. */
  isPending(node: NodeId): boolean {
    return this.#diskOf(node).pending !== undefined;
  }

  /**
   * The most serious reason to reject this hello, or undefined to accept it. `remote` is the peer identity that the handshake
   * verified. Records nothing, because the hello may be a replay.
   */
  judge(hello: PeerHello, remote?: Remote): PeerRefusal | undefined {
    const { identity } = this.#context;
    if (!equalBytes(hello.clusterId, identity.clusterId)) {
      return refused(
        "foreign",
        `this is a member of cluster ${shortId(identity.clusterId)}, not of ${shortId(hello.clusterId)}`,
      );
    }
    if (hello.node === identity.node)
      return refused("unknown_node", "both ends of the link claim the same node id");
    const conflict = this.bootstrap.conflictWith(hello, remote?.kind === "node");
    if (conflict !== undefined) return conflict;
    if (this.#context.roster.isRemoved(hello.node)) return refused("removed", REMOVED_ADVICE);
    const stranger = this.#strangerReason(hello.node, remote);
    if (stranger !== undefined) return stranger;
    if ((hello.version ?? CLUSTER_0_2) < this.clusterVersion)
      return refused(
        "version",
        `${this.#context.roster.nameOf(hello.node)} runs an earlier release than the cluster requires: install kvd ${releaseOf(this.clusterVersion)} there`,
      );
    const disk = this.#diskOf(hello.node);
    const foreign = this.#foreignReason(hello);
    if (foreign !== undefined) return foreign;
    // After the first connection, the member's record also includes this process's votes.
    const amnesia = disk.met === undefined ? this.#amnesiaReason(hello) : undefined;
    if (amnesia !== undefined) return { kind: "amnesia", message: amnesia };
    this.forgetForeign(disk.id);
    return identityReason(disk, hello, this.#context.roster.nameOf(disk.id));
  }

  /** Whether the member is known to have restarted since it sent this hello. */
  isOfEarlierStart(hello: PeerHello): boolean {
    const { pending, record } = this.#diskOf(hello.node);
    const known = pending ?? record;
    return known !== undefined && hello.startCount < known.startCount;
  }

  /** Call when a link to the sender of this hello is established. */
  onUp(hello: PeerHello): void {
    const { node, nonce, isCopy, version = CLUSTER_0_2, otherEtcdUrls = [] } = hello;
    const disk = this.#diskOf(node);
    if (this.hasServedNetwork(node)) this.#onNetwork.add(node);
    this.#remember(disk, hello);
    disk.startNonce ??= nonce.slice();
    disk.met = { isCopy, version };
    for (const reported of otherEtcdUrls) this.#reportedEtcdUrls.set(reported.node, reported.url);
  }

  /** The URL of a member's etcd listener, also while the member is down. */
  etcdUrlOf(node: NodeId): string | undefined {
    const { identity, options } = this.#context;
    if (node === identity.node) return options.doorUrl;
    const { pending, record = pending } = this.#diskOf(node);
    return record === undefined ? this.#reportedEtcdUrls.get(node) : record.doorUrl;
  }

  /** Whether remote clients can reach the member's etcd URL, or could reach an earlier one. */
  hasServedNetwork(node: NodeId): boolean {
    const url = this.etcdUrlOf(node);
    return this.#onNetwork.has(node) || (url !== undefined && !LOOPBACK_URL.test(url));
  }

  /** Call once a member's identity is durable. Its messages are accepted from then on. */
  onRemembered(record: PeerRecord): void {
    const disk = this.#diskOf(record.node);
    // Only the first connection waits for its record. Any later record may predate a restart that was noted meanwhile.
    if (disk.pending !== record) return;
    disk.record = record;
    disk.pending = undefined;
  }

  /** Records what a message implies about the sender's disk, for verification after its next restart. */
  witness(
    from: NodeId,
    { group, message, durableEnd }: Pick<Received, "group" | "message" | "durableEnd">,
  ): void {
    if (!impliesPromise(message)) return;
    const disk = this.#diskOf(from);
    const { witnesses } = disk;
    const known = witnesses.get(group) ?? { promised: 0, accepted: 0, end: 0 };
    const promised = Math.max(known.promised, message.ballot);
    let { accepted } = known;
    // A leader sends only some of its own votes, so its heartbeats report how much of its log is durable.
    let end = Math.max(known.end, durableEnd);
    if (message.kind === "accepted") {
      for (const slot of message.slots) end = Math.max(end, slot + 1);
      // A slot that the sender knows to be chosen is answered as accepted without a write at that ballot.
      const isWritten = message.slots.every((slot) => slot >= message.progress.learned);
      if (isWritten) accepted = Math.max(accepted, message.ballot);
    }
    if (promised === known.promised && accepted === known.accepted && end === known.end) return;
    if (group !== ROOT_GROUP) witnesses.delete(group);
    witnesses.set(group, { group, promised, accepted, end });
    disk.isUnsaved = true;
    if (witnesses.size <= WITNESSED_GROUPS_MAX) return;
    const oldest = witnesses.keys().find((one) => one !== ROOT_GROUP);
    if (oldest !== undefined) witnesses.delete(oldest);
  }

  /** Persists new witnesses. They wait for the next commit. With `isForced`, all records are written at once. */
  save(nowMs: number, isForced = false): void {
    if (!isForced && nowMs - this.#savedMs < SAVE_MS) return;
    for (const disk of this.#disks.values()) {
      // The last save may still be waiting for its commit.
      if (disk.record === undefined || !(disk.isUnsaved || isForced)) continue;
      disk.isUnsaved = false;
      this.#savedMs = nowMs;
      this.#context.commits.addPeer(withHeard(disk.record, disk), isForced);
    }
  }

  /** Builds the hello for a member, including what this node has observed of that member's disk. */
  helloTo(node: NodeId): PeerHello {
    const { identity, options } = this.#context;
    const { witnesses } = this.#diskOf(node);
    const home = witnesses.get(ROOT_GROUP);
    return {
      kind: "peer",
      clusterId: identity.clusterId,
      ...(this.bootstrap.id && { bootstrapId: this.bootstrap.id }),
      node: identity.node,
      incarnation: identity.incarnation,
      startCount: identity.startCount,
      nonce: this.#nonce,
      witnessPromised: home?.promised ?? 0,
      witnessAccepted: home?.accepted ?? 0,
      witnessEnd: home?.end ?? 0,
      groupWitnesses: [...witnesses.values()].filter((witness) => witness !== home),
      version: CLUSTER_LATEST,
      ...(options.doorUrl !== undefined && { doorUrl: options.doorUrl }),
      otherEtcdUrls: this.#etcdUrlsFor(node),
      isCopy: this.#isCopy && this.unmet.length > 0,
    };
  }

  /** Rejects a disk that differs from the member's disk in the log, regardless of local records. */
  #foreignReason({ node, incarnation }: PeerHello): PeerRefusal | undefined {
    const { roster } = this.#context;
    const disk = roster.diskOf(node);
    if (disk === undefined || equalBytes(disk, incarnation)) return undefined;
    return refused("amnesia", wipedReason(roster.nameOf(node), "when the cluster was bootstrapped"));
  }

  /** Forgets a member's recorded disk if the log names a different one. Returns whether it did. */
  forgetForeign(node: NodeId): boolean {
    const named = this.#context.roster.diskOf(node);
    const disk = this.#diskOf(node);
    const known = disk.pending ?? disk.record;
    if (named === undefined || known === undefined || equalBytes(named, known.incarnation)) return false;
    disk.record = undefined;
    disk.pending = undefined;
    disk.startNonce = undefined;
    disk.witnesses.clear();
    return true;
  }

  /** The etcd URLs of the other members, as many as fit into a hello beside this node's own. */
  #etcdUrlsFor(recipient: NodeId): readonly MemberEtcdUrl[] {
    const { roster, identity, options } = this.#context;
    let leftBytes = ETCD_URLS_BYTES_MAX - (options.doorUrl?.length ?? 0);
    return roster.members.flatMap(({ id: node }) => {
      const url = this.etcdUrlOf(node);
      if (url === undefined || node === recipient || node === identity.node) return [];
      leftBytes -= ETCD_URL_FIXED_BYTES + url.length;
      return leftBytes < 0 ? [] : [{ node, url }];
    });
  }

  #strangerReason(node: NodeId, remote: Remote | undefined): PeerRefusal | undefined {
    const name = this.#context.roster.nameOf(node);
    const problem = this.#pins?.problem(node, remote);
    switch (problem) {
      case undefined:
        return undefined;
      case "no-key":
        return refused(
          "unknown_node",
          `a node claims to be ${name}, but has not authenticated with a member's key`,
        );
      case "other-key":
        return refused(
          "unknown_node",
          `${name}'s key does not match its registered key: install its latest node file and restart it, or restore its key`,
        );
      case "stranger":
        return { kind: "stranger" };
      default:
        return unreachable(problem);
    }
  }

  #amnesiaReason(hello: PeerHello): string | undefined {
    const { witnessPromised: promised, witnessAccepted: accepted, witnessEnd: end } = hello;
    const isLost = ({ group, promised, accepted, end }: Witness): boolean => {
      // A missing group was either dropped, or its creation is missing from the root group's log.
      const own = this.#opened.get(group);
      // Comparing only ballots would accept an old copy that lacks the last slots of the current ballot.
      return own !== undefined && (promised > own.promised || accepted > own.acceptedMax || end > own.end);
    };
    if (![{ group: ROOT_GROUP, promised, accepted, end }, ...hello.groupWitnesses].some(isLost))
      return undefined;
    return (
      `${this.#context.roster.nameOf(hello.node)} has recorded a promise or vote by this node that is not on its disk: the data directory is an ` +
      `old copy or lost writes; restore the correct one, or ${REJOIN_ADVICE}`
    );
  }

  /** Begins to write the member's identity to disk, if it is new or has restarted. */
  #remember(disk: PeerDisk, hello: PeerHello): void {
    const isFirstMeeting = disk.record === undefined;
    const isNewStart = disk.record === undefined || hello.startCount > disk.record.startCount;
    const { startCount, doorUrl: etcdUrl } = hello;
    // A record from before format 20 has no URL.
    if ((isNewStart || etcdUrl !== disk.record?.doorUrl) && disk.pending?.startCount !== hello.startCount) {
      disk.startNonce = hello.nonce.slice();
      const record = withHeard(
        {
          node: disk.id,
          incarnation: hello.incarnation.slice(),
          startCount,
          ...(etcdUrl !== undefined && { doorUrl: etcdUrl }),
        },
        disk,
      );
      if (isFirstMeeting) disk.pending = record;
      else disk.record = record;
      this.#context.commits.addPeer(record);
    }
  }

  #otherVoters(): readonly NodeId[] {
    const { roster, identity } = this.#context;
    return roster.members
      .filter(({ id, role }) => role === "voter" && id !== identity.node)
      .map(({ id }) => id);
  }

  #diskOf(id: NodeId): PeerDisk {
    const known = this.#disks.get(id);
    if (known !== undefined) return known;
    const record = this.#records.get(id);
    const disk: PeerDisk = {
      id,
      record,
      pending: undefined,
      startNonce: record?.heard?.nonce,
      witnesses: new Map(record?.heard?.witnesses.map((witness) => [witness.group, witness])),
      isUnsaved: false,
      met: undefined,
    };
    this.#disks.set(id, disk);
    return disk;
  }
}

function withHeard(record: PeerRecord, { startNonce: nonce, witnesses }: PeerDisk): PeerRecord {
  return nonce === undefined ? record : { ...record, heard: { nonce, witnesses: [...witnesses.values()] } };
}

type PromisingMessage = Extract<
  Message,
  { readonly kind: "promise" | "accepted" | "prepare" | "accept" | "heartbeat" }
>;

/**
 * Whether the message's ballot is promised on its sender's disk. This holds for the messages of a proposer, too: its
 * round is on disk before it is used. Its own entry need not be written when it proposes a slot.
 */
function impliesPromise(message: Message): message is PromisingMessage {
  switch (message.kind) {
    case "promise":
    case "accepted":
    case "prepare":
    case "accept":
    case "heartbeat":
      return true;
    default:
      return false;
  }
}

/** Refuses a member with another disk, an older copy of its disk, or a second process on it (I34). */
function identityReason(disk: PeerDisk, hello: PeerHello, name: string): PeerRefusal | undefined {
  const known = disk.pending ?? disk.record;
  if (known === undefined) return undefined;
  if (!equalBytes(known.incarnation, hello.incarnation)) {
    return refused("amnesia", wipedReason(name, "when it last connected"));
  }
  if (hello.startCount < known.startCount) {
    return refused(
      "stale_start",
      `${name} has started ${known.startCount} times before, so this is an old copy of its disk: ${REJOIN_ADVICE}`,
    );
  }
  const isOtherProcess = disk.startNonce !== undefined && !equalBytes(disk.startNonce, hello.nonce);
  if (hello.startCount === known.startCount && isOtherProcess) {
    return refused("clone", `another process is running as ${name}, or this is an old copy of its disk`);
  }
  return undefined;
}

function wipedReason(name: string, when: string): string {
  return (
    `${name} had a different disk ${when}; a wiped member cannot vote: reattach its disk, or ` +
    `${REJOIN_ADVICE}; when a majority has lost its disks, ` +
    "leave this one untouched, and use kvadm recover"
  );
}

function refused(code: RefusalCode, message: string): PeerRefusal {
  return { kind: "refused", code, message };
}

function shortId(clusterId: Uint8Array): string {
  return clusterId.subarray(0, 4).toHex();
}

const FINAL_CODES: readonly RefusalCode[] = ["amnesia", "clone", "stale_start", "removed"];

/** The refusals after which a node must stop: it could break a promise that it forgot, or is no longer a member. */
export function isFinalRefusal(reply: HelloReply): boolean {
  return reply.kind === "refused" && FINAL_CODES.includes(reply.code);
}
