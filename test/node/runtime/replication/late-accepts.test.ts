import t from "tap";
import { ballot, type GroupId, nodeId, ROOT_GROUP, slot } from "../../../../src/core/base/ids.ts";
import type { LinkId, Withdrawable } from "../../../../src/core/transport/service.ts";
import { Roster } from "../../../../src/node/runtime/base/roster.ts";
import { GRACE_BYTES_MAX, GRACE_MS } from "../../../../src/node/runtime/replication/late-accepts.ts";
import { PeerSender } from "../../../../src/node/runtime/replication/peer-sender.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { membershipOf } from "../../../framework/fixtures/paxos.ts";

const FOLLOWER = nodeId(2);

/** A leader's sender, and the link to its only follower. */
class Leader {
  nowMs = 0;
  /** The slots whose Accepts the link holds. */
  readonly held = new Set<number>();
  ballot = ballot(1, nodeId(1));
  readonly #sender: PeerSender;
  #next = 1;
  #withdrawn = 0;

  constructor(group = ROOT_GROUP) {
    const context = fakeContext({
      group,
      clock: { nowMs: () => this.nowMs },
      transport: {
        sendMessage: (_link: LinkId, _payload: Uint8Array, about?: Withdrawable) =>
          this.held.add(about?.position ?? 0).size > 0,
        isOnItsWay: (_link: LinkId, { position }: Withdrawable) => this.held.has(position),
        withdraw: (_link: LinkId, { position }: Withdrawable) => {
          this.#withdrawn = Math.max(this.#withdrawn, position);
          for (const one of this.held) if (one < position) this.held.delete(one);
        },
      },
      peers: { linkTo: (node: number) => (node === FOLLOWER ? (7 as LinkId) : undefined) },
      groupRoster: new Roster({}, membershipOf(3)),
      quiescence: { onSent: () => false },
      resultLevels: { told: 0 },
      expiryLevels: { told: 0 },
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

  /** After a tick: the chosen slots whose Accepts stay on their way, and those for which a fetch is ignored. */
  tick(): { kept: number[]; coming: number[] } {
    this.#sender.withdraw({ promised: this.ballot, chosen: slot(this.#next) });
    const chosen = Array.from({ length: this.#next - 1 }, (_, index) => slot(index + 1));
    return {
      kept: chosen.filter((one) => one >= this.#withdrawn),
      coming: chosen.filter((one) => this.#sender.isComing(FOLLOWER, this.ballot, one)),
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

t.test("a follower gets a page for an Accept that the link does not hold, whatever the reason", async (t) => {
  const leader = new Leader();
  leader.choose(3);
  leader.held.delete(2);
  t.same(leader.tick(), { kept: [1, 2, 3], coming: [1, 3] });
});

t.test("a new ballot ends the grace of the earlier one", async (t) => {
  const leader = new Leader();
  leader.choose(2);
  leader.ballot = ballot(2, nodeId(1));
  leader.choose(1);
  t.same(leader.tick(), both(3));
});

t.test("another group gives no grace", async (t) => {
  const leader = new Leader(1 as GroupId);
  leader.choose(2);
  t.same(leader.tick(), both());
});
