import t from "tap";
import { type GroupId, type NodeId, nodeId, ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { EMPTY_MAP } from "../../../../src/core/kv/shards/map.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { decodeReply, decodeRequest } from "../../../../src/core/wire/client-codec.ts";
import type { Reply } from "../../../../src/core/wire/reply-messages.ts";
import type { Request } from "../../../../src/core/wire/request-messages.ts";
import type { Group } from "../../../../src/node/runtime/groups/group.ts";
import { Replies } from "../../../../src/node/runtime/replies/replies.ts";
import { Relay } from "../../../../src/node/runtime/requests/relay.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";

const [LEADER, OTHER, CLIENT] = [1 as LinkId, 2 as LinkId, 3 as LinkId];
const ORIGIN = { link: CLIENT, id: 9 };
const HEAD = { applied: 1, revision: 1, leader: undefined, servedBy: "n2" } as Reply;

/** A node that knows a leader, with what it has sent on and answered. */
class Bench {
  nowMs = 0;
  leader: NodeId = nodeId(2);
  hasCapacity = true;
  readonly sent: Request[] = [];
  readonly told: string[] = [];
  readonly #context = fakeContext({
    name: "n1",
    clock: { nowMs: () => this.nowMs },
    transport: {
      sendMessage: (link, payload) => (link === CLIENT ? this.#tell(payload) : this.#note(payload)),
    },
    peers: { linkTo: (node) => (node === 2 ? LEADER : node === 3 ? OTHER : undefined) },
  });
  readonly relay = new Relay(this.#context, {
    home: { consensus: { view: this }, replies: new Replies(this.#context, { ...HEAD }) } as unknown as Group,
    all: [],
    map: EMPTY_MAP,
    isCurrent: true,
  });

  ask(timeoutMs = 10, group = ROOT_GROUP): void {
    const command = new Uint8Array(1);
    this.relay.send(
      ORIGIN,
      { kind: "mutate", id: 9, timeoutMs, command, forwarded: true, group },
      this.leader,
    );
  }

  answer(link: LinkId, id = this.sent.at(-1)?.id ?? 0): void {
    this.relay.onReply(link, { ...HEAD, id, body: { kind: "pong" } });
  }

  #tell(payload: Uint8Array): boolean {
    const { id, body } = decodeReply(payload) as Reply;
    this.told.push(
      `${id} ${body.kind === "failure" ? `${body.failure.code} ${body.failure.outcome}` : body.kind}`,
    );
    return true;
  }

  #note(payload: Uint8Array): boolean {
    const request = decodeRequest(payload);
    if (typeof request !== "string" && this.hasCapacity) this.sent.push(request);
    return this.hasCapacity;
  }
}

t.test("an answer goes to its asker, once, and only from the leader that was asked", async (t) => {
  const bench = new Bench();
  bench.ask();
  t.match(bench.sent, [{ kind: "mutate", forwarded: true }]);
  bench.answer(OTHER);
  t.same(bench.told, []);
  bench.answer(LEADER);
  bench.answer(LEADER);
  t.same(bench.told, ["9 pong"]);
});

t.test("a request whose leader is gone or silent ends with an unknown outcome", async (t) => {
  const bench = new Bench();
  bench.ask();
  bench.nowMs = 9;
  bench.relay.tick(bench.nowMs);
  t.same(bench.told, []);
  bench.nowMs = 10;
  bench.relay.tick(bench.nowMs);
  t.same(bench.told, ["9 timeout unknown"]);
  bench.ask(1000);
  bench.leader = nodeId(3);
  bench.relay.tick(bench.nowMs);
  t.same(bench.told.splice(1), ["9 timeout unknown"]);
  bench.answer(LEADER);
  t.equal(bench.told.length, 1, "too late");
});

t.test(
  "without a leader, or capacity on the way to it, a request is refused, and is surely not applied",
  async (t) => {
    const bench = new Bench();
    bench.hasCapacity = false;
    bench.ask();
    bench.leader = nodeId(4);
    bench.ask();
    t.same(bench.told, ["9 overloaded not_applied", "9 no_leader not_applied"]);
    bench.nowMs = 1000;
    bench.relay.tick(bench.nowMs);
    t.equal(bench.told.length, 2);
  },
);

t.test("a request for another group outlasts a change of home's leader, but not its time", async (t) => {
  const bench = new Bench();
  bench.ask(1000, 1 as GroupId);
  bench.leader = nodeId(3);
  bench.relay.tick(999);
  t.same(bench.told, []);
  bench.relay.tick(1000);
  t.same(bench.told, ["9 timeout unknown"]);
});

t.test("a cancelled watch is cancelled at the leader too, and its answer is dropped", async (t) => {
  const bench = new Bench();
  const range = { start: new Uint8Array(1), end: undefined, from: 1, skip: 0, previous: false };
  const bounds = { timeoutMs: 10, limit: 1, bytesMax: 1, waitMs: 5 };
  bench.relay.send(
    ORIGIN,
    { kind: "watch", id: 9, ...range, ...bounds, consistency: { level: "stale" } },
    bench.leader,
  );
  bench.relay.cancel(ORIGIN);
  bench.relay.cancel(ORIGIN);
  t.match(bench.sent, [{ kind: "watch" }, { kind: "cancel", id: bench.sent[0]?.id }]);
  bench.answer(LEADER);
  t.same(bench.told, []);
});

t.test("for the gateway, a silent member of another group is probed, and then given up", async (t) => {
  const bench = new Bench();
  const answers: Reply[] = [];
  const origin = { ...ORIGIN, call: { answer: (reply: Reply) => answers.push(reply) } as never };
  const write = {
    kind: "mutate",
    id: 9,
    timeoutMs: 60_000,
    command: new Uint8Array(1),
    forwarded: true,
  } as const;
  bench.relay.send(origin, { ...write, group: 1 as GroupId }, bench.leader);
  bench.relay.tick(400);
  t.match([bench.sent, answers], [[{ kind: "mutate" }, { kind: "ping" }], []]);
  bench.relay.tick(5_000);
  t.match(answers, [{ body: { failure: { code: "timeout", outcome: "unknown" } } }]);
});
