import { equalBytes } from "../../../core/base/bytes.ts";
import { withDisks } from "../../../core/paxos/membership/bootstrap-entry.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import type { Value } from "../../../core/paxos/value.ts";
import { MEMBERSHIP_CODEC } from "../../../core/wire/members/membership-codec.ts";
import type { Consensus } from "../replica/consensus.ts";
import type { NodeBase } from "../replica/context.ts";
import type { PeerDisks } from "./peer-disks.ts";
import type { PeerLinks } from "./peer-links.ts";

/** Missing members are logged only after this delay. Members that start together connect much sooner. */
const TELL_AFTER_MS = 3_000;
const ADVICE =
  "start them; if this cluster has held data before, never run kvd init on them: they may have the last copy";

type Context = Pick<NodeBase, "alarms" | "clock" | "identity" | "log" | "retire" | "roster">;

/**
 * The first log entry of a new cluster identifies each member's disk. The leader proposes it once it knows them all. This
 * prevents wiped and recreated members from bootstrapping again without the member that still has the data.
 */
export class Bootstrapper {
  readonly #context: Context;
  readonly #consensus: Pick<Consensus, "isBootstrapped" | "changeRefusal"> & {
    readonly view: Pick<Consensus["view"], "role">;
  };
  readonly #peers: Pick<PeerLinks, "linkTo">;
  readonly #disks: Pick<PeerDisks, "incarnationOf">;
  readonly #tellAtMs: number;
  /** The missing members that were last logged. */
  #told = "";
  #isOver: boolean;

  constructor(
    context: Context,
    consensus: Pick<Consensus, "isBootstrapped" | "changeRefusal"> & {
      readonly view: Pick<Consensus["view"], "role">;
    },
    peers: Pick<PeerLinks, "linkTo">,
    disks: Pick<PeerDisks, "incarnationOf">,
  ) {
    this.#context = context;
    this.#consensus = consensus;
    this.#peers = peers;
    this.#disks = disks;
    this.#tellAtMs = context.clock.nowMs() + TELL_AFTER_MS;
    // A joining node's cluster is already bootstrapped.
    this.#isOver = context.identity.joined !== undefined;
  }

  /** Why requests are rejected, or undefined once the cluster is bootstrapped. */
  get reason(): string | undefined {
    if (this.#isOver || this.#consensus.isBootstrapped) return undefined;
    const missing = this.#missing();
    return missing === ""
      ? "the cluster is about to finish bootstrapping; try again"
      : `the cluster is not bootstrapped yet: bootstrap requires all members, and ${missing} did not answer`;
  }

  /** Returns the membership with all disk identities, if this node should propose it now. */
  tick(): Membership | undefined {
    if (this.#isOver) return undefined;
    const { log, clock, roster } = this.#context;
    if (this.#consensus.isBootstrapped) {
      this.#end();
      return undefined;
    }
    const missing = this.#missing();
    // The initial members of a new cluster always wait for each other, so this raises no alarm.
    if (missing !== "" && missing !== this.#told && clock.nowMs() >= this.#tellAtMs) {
      this.#told = missing;
      log("info", "waiting_for_founders", { missing, advice: ADVICE });
    }
    if (this.#consensus.view.role !== "leader") return undefined;
    const membership = withDisks(roster.membership, (node) => this.#disks.incarnationOf(node));
    const isAllowed = membership !== undefined && this.#consensus.changeRefusal(membership) === undefined;
    return isAllowed ? membership : undefined;
  }

  /**
   * Whether this node may accept the value. It refuses if a member's disk differs from the one it has seen. Every voter must
   * accept the first entry, so one intact member prevents wiped ones from bootstrapping again.
   */
  allows({ kind, bytes }: Value): boolean {
    if (this.#isOver || kind !== "membership") return true;
    const entry = MEMBERSHIP_CODEC.decode(bytes);
    if (typeof entry === "string") return true;
    const { alarms } = this.#context;
    const stranger = entry.membership.members.find(({ id, incarnation }) => {
      const known = this.#disks.incarnationOf(id);
      return known !== undefined && !equalBytes(known, incarnation);
    });
    if (stranger === undefined) return true;
    alarms.raise(
      "link_failed",
      `the bootstrap entry records a different disk for ${stranger.name} than this node has on record`,
      `${stranger.id}`,
    );
    return false;
  }

  /** Retires this node if it had a different disk when the cluster was bootstrapped. */
  #end(): void {
    this.#isOver = true;
    const { identity, retire, roster } = this.#context;
    const disk = roster.diskOf(identity.node);
    if (disk === undefined || equalBytes(disk, identity.incarnation)) return;
    retire(
      "forgotten",
      `the cluster was bootstrapped with a different disk for ${roster.nameOf(identity.node)}`,
    );
  }

  /** The names of the members that are not connected. */
  #missing(): string {
    const { identity, roster } = this.#context;
    const others = roster.members.filter(({ id }) => id !== identity.node);
    const names = others.filter(({ id }) => this.#peers.linkTo(id) === undefined).map(({ name }) => name);
    return names.join(", ");
  }
}
