import t from "tap";
import type { NodeId, Slot } from "../../../../src/core/base/ids.ts";
import { TIME_BUCKETS } from "../../../../src/core/base/time-buckets.ts";
import {
  decodeReply,
  decodeRequest,
  encodeReply,
  encodeRequest,
} from "../../../../src/core/wire/client-codec.ts";
import { measuresBody, measuresField } from "../../../../src/core/wire/clients/status-fields.ts";
import type { Reply } from "../../../../src/core/wire/reply-messages.ts";
import { kvd } from "../../../../src/core/wire/schema.generated.js";
import type { NodeMeasures, NodeStatus } from "../../../../src/core/wire/status-messages.ts";

const at = (value: number): Slot => value as Slot;
const STATUS: NodeStatus = {
  id: 1 as NodeId,
  name: "n1",
  endpoint: "127.0.0.1:7400",
  clusterId: new Uint8Array(32),
  role: "leader",
  serving: true,
  ballot: "3.1",
  leader: { name: "n1", host: "127.0.0.1", port: 7400 },
  chosen: at(9),
  applied: at(8),
  stateDurable: at(7),
  firstKept: at(2),
  end: at(10),
  digest: 2 ** 32 - 1,
  stateHash: 2 ** 53 - 1,
  revision: 6,
  keys: 5,
  timeMs: 4,
  leaderLeaseMs: 0,
  leased: false,
  logBytes: 3,
  stateBytes: 2,
  startCount: 1,
  damaged: 0,
  version: "0.1.0",
  alarms: ["the disk is slow"],
  voters: ["n1", "n2"],
  peers: [{ name: "n2", up: true, rttMs: 0.25, loss: 0.01 }],
  counters: new Map([["received", 12]]),
};

function replied(status: NodeStatus): Reply {
  const body = { kind: "status", status } as const;
  return { id: 5, body, applied: at(90), revision: 80, leader: undefined, servedBy: "n3" };
}

t.test("a status describes its own node, not the one that forwarded it", async (t) => {
  t.strictSame(decodeReply(encodeReply(replied(STATUS))), replied(STATUS));
});

t.test("an invalid status is refused with a reason", async (t) => {
  const peer = { name: "n2", up: true, rttMs: 1, loss: 0 };
  const bad: readonly [Partial<NodeStatus>, RegExp][] = [
    [{ id: 0 as NodeId }, /node 0/],
    [{ clusterId: new Uint8Array(3) }, /cluster id of 3/],
    [{ role: "king" as "leader" }, /role 0/],
    [{ startCount: 0 }, /start count 0/],
    [{ applied: at(-1) }, /applied -1/],
    [{ damaged: 0.5 }, /damaged 0.5/],
    [{ timeMs: Number.NaN }, /cluster time NaN/],
    [{ logBytes: -1 }, /log bytes -1/],
    [{ peers: [{ ...peer, rttMs: -1 }] }, /rtt -1/],
    [{ alarms: ["x".repeat(5000)] }, /alarm has 5000/],
    [{ peers: Array.from({ length: 1025 }, () => peer) }, /too many items: 1025/],
    [{ counters: new Map([["received", -1]]) }, /counter -1/],
  ];
  for (const [part, reason] of bad)
    t.match(decodeReply(encodeReply(replied({ ...STATUS, ...part }))), reason);
});

const MEASURES: NodeMeasures = {
  wallMs: 1_700_000_000_000.5,
  figures: new Map([
    ["uptime_ms", 12.5],
    ["temperature", -3],
  ]),
  settings: new Map([["history.age", "1h"]]),
  timings: new Map([["get", [0, 3, 2 ** 40]]]),
};

const through = (measures: NodeMeasures): NodeMeasures =>
  measuresField(kvd.NodeMeasures.decode(kvd.NodeMeasures.encode(measuresBody(measures)).finish()));

t.test("metrics round-trip", async (t) => {
  t.strictSame(through(MEASURES), MEASURES);
  const none = { wallMs: 0, figures: new Map(), settings: new Map(), timings: new Map() };
  t.strictSame(measuresField({}), none);
});

t.test("invalid metrics are refused with a reason", async (t) => {
  const many = new Map(Array.from({ length: 257 }, (_, index) => [`f${index}`, 1]));
  const bad: readonly [Partial<NodeMeasures>, RegExp][] = [
    [{ wallMs: -1 }, /wall clock -1/],
    [{ figures: new Map([["a", Number.NaN]]) }, /figure NaN/],
    [{ figures: many }, /too many items: 257/],
    [{ settings: new Map([["a", "x".repeat(300)]]) }, /setting has 300/],
    [{ timings: new Map([["get", [0.5]]]) }, /count 0.5/],
    [{ timings: new Map([["get", new Array(TIME_BUCKETS + 1).fill(0)]]) }, /90 buckets/],
  ];
  for (const [part, message] of bad) t.throws(() => through({ ...MEASURES, ...part }), { message });
});

t.test("a report of overload can name a user of etcd with a space, but no control character", async (t) => {
  const read = (overloadedBy: string) => decodeRequest(encodeRequest({ kind: "ping", id: 0, overloadedBy }));
  t.same(read("batch jobs"), { kind: "ping", id: 0, overloadedBy: "batch jobs" });
  t.type(read("a\nb"), "string");
});
