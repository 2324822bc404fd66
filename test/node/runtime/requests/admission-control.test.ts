import t from "tap";
import { REQUEST_COST } from "../../../../src/core/admission/cost.ts";
import { WINDOW_COST_MIN } from "../../../../src/core/admission/window.ts";
import { slot } from "../../../../src/core/base/ids.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { decodeReply } from "../../../../src/core/wire/client-codec.ts";
import { NO_PAGES } from "../../../../src/core/wire/port-codec.ts";
import type { Reply } from "../../../../src/core/wire/reply-messages.ts";
import { STALE } from "../../../../src/core/wire/request-messages.ts";
import { Alarms } from "../../../../src/node/runtime/metrics/alarms.ts";
import { PastReads } from "../../../../src/node/runtime/reads/past-reads.ts";
import { GatewayCall, GatewayPort } from "../../../../src/node/runtime/replies/gateway-port.ts";
import { type Origin, Replies } from "../../../../src/node/runtime/replies/replies.ts";
import { AdmissionControl } from "../../../../src/node/runtime/requests/admission-control.ts";
import { encodedCommand } from "../../../../src/node/runtime/writes/encoded-command.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { text } from "../../../framework/fixtures/test-state.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

/** A queue whose window takes one put at a time. */
function setUp() {
  const sent: Reply[] = [];
  const started: number[] = [];
  const waits: unknown[] = [];
  const sendMessage = (_link: LinkId, payload: Uint8Array) => sent.push(decodeReply(payload) as Reply) > 0;
  const context = fakeContext({
    name: "n1",
    transport: { sendMessage },
    alarms: new Alarms("n1", () => undefined),
  });
  const replies = new Replies(context, { applied: slot(1), revision: 1, leader: undefined });
  const admission = new AdmissionControl(
    context,
    { replies, refuse: (origin, _request, reason) => replies.refuse(origin, reason) },
    { start: ({ origin }) => started.push(origin.id), onWait: (...wait) => waits.push(wait) },
  );
  const put = (id: number, { link = 1, sequence = id, author = "web", value = "v" } = {}): Origin => {
    const identity = { client: new Uint8Array(16), sequence, acknowledged: 0, deadlineMs: 9 };
    const { bytes, command } = encodedCommand(identity, {
      kind: "put",
      key: text("k"),
      value: text(value),
      previous: false,
    });
    const origin = { link: link as LinkId, id };
    const request = { kind: "mutate", id, timeoutMs: 9000, command: bytes, forwarded: false } as const;
    const job = {
      sender: author,
      connection: link,
      isUrgent: false,
      cost: 4 * WINDOW_COST_MIN,
      bytes: 0,
      deadlineMs: 9000,
    };
    if (admission.enter({ ...job, origin, request, command, author }, 0)) started.push(id);
    return origin;
  };
  const answer = (origin: Origin): void => {
    replies.answer(origin, {
      kind: "result",
      result: { kind: "put", revision: 1, version: 1, createRevision: 1, previous: undefined },
    });
    admission.run();
  };
  return { context, admission, put, answer, sent, started, waits };
}

t.test("a repeat shares the answer of its first attempt, also over a new link", async (t) => {
  const { admission, put, answer, sent, started } = setUp();
  const first = put(1);
  admission.onLinkDown(first.link);
  put(2, { sequence: 1, link: 2 });
  answer(first);
  t.same(started, [1]);
  t.match(sent, [{ id: 1 }, { id: 2, body: { kind: "result", repeated: true } }]);
});

t.test("the same id from another principal, or with other content, is no repeat", async (t) => {
  for (const other of [{ author: "eye" }, { value: "w" }]) {
    const { put, answer, sent, started } = setUp();
    const first = put(1);
    put(2, { sequence: 1, ...other });
    answer(first);
    t.same([started, sent.length], [[1, 2], 1]);
  }
});

t.test("a waiting request never starts after its caller or its link has gone", async (t) => {
  const { admission, put, answer, started } = setUp();
  const first = put(1);
  admission.cancel(put(2));
  admission.onLinkDown(put(3, { link: 2 }).link);
  put(4);
  t.equal(admission.heldFrom(first.link), 1);
  answer(first);
  t.same([started, admission.heldFrom(first.link)], [[1, 4], 4]);
});

t.test("the gateway's limit of requests counts only the gateway's", async (t) => {
  const { context, admission } = setUp();
  const port = new GatewayPort(context, { time: { offeredMs: 0 }, ask: () => undefined });
  const head = {
    timeoutMs: 9000,
    sender: "web",
    connection: 1,
    resultBytesMax: 0,
    forEtcd: false,
    pages: NO_PAGES,
  };
  /** Returns how many of the reads are accepted. */
  const read = (sender: string, count: number): number => {
    const origins = Array.from({ length: count }, (_, id): Origin => {
      const request = { kind: "get", id, timeoutMs: 9000, key: text("k"), consistency: STALE } as const;
      const call = sender === head.sender ? new GatewayCall(port, head, request, 0) : undefined;
      if (call !== undefined) call.answer = () => true;
      const origin = { link: call?.link ?? (1 as LinkId), id, call };
      const job = { sender, connection: 1, isUrgent: false, cost: REQUEST_COST, bytes: 0, deadlineMs: 9000 };
      admission.enter({ ...job, origin, request, command: undefined, author: undefined }, 0);
      return origin;
    });
    return origins.filter(({ onReplied }) => onReplied !== undefined).length;
  };
  t.equal(read("batch", 20_000), 20_000);
  const accepted = read("web", 16_384);
  t.ok(accepted > 8000 && accepted < 16_384, `${accepted} requests of the gateway are accepted`);
});

t.test("the queued requests of a sender take about 48 MiB at most, and leave room for another", async (t) => {
  const { admission } = setUp();
  const accepted = (sender: string, link: number): number =>
    Array.from({ length: 200 }, (_, id) => {
      const request = { kind: "get", id, timeoutMs: 9000, key: text("k"), consistency: STALE } as const;
      const origin: Origin = { link: link as LinkId, id };
      const job = { sender, connection: 1, isUrgent: false, cost: 2 ** 20, bytes: 2 ** 20, deadlineMs: 9000 };
      admission.enter({ ...job, origin, request, command: undefined, author: undefined }, 0);
      return origin;
    }).filter(({ onReplied }) => onReplied !== undefined).length;
  t.equal(accepted("batch", 1), 50, "one has started, and the last one reaches the limit");
  t.ok(accepted("web", 2) > 10);
});

t.test("the wait of a request is guessed from the last answers and the work ahead of it", async (t) => {
  const { context, put, answer, waits } = setUp();
  const first = put(1);
  context.clock.nowMs = () => 160;
  answer(first);
  for (const link of [2, 3, 4]) put(link, { link });
  t.same(waits, [
    [3, 40],
    [4, 80],
  ]);
});

t.test("an overload raises an alarm while it lasts, and its seconds are counted by sender", async (t) => {
  const { context, admission, put } = setUp();
  const origins = [put(1), put(2)];
  for (const nowMs of [1000, 2000]) admission.tick(nowMs);
  t.same(context.alarms.texts, ["overloaded by web"]);
  for (const origin of origins) admission.cancel(origin);
  admission.tick(5000);
  t.same(context.alarms.texts, []);
  t.equal(context.counters.withDrops(new Map()).get("overloaded_seconds_web"), 2);
});

t.test("a burst outlasts the leader's death, and each write is executed once", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  const { revision } = await ended(client.put("k", "v"));
  const puts = Array.from({ length: 1000 }, () => client.put("k", "v", { timeoutMs: 1500 }));
  await cluster.runFor(1);
  leader().scrap();
  const revisions = (await ended(Promise.all(puts))).map((answer) => answer.revision);
  t.same([new Set(revisions).size, Math.max(...revisions)], [1000, revision + 1000]);
});

t.test("a read is not sent again while its node searches for the answer", async (t) => {
  const { cluster, client, ended } = virtualCluster(3);
  const { revision } = await ended(client.put("k", "v"));
  await ended(client.put("k", "w"));
  const searches = t.capture(PastReads.prototype, "add", PastReads.prototype.add);
  const run = t.capture(PastReads.prototype, "run", () => false);
  const read = client.get("k", { revision, timeoutMs: 20_000 });
  await cluster.runFor(8_000);
  run.restore();
  t.same((await ended(read)).record?.value, text("v"));
  t.equal(searches().length, 1);
});
