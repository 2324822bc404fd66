import t from "tap";
import { NOBODY } from "../../../src/core/base/ids.ts";
import { Peers } from "../../../src/core/paxos/peers.ts";
import { n, s } from "../../framework/fixtures/paxos.ts";

t.test("a peer's marks only rise, and are dropped when it is removed", async (t) => {
  const peers = new Peers();
  peers.note(n(2), s(9));
  peers.note(n(2), s(4));
  peers.note(n(5), s(99));
  t.equal(peers.learned(n(2)), 9);
  t.equal(peers.learned(n(5)), 99);
  peers.retain([n(2), n(3)]);
  t.equal(peers.learned(n(5)), 0);
  t.equal(peers.isAnyAbove(s(9)), false);
});

t.test(
  "a source must have the slot; the preferred peer is picked first, and the unhelpful one last",
  async (t) => {
    const peers = new Peers();
    t.equal(peers.holderOf(s(5), n(2), NOBODY), undefined);
    peers.note(n(2), s(9));
    peers.note(n(3), s(9), s(7));
    t.equal(peers.holderOf(s(5), n(3), NOBODY), n(2), "n3 has truncated it");
    t.equal(peers.holderOf(s(8), n(3), NOBODY), n(3));
    t.equal(peers.holderOf(s(8), n(3), n(3)), n(2));
    t.equal(peers.holderOf(s(5), NOBODY, n(2)), n(2), "better than nobody");
  },
);
