import { HostNames } from "../../transport/host-names.ts";
import type { TransportService } from "../../transport/service.ts";
import { PinnedKeys } from "../access/pinned-keys.ts";
import type { ClusterClock } from "../cluster-clock.ts";
import type { CommitQueue } from "../commit-queue.ts";
import type { Consensus } from "../consensus.ts";
import type { Health } from "../health/health.ts";
import type { NodeDeps } from "../node-deps.ts";
import type { ReplyHead } from "../replies.ts";
import type { State } from "../state/state.ts";
import { Founding } from "./founding.ts";
import { Handshakes } from "./handshakes.ts";
import { PeerDisks } from "./peer-disks.ts";
import { PeerLinks } from "./peer-links.ts";
import { ownMember, type Roster } from "./roster.ts";
import { MembershipUpkeep } from "./upkeep.ts";
import { Vouching } from "./vouching.ts";

export interface MembersDeps {
  readonly node: NodeDeps;
  readonly health: Health;
  readonly roster: Roster;
  readonly consensus: Consensus;
  readonly state: State;

  readonly time: ClusterClock;
  readonly transport: TransportService;
  readonly commits: CommitQueue;
  readonly head: ReplyHead;
}

/** All that a node has to do with the other members of the cluster: links to them, and their disks. */
export class Members {
  readonly disks: PeerDisks;
  readonly peers: PeerLinks;
  readonly vouching: Vouching;
  readonly founding: Founding;
  readonly upkeep: MembershipUpkeep;
  readonly handshakes: Handshakes;

  constructor(deps: MembersDeps) {
    const { node, health, roster, consensus, time, transport, commits, head } = deps;
    const { storage, clock, random, keys, log, retire } = node;
    const { alarms, counters } = health;
    const { identity } = storage;
    const nonce = random.bytes(8);
    const names = new HostNames(node.lookup);
    const pins = keys && new PinnedKeys(clock, keys.memberKeys);
    const isCopy = node.marks?.isCopy === true;
    const binds = (): boolean => deps.state.machine.binds;
    const disks = new PeerDisks({ identity, roster, nonce, pins, commits, isCopy, binds }, storage.peers);
    const peers = new PeerLinks({ identity, roster, disks, transport, names, pins });

    this.disks = disks;
    this.peers = peers;
    this.vouching = new Vouching(node, disks, roster, alarms);
    this.founding = new Founding({ identity, clock, roster, peers, disks, alarms, log, retire, consensus });
    this.upkeep = new MembershipUpkeep({ clock, roster, consensus });
    this.handshakes = new Handshakes({
      name: ownMember(identity).name,
      clusterId: identity.clusterId,
      roster,
      peers,
      clock,
      counters,
      alarms,
      log,
      retire,
      time,
      head,
      transport,
    });
  }
}
