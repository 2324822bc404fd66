import t from "tap";
import { FieldReader, LayoutError } from "../../../../src/core/base/layout.ts";
import {
  decodeEvents,
  encodeEvents,
  eventsFollowing,
  placedEvents,
  readEventRecord,
} from "../../../../src/core/kv/history/event-layout.ts";
import { decodeCount } from "../../../../src/core/kv/row-bodies.ts";

const EVENTS = [
  {
    key: Uint8Array.of(1),
    revision: 2 ** 40,
    record: {
      value: Uint8Array.of(7, 8),
      createRevision: 5,
      modRevision: 2 ** 40,
      version: 3,
      leaseId: 2 ** 50,
    },
    previousRevision: 2 ** 39,
  },
  { key: Uint8Array.of(0xff, 0), revision: 2 ** 40 + 1, record: undefined, previousRevision: 0 },
];

t.test("changes round-trip", async (t) => {
  const row = encodeEvents(EVENTS);
  t.same(row.subarray(0, 9), new Uint8Array(9));
  const body = row.subarray(9);
  t.same(decodeEvents(body), EVENTS);
  t.same([...body.subarray(0, 8)], [0, 0, 0, EVENTS.length, 0, 0, 0, 1], "changes and deletes are counted");
});

t.test("the time and the author of a change take 6 bytes each", async (t) => {
  const plain = encodeEvents(EVENTS);
  // The row's head, and the flags, key and two revisions of the first change.
  const [flagsAt, fieldsAt] = [17, 17 + 1 + 5 + 16];
  const most = 2 ** 48 - 1;
  for (const [flags, bytes, optional] of [
    [3, 6, { wallMs: most }],
    [5, 6, { author: most }],
    [7, 12, { wallMs: most, author: most }],
  ] as const) {
    const events = EVENTS.map((event, index) => (index === 0 ? { ...event, ...optional } : event));
    const fields = new Uint8Array(bytes).fill(255);
    const row = Uint8Array.of(...plain.subarray(0, fieldsAt), ...fields, ...plain.subarray(fieldsAt));
    row[flagsAt] = flags;
    t.same(encodeEvents(events), row);
    t.same(decodeEvents(row.subarray(9)), events);
    t.same(eventsFollowing(row.subarray(9), 2 ** 39), [events[0]]);
    t.same(eventsFollowing(row.subarray(9), 2 ** 39 - 1), []);
    const records = placedEvents(row.subarray(9)).map(([at]) =>
      readEventRecord(new FieldReader(row).seek(at)),
    );
    t.same(records, [EVENTS[0]?.record, undefined]);
    t.equal(placedEvents(row.subarray(9))[1]?.[0], fieldsAt + bytes + 30);
  }
});

t.test(
  "a late removal has the bytes of a change with a time to live, which earlier releases can read",
  async (t) => {
    const removal = {
      key: Uint8Array.of(1),
      revision: 2 ** 50,
      record: undefined,
      previousRevision: 3,
      wallMs: 5,
    };
    const late = { ...removal, effectiveRevision: 2 ** 50 - 7 };
    t.same(encodeEvents([late]), encodeEvents([{ ...removal, timeLeftMs: 7 }]));
    t.strictSame(decodeEvents(encodeEvents([late]).subarray(9)), [late]);
    const [afterSkip] = decodeEvents(encodeEvents([{ ...removal, effectiveRevision: 4 }]).subarray(9));
    t.equal(afterSkip?.effectiveRevision, 2 ** 50 - (2 ** 48 - 1));
  },
);

t.test("a truncated or overlong body is refused", async (t) => {
  const body = encodeEvents(EVENTS).subarray(9);
  for (let length = 0; length < body.length; length++)
    t.throws(() => decodeEvents(body.subarray(0, length)), LayoutError);
  t.throws(() => decodeEvents(Uint8Array.of(...body, 0)), LayoutError);
  t.throws(() => decodeCount(new Uint8Array(7)), LayoutError);
});
