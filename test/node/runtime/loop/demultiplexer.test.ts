import t from "tap";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { UNLEARNED_ENTRIES_MAX, WINDOW_SLOTS } from "../../../../src/core/base/limits.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { encodePeer } from "../../../../src/core/wire/members/peer-codec.ts";
import { Demultiplexer } from "../../../../src/node/runtime/loop/demultiplexer.ts";
import { b, batch, s } from "../../../framework/fixtures/paxos.ts";

const CHOSEN = 10;
const NOTHING = () => undefined;

/** Whether an Accept for each of a near and a far slot reaches the protocol. */
function taken({ entries = 0, isLogOversized = false, isExhausted = false }): boolean[] {
  let isTaken = false;
  const home = {
    id: ROOT_GROUP,
    disk: { storesEntries: !isExhausted },
    consensus: { view: { chosen: CHOSEN } },
    receive: () => {
      isTaken = true;
    },
  };
  const context = {
    space: {
      admitEntries: () => true,
      callsFor: (action: string) => action === "limit-votes" && isLogOversized,
    },
    storage: { unlearnedEntries: () => entries },
    counters: { add: NOTHING, trafficWith: () => ({ receivedBytes: 0 }) },
    quiescence: { onReceived: NOTHING },
  };
  const members = {
    followRoster: NOTHING,
    peers: { memberOf: () => 2 },
    bootstrapper: { allows: () => true },
    disks: { witness: NOTHING },
  };
  const demultiplexer = new Demultiplexer(
    context as never,
    { groups: { home, touch: NOTHING }, members } as never,
  );
  return [CHOSEN + WINDOW_SLOTS - 1, 5_000_000].map((at) => {
    isTaken = false;
    const accept = {
      kind: "accept",
      ballot: b(1, 2),
      slot: s(at),
      chosen: s(at),
      value: batch("v"),
    } as const;
    demultiplexer.take(1 as LinkId, encodePeer(ROOT_GROUP, accept));
    return isTaken;
  });
}

t.test("votes far above a gap are bounded by their number, and by the free space", async (t) => {
  t.same(taken({ entries: UNLEARNED_ENTRIES_MAX - 1 }), [true, true]);
  t.same(taken({ entries: UNLEARNED_ENTRIES_MAX }), [true, false]);
  t.same(taken({ isLogOversized: true }), [true, false]);
  t.same(taken({ isExhausted: true }), [false, false]);
});
