import t from "tap";
import { nodeId, slot } from "../../../../src/core/base/ids.ts";
import { type Message, NO_ROUND } from "../../../../src/core/paxos/messages.ts";
import { SpareFollowers } from "../../../../src/node/runtime/members/spare-followers.ts";
import { membershipOf } from "../../../core/paxos/fixtures.ts";
import { virtualCluster } from "../virtual-cluster.ts";

/** n1 leads. `send` and `release` return what has left, as `follower:number`. */
function leader(members = 3) {
  const posted: string[] = [];
  const spare = new SpareFollowers(membershipOf(members), (to, { payload }) =>
    posted.push(`${to}:${payload[0]}`),
  );
  const followers = Array.from({ length: members - 1 }, (_, index) => nodeId(index + 2));
  const taken = () => posted.splice(0).join(" ");
  return {
    send(kind: Message["kind"], number: number, nowMs = 0, bytes = 1, chosen = 0) {
      const encoded = {
        message: { kind, round: number, slot: number, chosen } as unknown as Message,
        payload: new Uint8Array(bytes).fill(number),
      };
      spare.send(followers, encoded, nowMs);
      return taken();
    },
    taken,
    release() {
      spare.release();
      return taken();
    },
    accepted: (from: number, at: number, chosen: number) =>
      spare.onReceived(nodeId(from), { kind: "accepted", slots: [at] } as unknown as Message, slot(chosen)),
    acked: (from: number, round: number) =>
      spare.onReceived(nodeId(from), { kind: "heartbeat-ack", round } as Message, slot(1)),
  };
}

/** n3 has answered slot 1 too late, and slot 2 has just left. */
function busyLeader() {
  const busy = leader();
  busy.accepted(2, 1, 1);
  busy.accepted(3, 1, 2);
  busy.send("accept", 2);
  return busy;
}

t.test("a late follower gets its Accepts at the tick, until it is needed again", async (t) => {
  const { send, release, accepted } = busyLeader();
  t.same([send("accept", 3), send("accept", 4), release(), release()], ["2:3", "2:4", "3:3 3:4", ""]);
  accepted(3, 4, 4);
  t.equal(send("accept", 5), "2:5 3:5");
});

t.test("a pause, a large batch or another message takes the held ones along", async (t) => {
  for (const [kind, nowMs, bytes] of [
    ["accept", 5, 1],
    ["accept", 0, 128 * 1024],
    ["read-index-reply", 0, 1],
  ] as const) {
    const { send } = busyLeader();
    send("accept", 3);
    t.equal(send(kind, 4, nowMs, bytes), "2:4 3:3 3:4");
  }
});

t.test("rounds for reads go to the fastest quorum, and the last one to all", async (t) => {
  const { send, release, acked } = leader(5);
  send("heartbeat", 1);
  for (const from of [5, 2, 3, 4]) acked(from, 1);
  send("heartbeat", 2);
  t.same([send("heartbeat", 3), send("heartbeat", 4), release()], ["2:3 5:3", "2:4 5:4", "3:4 4:4"]);
});

t.test("followers on 0.5.0 answer announcements, which keeps no round from the quorum", async (t) => {
  const { send, acked } = leader();
  send("heartbeat", 1);
  for (const round of [1, NO_ROUND]) for (const from of [2, 3]) acked(from, round);
  t.equal(send("heartbeat", 2), "2:2");
});

t.test("the news of a chosen slot waits for a late follower's Accepted, or for the tick", async (t) => {
  const { send, release, accepted, taken } = busyLeader();
  accepted(2, 2, 2);
  t.equal(send("heartbeat", NO_ROUND, 1, 1, 3), "2:0");
  accepted(3, 2, 3);
  t.equal(taken(), "3:0");
  t.equal(send("accept", 3, 20), "2:3 3:3");
  accepted(2, 3, 3);
  t.same([send("heartbeat", 7, 21, 1, 4), release()], ["2:7", "3:7"]);
  t.equal(send("heartbeat", 8, 71, 1, 4), "2:8 3:8", "a silent follower is awaited only once");
});

t.test("the death of either follower costs a busy client about one tick of virtual time", async (t) => {
  for (const offset of [0, 1]) {
    const { cluster, client, ended, node, leader } = virtualCluster(3);
    const requestsMs = async () => {
      const timesMs = [];
      for (let count = 0; count < 200; count++) {
        const startMs = cluster.scheduler.nowMs;
        await (count < 100 ? client.put("key", "value") : client.get("key"));
        timesMs.push(cluster.scheduler.nowMs - startMs);
      }
      return timesMs;
    };
    await cluster.runFor(2000);
    await ended(requestsMs());
    t.notOk(cluster.trace.counts.get("message:fetch"), "the spare follower has missed nothing");
    cluster.scheduler.after(30, () => node(((leader().id + offset) % 3) + 1).kill());
    const slow = (await ended(requestsMs())).filter((ms) => ms > 5);
    t.ok(slow.length <= 2 && slow.every((ms) => ms < 15), `slow: ${slow}`);
  }
});
