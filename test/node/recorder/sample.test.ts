import t from "tap";
import { encodeCommand } from "../../../src/core/wire/commands/command-codec.ts";
import type { Request } from "../../../src/core/wire/request-messages.ts";
import { Sample } from "../../../src/node/recorder/sample.ts";

const keyOf = (number: number) => Buffer.from(`${number}`.padStart(number % 200, "k"));

function get(id: number): Request {
  return { kind: "get", id, timeoutMs: 1, key: keyOf(id), consistency: { level: "linearizable" } };
}

function put(id: number): Request {
  const identity = { client: new Uint8Array(16), sequence: 2, acknowledged: id % 2, deadlineMs: 1 };
  const command = encodeCommand(identity, {
    kind: "put",
    key: keyOf(id),
    value: keyOf(id + 1),
    previous: false,
  });
  return { kind: "mutate", id, timeoutMs: 1, command, forwarded: false };
}

/** The ids that are taken in the first and in the second period of a load. */
function taken(count: number, make: (id: number) => Request): readonly number[][] {
  const sample = new Sample();
  const requests = Array.from({ length: count }, (_, id) => make(id));
  return [0, 1000].map((nowMs) => {
    sample.tick(nowMs);
    return requests.filter((request) => sample.takes(request)).map(({ id }) => id);
  });
}

t.test("a light load is recorded whole", async (t) => {
  t.equal(taken(100, put)[1]!.length, 100);
});

t.test("under load the sample is bounded, and has the same keys for reads and writes", async (t) => {
  const [sudden, steady] = taken(5000, put);
  t.equal(sudden!.length, 200);
  t.ok(steady!.length > 50 && steady!.length < 150, `${steady!.length}`);
  t.strictSame(taken(5000, get)[1], steady);
});

t.test("a load on one key shows, whatever its rank", async (t) => {
  t.equal(taken(5000, () => get(1))[1]!.length, 16);
});
