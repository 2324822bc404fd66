import t from "tap";
import {
  CLUSTER_0_2,
  CLUSTER_0_12,
  CLUSTER_FLOOR,
  CLUSTER_LATEST,
  type ClusterVersion,
} from "../../../../src/core/base/cluster-version.ts";
import { BALLOT_ZERO, ballot, nodeId, ROOT_GROUP, slot } from "../../../../src/core/base/ids.ts";
import { withDisks } from "../../../../src/core/paxos/membership/bootstrap-entry.ts";
import type { Membership } from "../../../../src/core/paxos/membership/membership.ts";
import { withLearner, without } from "../../../../src/core/paxos/membership/membership-step.ts";
import type { Message } from "../../../../src/core/paxos/messages.ts";
import { HostNames } from "../../../../src/core/transport/host-names.ts";
import type { LinkId, TransportService } from "../../../../src/core/transport/service.ts";
import type { PeerHello } from "../../../../src/core/wire/members/hello-messages.ts";
import { received } from "../../../../src/core/wire/members/received.ts";
import { Roster } from "../../../../src/node/runtime/base/roster.ts";
import { PinnedKeys } from "../../../../src/node/runtime/keys/pinned-keys.ts";
import { PeerDisks } from "../../../../src/node/runtime/members/peer-disks.ts";
import { PeerLinks } from "../../../../src/node/runtime/members/peer-links.ts";
import type { PeerRecord } from "../../../../src/node/storage/storage.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { beforeBootstrap, joining, membershipOf } from "../../../framework/fixtures/paxos.ts";

const CLUSTER = new Uint8Array(32).fill(7);
const DISK = new Uint8Array(16).fill(1);
const OTHER_DISK = new Uint8Array(16).fill(2);
const PROCESS = new Uint8Array(8).fill(1);
const OTHER_PROCESS = new Uint8Array(8).fill(2);

const GENESIS = beforeBootstrap(membershipOf(3));
const BOOTSTRAPPED = withDisks(GENESIS, (node) => new Uint8Array(16).fill(node === 2 ? 9 : 1)) as Membership;

function hello(fields: Partial<PeerHello> = {}): PeerHello {
  return {
    kind: "peer",
    clusterId: CLUSTER,
    node: nodeId(1),
    incarnation: DISK,
    startCount: 1,
    nonce: PROCESS,
    witnessPromised: 0,
    witnessAccepted: 0,
    witnessEnd: 0,
    groupWitnesses: [],
    isCopy: false,
    version: CLUSTER_FLOOR,
    ...fields,
  };
}

/** Node 2 of three, with what it remembers of the others. */
function harness(records: readonly PeerRecord[] = [], pins?: PinnedKeys) {
  const remembered: PeerRecord[] = [];
  const dialed: number[] = [];
  const closed: LinkId[] = [];
  let nextLink = 100;
  const transport: TransportService = {
    connect: (to) => {
      dialed.push(to.port);
      return nextLink++ as LinkId;
    },
    close: (link) => void closed.push(link),
    sendDatagram: () => undefined,
    sendMessage: () => true,
    isOnItsWay: () => false,
    withdraw: () => undefined,
    ping: () => undefined,
    nudge: () => undefined,
    expectDelay: () => undefined,
    measure: () => undefined,
    receive: () => undefined,
    tick: () => undefined,
    tickDueMs: () => 0,
    expectTick: () => undefined,
    flush: () => undefined,
    stats: () => undefined,
    peek: () => undefined,
    screen: () => true,
    remoteOf: () => undefined,
    drops: () => new Map(),
  };
  const roster = new Roster({}, GENESIS);
  const identity = {
    clusterId: CLUSTER,
    node: nodeId(2),
    incarnation: new Uint8Array(16).fill(9),
    startCount: 4,
    genesis: GENESIS,
  };
  const home = { clusterVersion: CLUSTER_0_2 as ClusterVersion };
  const disks = new PeerDisks(
    fakeContext({
      identity,
      roster,
      options: {},
      commits: { addPeer: (record) => remembered.push(record) },
      random: { bytes: () => new Uint8Array(8).fill(9) },
      storage: { peers: records },
    }),
    () => home.clusterVersion,
    pins,
  );
  disks.onOpened(ROOT_GROUP, {
    promised: ballot(5, nodeId(1)),
    acceptedMax: ballot(4, nodeId(1)),
    end: slot(9),
  });
  const witness = (message: Message): void => disks.witness(nodeId(1), received(ROOT_GROUP, message));
  const links = new PeerLinks({ identity, roster, transport }, disks, new HostNames(), pins);
  return { transport, home, links, disks, witness, roster, remembered, dialed, closed };
}

const KNOWN: PeerRecord = { node: nodeId(1), incarnation: DISK, startCount: 1 };

t.test("a member is written down once its link is up, and counts only after that", async (t) => {
  const { links, disks, remembered } = harness();
  t.equal(links.judge(hello({ incarnation: OTHER_DISK })).kind, "welcome");
  t.same(remembered, [], "a hello alone may be a replay");
  const link = 7 as LinkId;
  t.equal(links.onUp(link, hello(), false), undefined);
  t.same([remembered.length, links.memberOf(link)], [1, undefined]);
  disks.onRemembered(remembered[0] as PeerRecord);
  t.equal(links.memberOf(link), 1);
});

t.test("nothing that a member says over our own link counts before it is written down", async (t) => {
  const { links, disks, remembered } = harness();
  links.tick(0);
  const link = 100 as LinkId;
  t.equal(links.onUp(link, hello(), true), undefined);
  t.equal(links.memberOf(link), undefined);
  disks.onRemembered(remembered[0] as PeerRecord);
  t.equal(links.memberOf(link), nodeId(1));
});

t.test("a node below the floor or the cluster version is refused, and told what to install", async (t) => {
  const { home, links } = harness([KNOWN]);
  t.match(links.judge(hello({ version: CLUSTER_0_12 })), {
    code: "version",
    message: /^n1 .* install kvd 0\.13\.0/,
  });
  t.equal(links.judge(hello()).kind, "welcome");
  home.clusterVersion = CLUSTER_LATEST;
  t.match(links.judge(hello()), { code: "version", message: /^n1 .* install kvd 0\.14\.0/ });
  t.equal(links.judge(hello({ version: CLUSTER_LATEST })).kind, "welcome");
});

t.test("the common version is that of the oldest member, or the floor if one was not met", async (t) => {
  const { disks, roster } = harness([KNOWN]);
  t.equal(disks.commonVersion, CLUSTER_FLOOR);
  for (const { id } of roster.members) disks.onUp(hello({ node: id, version: CLUSTER_LATEST }));
  t.equal(disks.commonVersion, CLUSTER_LATEST);
  disks.onUp(hello());
  t.equal(disks.commonVersion, CLUSTER_FLOOR);
});

t.test("an older node that is connected when the cluster version rises is cut off", async (t) => {
  const { home, links, closed } = harness([KNOWN]);
  links.onUp(7 as LinkId, hello(), false);
  links.tick(0);
  t.same(closed, []);
  home.clusterVersion = CLUSTER_LATEST;
  links.tick(1);
  t.same(closed, [7]);
});

t.test("another disk under a known id is refused as amnesia", async (t) => {
  const { links } = harness([KNOWN]);
  t.match(links.judge(hello({ incarnation: OTHER_DISK, startCount: 9 })), {
    kind: "refused",
    code: "amnesia",
  });
});

t.test("the disk that the log names is the member's, whatever was met before", async (t) => {
  const { links, roster, closed, remembered } = harness([
    { ...KNOWN, incarnation: OTHER_DISK, startCount: 7 },
  ]);
  const link = 7 as LinkId;
  const stranger = hello({ incarnation: OTHER_DISK, startCount: 8 });
  t.equal(links.judge(stranger).kind, "welcome");
  t.equal(links.onUp(link, stranger, false), undefined);
  t.equal(links.memberOf(link), 1);
  roster.update(BOOTSTRAPPED, true);
  links.followRoster();
  t.same(closed, [link], "it is cut off");
  t.equal(links.memberOf(link), undefined);
  t.match(links.judge(stranger), {
    kind: "refused",
    code: "amnesia",
    message: /when the cluster was bootstrapped/,
  });
  t.match(links.onUp(link, stranger, false), { kind: "refused" }, "though it was accepted before");
  t.equal(links.onUp(link, hello(), false), undefined);
  t.equal(links.memberOf(link), undefined, "met for the first time");
  t.match(remembered.at(-1), { incarnation: DISK, startCount: 1 });
});

t.test(
  "an older start is a copy of the disk; an equal one of another process is a clone (I34)",
  async (t) => {
    const { links } = harness([{ ...KNOWN, startCount: 3 }]);
    t.match(links.judge(hello({ startCount: 2 })), { kind: "refused", code: "stale_start" });
    t.equal(links.judge(hello({ startCount: 4 })).kind, "welcome");
    links.onUp(7 as LinkId, hello({ startCount: 4 }), false);
    t.equal(links.judge(hello({ startCount: 4 })).kind, "welcome", "the same process again");
    t.match(links.judge(hello({ startCount: 4, nonce: OTHER_PROCESS })), { kind: "refused", code: "clone" });
  },
);

t.test("a slow commit of one start does not undo a later one", async (t) => {
  const { links, disks, remembered } = harness([KNOWN]);
  links.onUp(7 as LinkId, hello({ startCount: 2 }), false);
  links.onUp(8 as LinkId, hello({ startCount: 3, nonce: OTHER_PROCESS }), false);
  disks.onRemembered(remembered[0] as PeerRecord);
  t.match(links.judge(hello({ startCount: 2 })), { kind: "refused", code: "stale_start" });
});

// One lost reply after a restart made the member pass for a clone, and it retired for good.
t.test("a member that starts again is welcome however often it has to say hello", async (t) => {
  const { links, closed } = harness([KNOWN]);
  links.onUp(7 as LinkId, hello(), false);
  const again = hello({ startCount: 2, nonce: OTHER_PROCESS });
  // The replies to the first two are lost on their way: no link came up.
  t.equal(links.judge(again).kind, "welcome");
  t.match(links.judge(again), { kind: "welcome", replaces: [7] });
  links.onUp(8 as LinkId, again, false);
  t.strictSame(closed, [7], "the link to its former process is closed");
  t.equal(links.judge(again).kind, "welcome");
  t.match(links.judge({ ...again, nonce: PROCESS }), { kind: "refused", code: "clone" });
});

// It raised the alarm for an old copy of a disk, and operators looked for a copy that did not exist.
t.test("a handshake of a member's former process that ends late changes nothing", async (t) => {
  const { links } = harness([KNOWN]);
  t.equal(links.judge(hello()).kind, "welcome");
  const again = hello({ startCount: 2, nonce: OTHER_PROCESS });
  links.onUp(8 as LinkId, again, false);
  t.match(links.onUp(7 as LinkId, hello(), false), { kind: "outdated" });
  t.equal(links.linkTo(nodeId(1)), 8);
  t.equal(links.judge(again).kind, "welcome");
});

t.test(
  "without keys, foreign clusters, the own id and removed members are refused, unknown nodes are not",
  async (t) => {
    const { links, roster, remembered, dialed } = harness([KNOWN]);
    t.match(links.judge(hello({ clusterId: new Uint8Array(32) })), { kind: "refused", code: "foreign" });
    t.equal(
      links.onUp(7 as LinkId, hello({ node: nodeId(8) }), false),
      undefined,
      "it may be a member by an entry to come",
    );
    t.equal(remembered.at(-1)?.node, 8);
    links.tick(0);
    t.same(dialed, [7400, 7402], "but where it is only its entry tells");
    const changed = withLearner(without(GENESIS, nodeId(3)), joining(4));
    roster.update(changed, false);
    t.equal(links.judge(hello({ node: nodeId(3) })).kind, "welcome", "n3 may still be needed");
    roster.update(changed, true);
    links.followRoster();
    t.match(links.judge(hello({ node: nodeId(3) })), { kind: "refused", code: "removed" });
    links.tick(1000);
    t.equal(dialed.at(-1), 7403, "n4 in its place");
    t.match(links.judge(hello({ node: nodeId(2) })), { kind: "refused", code: "unknown_node" });
  },
);

t.test("a witness of what this disk no longer holds is amnesia of our own", async (t) => {
  const outcome = (witness: Partial<PeerHello>) =>
    harness([KNOWN]).links.onUp(7 as LinkId, hello(witness), false)?.kind;
  t.equal(outcome({ witnessPromised: ballot(5, nodeId(1)) }), undefined);
  t.equal(outcome({ witnessPromised: ballot(6, nodeId(1)) }), "amnesia");
  t.equal(outcome({ witnessAccepted: ballot(5, nodeId(1)) }), "amnesia");
  t.equal(outcome({ witnessEnd: 9 }), undefined);
  t.equal(outcome({ witnessEnd: 10 }), "amnesia", "a slot of the same ballot is missing");
  t.equal(
    harness([KNOWN]).links.judge(hello({ witnessEnd: 10 })).kind,
    "welcome",
    "a hello alone stops no node",
  );
});

t.test("a member's statements about its disk are sent back to it", async (t) => {
  const { links, witness } = harness([KNOWN]);
  const said = ballot(3, nodeId(3));
  witness({
    kind: "accepted",
    ballot: said,
    slots: [slot(1)],
    progress: { learned: slot(1), stateDurable: slot(1), writeAgeMs: 0, epoch: 1 },
  });
  witness({ kind: "reject", ballot: said, promised: ballot(9, nodeId(3)), of: "prepare" });
  const verdict = links.judge(hello());
  t.match(verdict, {
    kind: "welcome",
    reply: { witnessPromised: said, witnessAccepted: said, witnessEnd: 2 },
  });
  t.not(said, BALLOT_ZERO);
});

// Without the rounds an old copy of a former leader's disk went unnoticed.
t.test("the rounds that a leader used are held against its disk, what it proposed is not", async (t) => {
  const at = ballot(4, nodeId(1));
  const value = { kind: "noop" as const, bytes: new Uint8Array(0) };
  for (const message of [
    { kind: "prepare", ballot: at, from: slot(1), handOver: BALLOT_ZERO },
    { kind: "accept", ballot: at, slot: slot(3), chosen: slot(2), value },
    {
      kind: "heartbeat",
      ballot: at,
      round: 1,
      chosen: slot(3),
      digest: 0,
      durableEverywhere: slot(1),
      serving: true,
      leaseMs: 0,
      settled: 1,
    },
  ] as const) {
    const { links, witness } = harness([KNOWN]);
    witness(message);
    const reply = { witnessPromised: at, witnessAccepted: 0, witnessEnd: 0 };
    t.match(links.judge(hello()), { kind: "welcome", reply }, message.kind);
  }
});

// A follower that had fetched a slot retired at its next restart, for a vote that it had never had to
// write.
t.test("an answer that needed no write says nothing about the member's disk", async (t) => {
  const { links, witness } = harness([KNOWN]);
  const said = ballot(3, nodeId(3));
  witness({
    kind: "accepted",
    ballot: said,
    slots: [slot(4)],
    progress: { learned: slot(5), stateDurable: slot(1), writeAgeMs: 0, epoch: 1 },
  });
  const verdict = links.judge(hello());
  t.match(verdict, { kind: "welcome", reply: { witnessPromised: said, witnessAccepted: 0 } });
});

t.test("a new life of a member replaces all links to the old one", async (t) => {
  const { links } = harness([KNOWN]);
  links.onUp(7 as LinkId, hello(), false);
  const again = links.judge(hello({ startCount: 2, nonce: OTHER_PROCESS }));
  t.match(again, { kind: "welcome", replaces: [7] });
});

t.test("if one process opens two links, the later one stays", async (t) => {
  const { links, closed } = harness([KNOWN]);
  links.onUp(7 as LinkId, hello(), false);
  links.onUp(8 as LinkId, hello(), false);
  t.strictSame(closed, [7]);
  t.equal(links.linkTo(nodeId(1)), 8);
});

t.test("a link that we opened does not end the one that the peer opened in the same life", async (t) => {
  const { links, closed } = harness([{ ...KNOWN, node: nodeId(3) }]);
  const third = hello({ node: nodeId(3) });
  links.tick(0);
  links.onUp(7 as LinkId, third, false);
  links.onUp(101 as LinkId, third, true);
  t.strictSame(closed, [], "the lower id keeps both until the higher gives its own up");
  t.equal(links.linkTo(nodeId(3)), 101);
});

// The lower id went on sending over the dead link, and a learner heard nothing of its leader for thirty
// seconds (seed 972).
t.test("a link that the higher id has given up is closed, when it goes on with its own", async (t) => {
  const { links, closed } = harness([{ ...KNOWN, node: nodeId(3) }]);
  const third = hello({ node: nodeId(3) });
  links.tick(0);
  links.onUp(101 as LinkId, third, true);
  links.tick(100);
  links.tick(5_000);
  t.strictSame(closed, [], "alone it stays");
  // It took our link for dead, and dialed.
  links.onUp(7 as LinkId, third, false);
  links.tick(5_010);
  t.strictSame(closed, [101]);
  t.equal(links.linkTo(nodeId(3)), 7);
  links.tick(60_000);
  t.strictSame(closed, [101], "and that one stays");
});

t.test("when both have dialed, the higher id gets time to close its link", async (t) => {
  const { links } = harness([{ ...KNOWN, node: nodeId(3) }]);
  links.tick(0);
  links.onUp(101 as LinkId, hello({ node: nodeId(3) }), true);
  links.onUp(7 as LinkId, hello({ node: nodeId(3) }), false);
  const used = [10, 900, 1_010].map((nowMs) => {
    links.tick(nowMs);
    return links.linkTo(nodeId(3));
  });
  t.strictSame(used, [101, 101, 7]);
});

t.test("the higher id gives up its own link when both have dialed", async (t) => {
  const { links, closed, dialed } = harness([KNOWN]);
  links.tick(0);
  t.strictSame(dialed, [7400, 7402]);
  links.onUp(7 as LinkId, hello(), false);
  t.strictSame(closed, [100]);
  t.equal(links.linkTo(nodeId(1)), 7);
  links.onDown(7 as LinkId, 10);
  t.equal(links.linkTo(nodeId(1)), undefined);
  links.tick(100);
  t.equal(dialed.length, 2, "not at once");
  links.tick(300);
  t.equal(dialed.length, 3);
});

t.test("a member that answers at the address of another is refused", async (t) => {
  const { links } = harness([KNOWN]);
  links.tick(0);
  t.match(links.onUp(101 as LinkId, hello(), true), {
    message: "n1 responded, but a different node was expected",
  });
  t.equal(links.linkTo(nodeId(1)), undefined);
});

const withKey = (byte: number) =>
  ({ kind: "node", key: new Uint8Array(32).fill(byte), clusterKey: CLUSTER }) as const;
const firstWithKey = (byte: number) => [{ ...GENESIS.members[0]!, key: withKey(byte).key }];

t.test("only a member's own key proves who it is", async (t) => {
  const pins = new PinnedKeys({ nowMs: () => 0, wallMs: () => 0 });
  pins.follow(firstWithKey(1));
  const { links, remembered } = harness([KNOWN], pins);
  t.match(links.judge(hello(), { kind: "principal", id: "admin", secret: withKey(1).key }), {
    message: /not authenticated with a member's key/,
  });
  t.match(links.judge(hello(), withKey(2)), { message: /n1's key does not match its registered key/ });
  t.match(links.judge(hello({ node: nodeId(3) }), withKey(1)), { kind: "stranger" });
  t.same(remembered, []);
  t.equal(links.judge(hello(), withKey(1)).kind, "welcome");
});

t.test("a link with a former key is closed when that key's time is over", async (t) => {
  let nowMs = 0;
  const pins = new PinnedKeys({ nowMs: () => nowMs, wallMs: () => 0 });
  pins.follow(firstWithKey(1));
  const { links, transport, closed } = harness([KNOWN], pins);
  transport.remoteOf = () => withKey(1);
  links.tick(nowMs);
  links.onUp(100 as LinkId, hello(), true);
  pins.follow(firstWithKey(2));
  links.tick(nowMs);
  t.same([closed, links.hasLastingKey(nodeId(1))], [[], false]);
  nowMs = 3_600_000;
  links.tick(nowMs);
  t.same(closed, [100]);
});

t.test("the advice for an old copy names the command to rejoin", async (t) => {
  const { links } = harness([{ ...KNOWN, startCount: 99 }]);
  t.match(links.judge(hello()), { message: /old copy of its disk: rejoin .*kvadm member join/ });
});
