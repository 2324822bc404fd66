import { HostNames } from "../../../core/transport/host-names.ts";
import type { NodeKeyring } from "../keys/node-keyring.ts";
import { PinnedKeys } from "../keys/pinned-keys.ts";
import type { GroupCore, NodeBase } from "../replica/context.ts";
import { Bootstrapper } from "./bootstrapper.ts";
import { ClusterAlarms } from "./cluster-alarms.ts";
import { Handshakes } from "./handshakes.ts";
import { PeerDisks } from "./peer-disks.ts";
import { PeerLinks } from "./peer-links.ts";
import { PeerTrust } from "./peer-trust.ts";
import { MembershipUpkeep } from "./upkeep.ts";
import { Vouching } from "./vouching.ts";

/** Manages this node's links to the other members, and its records of their disks. */
export class Members {
  readonly disks: PeerDisks;
  readonly peers: PeerLinks;
  /** Undefined when links are unencrypted. */
  readonly trust: PeerTrust | undefined;
  readonly vouching: Vouching;
  readonly bootstrapper: Bootstrapper;
  readonly upkeep: MembershipUpkeep;
  readonly handshakes: Handshakes;
  readonly alarms: ClusterAlarms;

  constructor(context: NodeBase & { readonly keyring: NodeKeyring | undefined }, home: GroupCore) {
    const { clock, keys, lookup } = context;
    const pins = keys && new PinnedKeys(clock, keys.memberKeys);
    this.disks = new PeerDisks(context, () => home.state.machine.clusterVersion, pins);
    this.peers = new PeerLinks(context, this.disks, new HostNames(lookup), pins);
    this.trust = pins && new PeerTrust(context, home.consensus, this.peers, pins);
    this.vouching = new Vouching(context, this.disks);
    this.bootstrapper = new Bootstrapper(context, home.consensus, this.peers, this.disks);
    this.upkeep = new MembershipUpkeep({ clock, roster: context.roster, peers: this.peers }, home.consensus);
    this.handshakes = new Handshakes(
      { ...context, trust: this.trust, disks: this.disks, bootstrapper: this.bootstrapper },
      this.peers,
      home,
    );
    this.alarms = new ClusterAlarms(context, this.peers);
  }

  /** Disconnects the nodes and disks that are no longer in the roster. */
  followRoster(): void {
    this.trust?.followRoster();
    this.peers.followRoster();
  }
}
