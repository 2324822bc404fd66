import t from "tap";
import { type NodeId, nodeId } from "../../../src/base/ids.ts";
import { Forwards } from "../../../src/node/requests/forwards.ts";
import type { LinkId } from "../../../src/transport/service.ts";
import { decodeRequest } from "../../../src/wire/client-codec.ts";
import type { Reply } from "../../../src/wire/reply-messages.ts";
import type { Request } from "../../../src/wire/request-messages.ts";
import { fakeContext } from "../fake-context.ts";

const [LEADER, OTHER, CLIENT] = [1 as LinkId, 2 as LinkId, 3 as LinkId];
const ORIGIN = { link: CLIENT, id: 9 };

/** A node that knows a leader, with what it has sent on and answered. */
class Bench {
  nowMs = 0;
  leader: NodeId = nodeId(2);
  hasRoom = true;
  readonly sent: Request[] = [];
  readonly told: string[] = [];
  readonly forwards = new Forwards(
    fakeContext({
      clock: { nowMs: () => this.nowMs },
      transport: { sendMessage: (_link, payload) => this.hasRoom && this.#note(payload) },
      peers: { linkTo: (node) => (node === 2 ? LEADER : node === 3 ? OTHER : undefined) },
      consensus: { view: this },
      replies: {
        refuse: ({ id }, { code, outcome }) => this.told.push(`${id} ${code} ${outcome}`),
        passOn: ({ id }, { body }) => this.told.push(`${id} ${body.kind}`),
      },
    }),
  );

  ask(timeoutMs = 10): void {
    const command = new Uint8Array(1);
    this.forwards.send(ORIGIN, { kind: "mutate", id: 9, timeoutMs, command, forwarded: false }, undefined);
  }

  answer(link: LinkId, id = this.sent.at(-1)?.id ?? 0): void {
    this.forwards.onReply(link, { id, body: { kind: "pong" } } as Reply);
  }

  #note(payload: Uint8Array): boolean {
    const request = decodeRequest(payload);
    if (typeof request !== "string") this.sent.push(request);
    return true;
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
  bench.forwards.tick();
  t.same(bench.told, []);
  bench.nowMs = 10;
  bench.forwards.tick();
  t.same(bench.told, ["9 timeout unknown"]);
  bench.ask(1000);
  bench.leader = nodeId(3);
  bench.forwards.tick();
  t.same(bench.told.splice(1), ["9 timeout unknown"]);
  bench.answer(LEADER);
  t.equal(bench.told.length, 1, "too late");
});

t.test(
  "without a leader, or room on the way to it, a request is refused, and is surely not applied",
  async (t) => {
    const bench = new Bench();
    bench.hasRoom = false;
    bench.ask();
    bench.leader = nodeId(4);
    bench.ask();
    t.same(bench.told, ["9 overloaded not_applied", "9 no_leader not_applied"]);
    bench.nowMs = 1000;
    bench.forwards.tick();
    t.equal(bench.told.length, 2);
  },
);
