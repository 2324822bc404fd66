import t from "tap";
import type { ChangeRecord, EventReader } from "../../../../src/core/kv/history/change-record.ts";
import { QueueIndex } from "../../../../src/core/kv/history/queue-index.ts";
import { isInInterval, type KeyRecord } from "../../../../src/core/kv/key-record.ts";
import { keyText, textBytes } from "../../../../src/core/kv/key-text.ts";
import { queueKeys } from "../../../../src/core/kv/lock-key.ts";
import { fc } from "../../../framework/fast-check.ts";

/** A store that counts the keys and changes that are read from it. */
function storeOf() {
  const records = new Map<string, KeyRecord>();
  const changes: ChangeRecord[] = [];
  const store = { reads: 0, compacted: 0, records };
  const write = (text: string, leaseId: number | undefined): void => {
    const revision = changes.length + 1;
    const createRevision = records.get(text)?.createRevision ?? revision;
    if (leaseId === undefined) records.delete(text);
    else
      records.set(text, {
        value: new Uint8Array(),
        createRevision,
        modRevision: revision,
        version: 1,
        leaseId,
      });
    changes.push({ key: textBytes(text), revision, record: records.get(text), previousRevision: 0 });
  };
  function* counted<Item>(items: readonly Item[]) {
    for (const item of items) {
      store.reads++;
      yield item;
    }
  }
  const source = () => ({
    state: {
      range: (start: Uint8Array, end: Uint8Array | undefined) =>
        counted(
          [...records]
            .sort()
            .map(([text, record]) => [textBytes(text), record] as const)
            .filter(([key]) => isInInterval(key, { start, end })),
        ),
    },
    events: {
      revision: changes.length,
      compacted: store.compacted,
      events: (from: number) => counted(changes.slice(from - 1)),
    } as unknown as EventReader,
  });
  const index = new QueueIndex();
  const around = (token: number, isEtcd = false) =>
    index.around(queueKeys(textBytes("job"), isEtcd), token, source())?.map(keyText);
  return { store, write, around, changes };
}

t.test(
  "the index names the holder, the predecessor and the contender, whatever happened since its last use",
  async (t) => {
    const step = fc.record({
      key: fc.constantFrom("job/1", "job/2", "job/3", "job/4", "job/5", "job/a/1", "other/1"),
      act: fc.constantFrom("join", "join", "leave", "overwrite", "compact", "ask", "ask"),
      token: fc.nat(40),
      isEtcd: fc.boolean(),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: "max" }), (steps) => {
        const { store, write, around, changes } = storeOf();
        return steps.every(({ key, act, token, isEtcd }) => {
          if (act === "compact") store.compacted = changes.length;
          else if (act !== "ask")
            write(key, { join: Number(key.at(-1)), leave: undefined, overwrite: 0 }[act]);
          if (act !== "ask") return true;
          const queue = [...store.records]
            .filter(([text, { leaseId }]) => (isEtcd ? text.startsWith("job/") : text === `job/${leaseId}`))
            .sort(([, left], [, right]) => left.createRevision - right.createRevision);
          const older = queue.filter(([, record]) => record.createRevision < token);
          const right = new Set(
            [queue[0], older.at(-1), queue[older.length]].flatMap((one) => one?.[0] ?? []),
          );
          return `${around(token, isEtcd)}` === `${[...right].sort()}`;
        });
      }),
    );
    t.pass();
  },
);

t.test("a join or a handover reads one change, however long the queue is", async (t) => {
  const { store, write, around } = storeOf();
  for (let lease = 1; lease <= 1000; lease++) write(`job/${lease.toString(16)}`, lease);
  around(0);
  store.reads = 0;
  write("job/fff", 0xfff);
  t.same(around(1001), ["job/1", "job/3e8", "job/fff"]);
  write("job/1", undefined);
  t.same(around(2), ["job/2"]);
  t.equal(store.reads, 2);
});

t.test("a range with more keys than a page is not indexed", async (t) => {
  const { write, around } = storeOf();
  for (let at = 0; at <= 10_000; at++) write(`job/data/${at}`, 0);
  t.equal(around(0), undefined);
});
