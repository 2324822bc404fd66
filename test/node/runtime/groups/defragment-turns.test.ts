import t from "tap";
import { nodeId } from "../../../../src/core/base/ids.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { decodeDefragment } from "../../../../src/core/wire/members/defragment-codec.ts";
import { DefragmentTurns } from "../../../../src/node/runtime/groups/defragment-turns.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { membershipOf } from "../../../framework/fixtures/paxos.ts";

/** Members 1 and 2 hear each other at once. Any further member is silent. */
function pair(members: number) {
  let nowMs = 0;
  const open = (self: number): DefragmentTurns => {
    const sendDatagram = (link: LinkId, payload: Uint8Array): boolean => {
      const decoded = decodeDefragment(payload);
      if (typeof decoded !== "string") turns[link - 1]?.onHeard(nodeId(self), decoded.phase);
      return true;
    };
    return new DefragmentTurns(
      fakeContext({
        self: nodeId(self),
        clock: { nowMs: () => nowMs },
        roster: { members: membershipOf(members).members },
        peers: { linkTo: (id: number) => (id === self ? undefined : (id as LinkId)) },
        transport: { sendDatagram },
      }),
    );
  };
  const turns = [open(1), open(2)] as const;
  const pass = (ms: number): void => {
    nowMs += ms;
    for (const one of turns) one.tick(nowMs);
  };
  return { first: turns[0], second: turns[1], pass };
}

t.test(
  "a member has its turn as soon as all others have answered, and a silent one only delays it",
  async (t) => {
    for (const members of [2, 3]) {
      const { second, pass } = pair(members);
      t.notOk(second.claim());
      pass(1);
      t.equal(second.claim(), members === 2);
      pass(1000);
      t.ok(second.claim());
    }
  },
);

t.test("of two members that ask at once, the second begins when the first has ended", async (t) => {
  const { first, second, pass } = pair(2);
  t.same([first.claim(), second.claim()], [false, false]);
  pass(1);
  t.same([first.claim(), second.claim()], [true, false]);
  first.release();
  t.ok(second.claim());
});
