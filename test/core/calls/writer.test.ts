import t from "tap";
import { failure } from "../../../src/core/base/errors.ts";
import { ClusterTime } from "../../../src/core/calls/cluster-time.ts";
import { DEADLINE_RESETS_MAX, Writer } from "../../../src/core/calls/writer.ts";
import { decodeCommand } from "../../../src/core/wire/commands/command-codec.ts";

const KEY = new Uint8Array([1]);
const CLIENT = new Uint8Array(16).fill(5);
const PUT = { kind: "put", key: KEY, value: KEY, previous: false } as const;

function writerAt(clusterMs: number) {
  const clock = { now: 0, nowMs: () => clock.now, wallMs: () => 0 };
  const time = new ClusterTime();
  time.learn(clusterMs, 0, true);
  return { clock, writer: new Writer(CLIENT, time, clock) };
}

t.test("every attempt of a change carries the same bytes, however late it is", async (t) => {
  const { clock, writer } = writerAt(1_000);
  const earlier = writer.begin(PUT, 500, {});
  const mutation = writer.begin(PUT, 500, {});
  const first = writer.request(mutation, 1, 100);
  clock.now = 400;
  writer.request(earlier, 2, 100);
  writer.finish(earlier, "answered");
  const second = writer.request(mutation, 3, 100);
  if (first.kind !== "mutate" || second.kind !== "mutate") throw new Error("not a change");
  t.same(second.command, first.command);
  t.match(decodeCommand(first.command), { identity: { sequence: 2, deadlineMs: 1_500, acknowledged: 0 } });
});

t.test("a write has a request id only once it has been sent", async (t) => {
  const { writer } = writerAt(1_000);
  const mutation = writer.begin(PUT, 500, {});
  t.equal(writer.requestIdText(mutation), undefined);
  writer.request(mutation, 1, 100);
  t.equal(writer.requestIdText(mutation), `${"05".repeat(16)}:1:1500`);
});

// In a new cluster, a client that first met a node with a wrong clock had all its changes refused.
t.test("a deadline based on a wrong cluster time is recomputed, a limited number of times", async (t) => {
  const { writer } = writerAt(1_000);
  const tooFar = failure("deadline_too_far", "not_applied", "");
  const mutation = writer.begin(PUT, 500, {});
  writer.request(mutation, 1, 100);
  t.notOk(
    writer.resetDeadline(mutation, { ...tooFar, outcome: "unknown" }),
    "an earlier attempt may be executed",
  );
  for (let wrongNodes = 0; wrongNodes < DEADLINE_RESETS_MAX; wrongNodes++) {
    writer.request(mutation, 1, 100);
    t.ok(writer.resetDeadline(mutation, tooFar));
    t.equal(mutation.command, undefined);
  }
  t.notOk(writer.resetDeadline(mutation, tooFar));
  const given = { client: CLIENT, sequence: 9, deadlineMs: 7 };
  t.notOk(
    writer.resetDeadline(writer.begin(PUT, 500, { requestId: given }), tooFar),
    "a given id keeps its deadline",
  );
});

t.test(
  "a caller-supplied identity is sent with its own deadline, and uses no sequence of the client",
  async (t) => {
    const { writer } = writerAt(1_000);
    const client = new Uint8Array(16).fill(9);
    const mutation = writer.begin(PUT, 500, { identity: { client, sequence: 4, repeatableMs: 600_000 } });
    const request = writer.request(mutation, 1, 100);
    if (request.kind !== "mutate") throw new Error("not a change");
    t.match(decodeCommand(request.command), {
      identity: { client, sequence: 4, acknowledged: 0, deadlineMs: 601_000 },
    });
    const tooFar = failure("deadline_too_far", "not_applied", "");
    t.ok(writer.resetDeadline(mutation, tooFar), "its deadline was made here");
    writer.finish(mutation, "unknown");
    t.equal(writer.begin(PUT, 500, {}).sequence, 1, "no sequence of the client's own was taken");
  },
);

// Nodes refuse a deadline with a fraction as malformed.
t.test("a deadline is an integer, whatever remains of the timeout", async (t) => {
  const { writer } = writerAt(1_000);
  const request = writer.request(writer.begin(PUT, 499.25, {}), 1, 100);
  if (request.kind !== "mutate") throw new Error("not a change");
  t.match(decodeCommand(request.command), { identity: { deadlineMs: 1_500 } });
});
