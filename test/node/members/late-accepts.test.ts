import t from "tap";
import { ballot, GROUP_ZERO, type GroupId, nodeId, slot } from "../../../src/base/ids.ts";
import { GRACE_BYTES_MAX, GRACE_MS } from "../../../src/node/members/late-accepts.ts";
import { PeerSender } from "../../../src/node/members/peer-sender.ts";
import { Roster } from "../../../src/node/members/roster.ts";
import { NOOP } from "../../../src/paxos/value.ts";
import type { LinkId, Withdrawable } from "../../../src/transport/service.ts";
import { membershipOf } from "../../paxos/fixtures.ts";
import { fakeContext } from "../fake-context.ts";

const FOLLOWER = nodeId(2);

/** A leader's sender, and the link to its only follower. */
class Leader {
  nowMs = 0;
  link = 7 as LinkId;
  hasRoom = true;
  ballot = ballot(1, nodeId(1));
  readonly #sender: PeerSender;
  #next = 1;
  #withdrawn = 0;

  constructor(group = GROUP_ZERO) {
    const context = fakeContext({
      group,
      clock: { nowMs: () => this.nowMs },
      transport: {
        sendMessage: () => this.hasRoom,
        withdraw: (_link: LinkId, { position }: Withdrawable) => {
          this.#withdrawn = position;
        },
      },
      peers: { linkTo: (node: number) => (node === FOLLOWER ? this.link : undefined) },
      groupRoster: new Roster({}, membershipOf(3)),
      homeRest: { onSent: () => false },
    });
    this.#sender = new PeerSender(context, { toTell: () => undefined, isSetAside: false });
  }

  /** Proposes slots, which the quorum chooses at once. */
  choose(count: number, bytes = 1): void {
    for (let left = count; left > 0; left--) {
      const [at, value] = [slot(this.#next++), { kind: "batch", bytes: new Uint8Array(bytes) } as const];
      const message = { kind: "accept", ballot: this.ballot, slot: at, chosen: at, value } as const;
      this.#sender.broadcast({ to: [FOLLOWER], message });
    }
  }

  sendPage(from: number, count: number): void {
    const page = { from: slot(from), values: new Array(count).fill(NOOP), firstKept: slot(1) };
    this.#sender.broadcast({
      to: [FOLLOWER],
      message: { kind: "chosen", ...page, learned: slot(this.#next) },
    });
  }

  /** After a tick: the chosen slots whose Accepts stay on their way, and those for which a fetch is ignored. */
  tick(): { kept: number[]; coming: number[] } {
    this.#sender.withdraw({ promised: this.ballot, chosen: slot(this.#next) });
    const chosen = Array.from({ length: this.#next - 1 }, (_, index) => slot(index + 1));
    return {
      kept: chosen.filter((one) => one >= this.#withdrawn),
      coming: chosen.filter((one) => this.#sender.isComing(FOLLOWER, one)),
    };
  }
}

const both = (...slots: number[]) => ({ kept: slots, coming: slots });

t.test("the Accept of a chosen slot stays on its way until its grace is over", async (t) => {
  const leader = new Leader();
  leader.choose(2);
  leader.nowMs = GRACE_MS - 1;
  leader.choose(1);
  t.same(leader.tick(), both(1, 2, 3));
  leader.nowMs = GRACE_MS;
  t.same(leader.tick(), both(3));
  leader.nowMs = 2 * GRACE_MS;
  t.same(leader.tick(), both());
});

t.test("late Accepts hold a bounded part of the link's memory", async (t) => {
  const leader = new Leader();
  leader.choose(6, GRACE_BYTES_MAX / 4);
  t.same(leader.tick(), both(3, 4, 5, 6));
});

t.test("a follower gets a page for each Accept that it may have missed", async (t) => {
  const misses = {
    "a new link": (leader: Leader) => {
      leader.link = 8 as LinkId;
    },
    "a new ballot": (leader: Leader) => {
      leader.ballot = ballot(2, nodeId(1));
    },
  };
  for (const [name, miss] of Object.entries(misses)) {
    const leader = new Leader();
    leader.choose(2);
    miss(leader);
    t.same(leader.tick(), both(), name);
    leader.choose(1);
    t.same(leader.tick(), both(3), name);
  }
  const leader = new Leader();
  for (const hasRoom of [true, false, true]) {
    leader.hasRoom = hasRoom;
    leader.choose(1);
  }
  t.same(leader.tick(), both(3), "a full link");
});

t.test("a follower that is far behind has the path for its pages, until one reaches the end", async (t) => {
  const leader = new Leader();
  leader.choose(4);
  leader.sendPage(1, 2);
  leader.choose(1);
  t.same(leader.tick(), both());
  leader.sendPage(3, 3);
  leader.choose(1);
  t.same(leader.tick(), both(6));
});

t.test("another group gives no grace", async (t) => {
  const leader = new Leader(1 as GroupId);
  leader.choose(2);
  t.same(leader.tick(), both());
});
