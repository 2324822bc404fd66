import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { type Slot, slot } from "../../../../src/core/base/ids.ts";
import type { RequestIdentity } from "../../../../src/core/kv/command.ts";
import { ExactlyOnce } from "../../../../src/core/kv/exactly-once/exactly-once.ts";
import type { ExecutedRecord } from "../../../../src/core/kv/slot-effects.ts";
import { fc } from "../../../framework/fast-check.ts";

/** The exactly-once table of one group, its stored rows, and the requests that it must not execute again. */
class Table {
  readonly #table = new ExactlyOnce([]);
  readonly #stored = new Map<Slot, readonly ExecutedRecord[]>();
  readonly #known = new Set<RequestIdentity>();
  #slot = slot(1);

  execute(identity: RequestIdentity, timeMs = 0): void {
    const verdict = this.#table.examine(identity, () => 0, timeMs);
    if (verdict.kind !== "execute") return;
    const outcome = { kind: "result", result: { kind: "touch", revision: 1, touched: true } } as const;
    this.#table.record(this.#slot, verdict.history, { identity, payloadHash: 0, timeMs, outcome });
    this.#known.add(identity);
    this.#endSlot(timeMs);
  }

  inherit(source: Table, timeMs = 0): void {
    const records = [...source.#table.rowsFrom(0)]
      .flatMap((row) => row.records.flatMap((record) => record ?? []))
      .filter((record) => source.#table.holds(record));
    for (const record of records) this.#table.inherit(this.#slot, record, timeMs);
    for (const identity of source.#known) this.#known.add(identity);
    this.#endSlot(timeMs);
  }

  /** Whether it refuses all that it knows, and is the same after a restart. */
  isSound(timeMs = 0): boolean {
    const restarted = new ExactlyOnce(Array.from(this.#stored, ([at, records]) => ({ slot: at, records })));
    const refuses = (table: ExactlyOnce): boolean =>
      [...this.#known].every((identity) => table.examine(identity, () => 0, timeMs).kind === "answered");
    return refuses(this.#table) && refuses(restarted) && restarted.size === this.#table.size;
  }

  #endSlot(timeMs: number): void {
    const records = this.#table.closeSlot();
    if (records !== undefined) this.#stored.set(this.#slot, records);
    for (const dropped of this.#table.dropRows(timeMs)) this.#stored.delete(dropped);
    this.#slot = slot(this.#slot + 1);
  }
}

function request(sequence: number, acknowledged: number): RequestIdentity {
  return { client: new Uint8Array(16), sequence, acknowledged, deadlineMs: 1000 };
}

t.test("a row stays when its second record replaces its first", async (t) => {
  const [source, target] = [new Table(), new Table()];
  source.execute(request(1, 0));
  source.execute(request(2, 0));
  target.execute(request(3, 2));
  target.inherit(source);
  t.ok(target.isSound());
});

t.test("no request is forgotten, however three groups pass their tables around", async () => {
  const event = fc.record({
    group: fc.nat(2),
    source: fc.nat(5),
    client: fc.nat(1),
    unacknowledged: fc.nat(4),
    pauseMs: fc.constantFrom(0, 0, 0, 0, 20_000),
    lastsMs: fc.constantFrom(1000, 50_000),
  });
  await fc.assert(
    fc.property(fc.array(event, { minLength: 10, maxLength: 40 }), (events) => {
      const tables = [new Table(), new Table(), new Table()];
      let timeMs = 0;
      return events.every(({ group, source, client, unacknowledged, pauseMs, lastsMs }, index) => {
        const [table, other] = [present(tables[group], "there are three groups"), tables[source]];
        timeMs += pauseMs;
        const identity = {
          ...request(index + 1, Math.max(0, index - unacknowledged)),
          client: new Uint8Array(16).fill(client),
          deadlineMs: timeMs + lastsMs,
        };
        if (other === undefined || other === table) table.execute(identity, timeMs);
        else table.inherit(other, timeMs);
        return table.isSound(timeMs);
      });
    }),
    { numRuns: 200 },
  );
});
