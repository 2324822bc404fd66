import { equalBytes } from "../../../core/base/bytes.ts";
import type { NodeId } from "../../../core/base/ids.ts";
import type { Address } from "../../../core/base/seams.ts";
import { type Silence, silenceText } from "../../../core/transport/echo.ts";
import { hintText } from "../../../core/transport/handshake/hint.ts";
import type { Remote } from "../../../core/transport/handshake/keyring.ts";
import { SEALED_BODY_BYTES_MAX } from "../../../core/transport/handshake/sealed-handshake.ts";
import type { DownReason, HelloVerdict, LinkId } from "../../../core/transport/service.ts";
import { decodeHello, decodeHelloReply, encodeHelloReply } from "../../../core/wire/members/hello-codec.ts";
import type { HelloReply, PeerHello } from "../../../core/wire/members/hello-messages.ts";
import type { NodeKeyring } from "../keys/node-keyring.ts";
import type { GroupCore, NodeBase } from "../replica/context.ts";
import type { Bootstrapper } from "./bootstrapper.ts";
import type { PeerDisks } from "./peer-disks.ts";
import { isFinalRefusal, type PeerRefusal } from "./peer-disks.ts";
import type { PeerLinks } from "./peer-links.ts";
import type { PeerTrust } from "./peer-trust.ts";

const PENDING_CHARACTERS_MAX = 256;

interface Context
  extends Pick<
    NodeBase,
    "alarms" | "clock" | "counters" | "identity" | "log" | "name" | "retire" | "roster" | "transport"
  > {
  readonly bootstrapper: Pick<Bootstrapper, "reason">;
  readonly disks: Pick<PeerDisks, "bootstrap">;
  readonly keyring: NodeKeyring | undefined;
  readonly trust: PeerTrust | undefined;
}

/** Authorizes incoming links, and sends cluster information to clients. */
export class Handshakes {
  readonly #context: Context;
  readonly #peers: PeerLinks;
  readonly #home: Pick<GroupCore, "time" | "head">;
  /** The reason logged for each unresponsive member, by name. */
  readonly #silences = new Map<string, Silence>();
  /** The members about which an alarm was raised. Its subject is the id, because the name may become known only later. */
  readonly #alarmed = new Set<NodeId>();

  constructor(context: Context, peers: PeerLinks, home: Pick<GroupCore, "time" | "head">) {
    this.#context = context;
    this.#peers = peers;
    this.#home = home;
  }

  /** Answers a hello from `remote`. It may be a replay, so nothing changes until its link is up. */
  judge(bytes: Uint8Array, from: Address, remote: Remote): HelloVerdict {
    const hello = decodeHello(bytes);
    if (typeof hello === "string") {
      this.#context.counters.add("hello_malformed");
      return { kind: "ignore" };
    }
    if (from.client !== undefined && (hello.kind === "peer" || remote.kind === "node"))
      return refuse({
        kind: "refused",
        code: "unknown_node",
        message: "a node's key is accepted only over UDP",
      });
    if (hello.kind === "peer") return this.#judgePeer(hello, remote);
    // The only node key that a client may use is this node's own.
    const isStranger =
      remote.kind === "node" &&
      !this.#context.keyring?.pairs.some(({ publicKey }) => equalBytes(publicKey, remote.key));
    return isStranger ? this.#ignoreStranger() : this.#judgeClient(hello.clusterId);
  }

  onUp(link: LinkId, body: Uint8Array, from: Address, initiator: boolean): void {
    if (!initiator) {
      const hello = decodeHello(body);
      if (typeof hello !== "string" && hello.kind === "peer") this.#onPeerUp(link, hello, from, false);
      return;
    }
    const reply = decodeHelloReply(body);
    if (typeof reply !== "string" && reply.kind === "peer") this.#onPeerUp(link, reply, from, true);
    else this.#context.transport.close(link);
  }

  onDown(link: LinkId, reason: DownReason, detail: Uint8Array): void {
    const node = this.#peers.onDown(link, this.#context.clock.nowMs());
    if (node === undefined) return;
    const peer = this.#context.roster.nameOf(node);
    if (reason === "refused") this.#onRefused(node, detail);
    // Hints are not authenticated, so they are only reported to the operator.
    else if (reason === "hint") this.#onDialFailed(node, `${peer} ${hintText(detail)}`);
    // A renewed link has already been replaced.
    else if (reason !== "no_answer" && this.#peers.linkTo(node) === undefined)
      this.#context.log("info", "peer_down", { peer, reason });
  }

  /** Call after a change of the roster. No link will ever clear the alarm about a removed member. */
  followRoster(): void {
    for (const node of this.#alarmed) {
      if (!this.#context.roster.isRemoved(node)) continue;
      this.#alarmed.delete(node);
      this.#context.alarms.clear("link_failed", `${node}`);
    }
  }

  /** A member being down is not a problem with this node, so only a low path MTU raises an alarm. */
  onSilence(link: LinkId, cause: Silence): void {
    const { roster, log } = this.#context;
    const node = this.#peers.memberOf(link);
    if (node === undefined || this.#peers.linkTo(node) !== undefined) return;
    const peer = roster.nameOf(node);
    if (this.#silences.get(peer) === cause) return;
    this.#silences.set(peer, cause);
    const text = `${peer} ${silenceText(cause)}`;
    if (cause === "narrow_path") this.#onDialFailed(node, text);
    else log("info", "peer_unreachable", { peer, cause, text });
  }

  #judgeClient(clusterId: Uint8Array): HelloVerdict {
    if (clusterId.length > 0 && !equalBytes(clusterId, this.#context.identity.clusterId)) {
      return refuse({ kind: "refused", code: "foreign", message: "this node belongs to another cluster" });
    }
    const [bootstrapId, waitsFor] = [this.#context.disks.bootstrap.id, this.#context.bootstrapper.reason];
    const reply = encodeWelcome({
      kind: "welcome",
      clusterId: this.#context.identity.clusterId,
      ...(bootstrapId ? { bootstrapId } : waitsFor && { pending: waitsFor.slice(0, PENDING_CHARACTERS_MAX) }),
      epoch: this.#context.roster.membership.epoch,
      node: this.#context.name,
      timeMs: this.#home.time.offeredMs,
      leader: this.#home.head.leader,
      members: this.#context.roster.hints,
    });
    return { kind: "accept", reply, replaces: [] };
  }

  #judgePeer(hello: PeerHello, remote: Remote): HelloVerdict {
    const verdict = this.#peers.judge(hello, remote);
    switch (verdict.kind) {
      case "welcome":
        // Members must be able to connect to each other even when clients have exhausted the link limit.
        return {
          kind: "accept",
          reply: encodeHelloReply(verdict.reply),
          replaces: verdict.replaces,
          isReserved: true,
        };
      case "stranger":
        if (remote.kind === "node") this.#context.trust?.onStranger(hello.node, remote.key);
        return this.#ignoreStranger();
      case "refused":
        if (verdict.code === "removed") this.#onRefusal(hello.node, verdict);
        return refuse(verdict);
    }
  }

  #ignoreStranger(): HelloVerdict {
    this.#context.counters.add("hello_from_stranger");
    return { kind: "ignore" };
  }

  /** A removed member is expected to try once more, so this raises no alarm. */
  #onRefusal(node: NodeId, { code, message }: PeerRefusal & { readonly kind: "refused" }): void {
    const peer = this.#context.roster.nameOf(node);
    if (code === "removed") this.#context.log("info", "removed_peer_refused", { peer });
    else this.#raise(node, `refused: ${message}`);
  }

  #onPeerUp(link: LinkId, hello: PeerHello, from: Address, initiator: boolean): void {
    const verdict = this.#peers.onUp(link, hello, initiator);
    if (verdict === undefined) {
      this.#silences.delete(this.#context.roster.nameOf(hello.node));
      this.#context.alarms.clear("link_failed", `${hello.node}`);
      this.#context.log("info", "peer_up", {
        peer: this.#context.roster.nameOf(hello.node),
        start_count: hello.startCount,
      });
      this.#context.roster.onLinked(hello.node, hello.startCount, from);
      return this.#context.trust?.onMemberUp(hello, from);
    }
    if (verdict.kind === "amnesia") this.#context.retire("forgotten", verdict.message);
    if (verdict.kind === "refused") this.#onRefusal(hello.node, verdict);
    this.#context.transport.close(link);
  }

  #onRefused(node: NodeId, detail: Uint8Array): void {
    const reply = decodeHelloReply(detail);
    if (typeof reply === "string" || reply.kind !== "refused") return;
    const text = `${this.#context.roster.nameOf(node)} refused this node: ${reply.message}`;
    const { roster, identity } = this.#context;
    const named = roster.diskOf(identity.node);
    // If the log records this disk, a peer that expects a different one belongs to another history.
    const isMistaken =
      reply.code === "amnesia" && named !== undefined && equalBytes(named, identity.incarnation);
    if (isFinalRefusal(reply) && !isMistaken)
      this.#context.retire(reply.code === "removed" ? "removed" : "forgotten", text);
    this.#onDialFailed(node, text);
  }

  /**
   * A new link clears the alarm. So none is raised while a link is up: the member has dialed this node meanwhile, and the
   * attempt was made before a change, such as that of the member's key.
   */
  #onDialFailed(node: NodeId, text: string): void {
    if (this.#peers.linkTo(node) === undefined) this.#raise(node, text);
  }

  #raise(node: NodeId, text: string): void {
    const peer = this.#context.roster.nameOf(node);
    if (this.#context.roster.idNamed(peer) === node) this.#alarmed.add(node);
    this.#context.alarms.raise("link_failed", text, `${node}`);
  }
}

/** The reply to a hello must fit in one datagram, so the member list is truncated if necessary. */
export function encodeWelcome(welcome: Extract<HelloReply, { kind: "welcome" }>): Uint8Array {
  for (let count = welcome.members.length; ; count--) {
    const bytes = encodeHelloReply({ ...welcome, members: welcome.members.slice(0, count) });
    if (bytes.length <= SEALED_BODY_BYTES_MAX || count === 0) return bytes;
  }
}

function refuse(reply: HelloReply): HelloVerdict {
  return { kind: "refuse", reply: encodeHelloReply(reply) };
}
