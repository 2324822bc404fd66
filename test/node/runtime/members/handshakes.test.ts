import t from "tap";
import { without } from "../../../../src/core/paxos/membership/membership-step.ts";
import { HINT, hintPayload } from "../../../../src/core/transport/handshake/hint.ts";
import { SEALED_BODY_BYTES_MAX } from "../../../../src/core/transport/handshake/sealed-handshake.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { decodeHelloReply, encodeHello } from "../../../../src/core/wire/members/hello-codec.ts";
import { Roster } from "../../../../src/node/runtime/base/roster.ts";
import { encodeWelcome, Handshakes } from "../../../../src/node/runtime/members/handshakes.ts";
import type { PeerDisks } from "../../../../src/node/runtime/members/peer-disks.ts";
import type { PeerLinks } from "../../../../src/node/runtime/members/peer-links.ts";
import { Alarms } from "../../../../src/node/runtime/metrics/alarms.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { membershipOf, n } from "../../../framework/fixtures/paxos.ts";

t.test(
  "a welcome fits one datagram, however many members there are and however long their names",
  async (t) => {
    const clusterId = new Uint8Array(32);
    const membersOf = (count: number, host: string) =>
      Array.from({ length: count }, (_, index) => ({ name: `n${index + 1}`, host, port: 7400 }));
    const told = (count: number, host: string) => {
      const leader = { name: "n1", host, port: 7400 };
      const members = membersOf(count, host);
      const bytes = encodeWelcome({ kind: "welcome", clusterId, node: "n1", timeMs: 1e12, leader, members });
      t.ok(bytes.length <= SEALED_BODY_BYTES_MAX, `${bytes.length}`);
      const reply = decodeHelloReply(bytes);
      return typeof reply !== "string" && reply.kind === "welcome" ? reply.members.length : reply;
    };
    t.equal(told(30, "10.20.30.40"), 30);
    t.equal(told(5, `db.${"x".repeat(60)}.example`), 5);
    const some = told(30, `${"x".repeat(60)}.${"y".repeat(60)}.example`);
    t.ok(typeof some === "number" && some > 2 && some < 30);
  },
);

const UNENCRYPTED = { trust: undefined, disks: {} as PeerDisks };

/** n1, whose attempt to reach n3 has ended with the hint that n3 has another key. */
function afterWrongKey(linkFromPeer: LinkId | undefined) {
  const [alarms, roster] = [new Alarms("n1", () => undefined), new Roster({}, membershipOf(3))];
  const context = fakeContext({ alarms, roster });
  const peers: Partial<PeerLinks> = { onDown: () => n(3), linkTo: () => linkFromPeer };
  const handshakes = new Handshakes({ ...context, ...UNENCRYPTED }, peers as PeerLinks, context);
  handshakes.onDown(1 as LinkId, "hint", hintPayload(HINT.nodeKey));
  return { alarms, roster, handshakes };
}

t.test("an attempt with a former key raises no alarm about a member that has a link by now", async (t) => {
  t.same(afterWrongKey(2 as LinkId).alarms.texts, []);
});

t.test("the alarm about a member ends with its removal", async (t) => {
  const { alarms, roster, handshakes } = afterWrongKey(undefined);
  handshakes.followRoster();
  t.match(alarms.texts.join(), /^n3 does not have the key/);
  roster.update(without(roster.membership, n(3)), true);
  handshakes.followRoster();
  t.same(alarms.texts, []);
});

const FROM = { host: "127.0.0.1", port: 7402 };

t.test("a malformed hello is counted, and gets no answer", async (t) => {
  const counted: string[] = [];
  const context = fakeContext({ counters: { add: (name) => void counted.push(name) } });
  const verdict = new Handshakes({ ...context, ...UNENCRYPTED }, {} as PeerLinks, context).judge(
    Uint8Array.of(255),
    FROM,
    {
      kind: "node",
      key: new Uint8Array(32),
      clusterKey: new Uint8Array(32),
    },
  );
  t.same([verdict, counted], [{ kind: "ignore" }, ["hello_malformed"]]);
});

t.test("a refused hello raises no alarm, because it may be a replay", async (t) => {
  const alarms = new Alarms("n1", () => undefined);
  const context = fakeContext({ alarms, roster: new Roster({}, membershipOf(3)) });
  const peers: Partial<PeerLinks> = {
    judge: () => ({ kind: "refused", code: "stale_start", message: "an old copy" }),
  };
  const ids = {
    clusterId: new Uint8Array(32),
    node: n(2),
    incarnation: new Uint8Array(16),
    nonce: new Uint8Array(8),
  };
  const witness = { witnessPromised: 0, witnessAccepted: 0, witnessEnd: 0, groupWitnesses: [] };
  const hello = encodeHello({ kind: "peer", ...ids, ...witness, startCount: 1, isCopy: false });
  const verdict = new Handshakes({ ...context, ...UNENCRYPTED }, peers as PeerLinks, context).judge(
    hello,
    FROM,
    {
      kind: "unproven",
    },
  );
  t.same([verdict.kind, alarms.texts], ["refuse", []]);
});

t.test("a relayed client is neither a member nor a holder of a node's key", async (t) => {
  const context = fakeContext({ roster: new Roster({}, membershipOf(3)) });
  const key = new Uint8Array(32);
  const peers: Partial<PeerLinks> = { judge: () => ({ kind: "stranger" }) };
  const handshakes = new Handshakes({ ...context, ...UNENCRYPTED }, peers as PeerLinks, context);
  const ids = { clusterId: key, node: n(2), incarnation: new Uint8Array(16), nonce: new Uint8Array(8) };
  const witness = { witnessPromised: 0, witnessAccepted: 0, witnessEnd: 0, groupWitnesses: [] };
  const ofPeer = encodeHello({ kind: "peer", ...ids, ...witness, startCount: 1, isCopy: false });
  const ofClient = encodeHello({ kind: "client", clusterId: new Uint8Array(0) });
  const verdicts = (from: typeof FROM & { client?: string }) => [
    handshakes.judge(ofPeer, from, { kind: "unproven" }).kind,
    handshakes.judge(ofClient, from, { kind: "node", key, clusterKey: key }).kind,
  ];
  t.same(verdicts({ ...FROM, client: "127.0.0.1" }), ["refuse", "refuse"]);
  t.same(verdicts(FROM), ["ignore", "ignore"], "over UDP, both get as far as the check of their identity");
});
