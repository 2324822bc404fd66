import t from "tap";
import { ballot, nodeId, slot } from "../../../../src/core/base/ids.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { Roster } from "../../../../src/node/runtime/base/roster.ts";
import { PeerSender } from "../../../../src/node/runtime/replication/peer-sender.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { membershipOf } from "../../../framework/fixtures/paxos.ts";

const [N2, N3] = [nodeId(2), nodeId(3)];

t.test(
  "an accept can be withdrawn, a heartbeat is never repeated, and members without a link are skipped",
  async (t) => {
    const sent: unknown[] = [];
    const peerSender = new PeerSender(
      fakeContext({
        transport: {
          sendDatagram: (link: LinkId) => sent.push(["datagram", link]) > 0,
          sendMessage: (link: LinkId, _payload: Uint8Array, about?: object) =>
            sent.push(["message", link, about]) > 0,
          withdraw: (link: LinkId, below: object) => sent.push(["withdraw", link, below]),
        },
        peers: { linkTo: (node: number) => (node === N2 ? (7 as LinkId) : undefined) },
        consensus: { view: { leader: N2 } },
        time: { toldMs: () => 5 },
        groupRoster: new Roster({}, membershipOf(3)),
        quiescence: { onSent: () => false },
        resultLevels: { told: 0 },
        expiryLevels: { told: 0 },
      }),
      { toTell: () => undefined, isSetAside: false },
    );
    const at = ballot(1, nodeId(1));
    t.same(peerSender.linked, [N2]);
    const value = { kind: "noop", bytes: new Uint8Array() } as const;
    peerSender.broadcast({
      to: [N2, N3],
      message: { kind: "accept", ballot: at, slot: slot(4), chosen: slot(3), value },
    });
    peerSender.send([{ to: N3, message: { kind: "fetch", from: slot(1) } }]);
    peerSender.withdraw({ promised: at, chosen: slot(3) });
    t.same(sent, [
      ["message", 7, { channel: 0, epoch: at, position: 4 }],
      ["withdraw", 7, { channel: 0, epoch: at, position: 3 }],
    ]);
  },
);

t.test("a leader that joined while this node was away counts as linked", async (t) => {
  const newcomer = nodeId(4);
  const peerSender = new PeerSender(
    fakeContext({
      peers: { linkTo: (node: number) => (node === newcomer ? (7 as LinkId) : undefined) },
      consensus: { view: { leader: newcomer } },
      groupRoster: new Roster({}, membershipOf(3)),
    }),
    { toTell: () => undefined, isSetAside: false },
  );
  t.same(peerSender.linked, [newcomer]);
});
