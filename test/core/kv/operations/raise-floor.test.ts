import t from "tap";
import { operationRefusal } from "../../../../src/core/kv/access/rights.ts";
import { Machine } from "../../../../src/core/kv/machine.ts";
import { Asker } from "../../../framework/fixtures/test-bench.ts";
import { put, testCrypto, text } from "../../../framework/fixtures/test-state.ts";

const raise = (revision: number) => ({ kind: "raise-floor", revision }) as const;

t.test("the floor only rises, never passes the revision, and compacts nothing", async (t) => {
  const asker = new Asker();
  for (const value of ["1", "2", "3"]) asker.ask(put("a", value));
  t.match(asker.ask(raise(2)), { result: { revision: 3, previousFloor: 0, floor: 2 } });
  t.match(asker.ask(raise(1)), { result: { revision: 3, previousFloor: 2, floor: 2 } });
  t.match(asker.ask(raise(4)), { result: { revision: 3, previousFloor: 2, floor: 2 } });
  t.match(asker.ask(raise(3)), { result: { revision: 3, previousFloor: 2, floor: 3 } });
  const { state } = asker.bench;
  t.match(new Machine(state, state.recovered(), testCrypto), { floor: 3, compacted: 0 }, "after a restart");
});

t.test("raising it needs the right to write every key", async (t) => {
  const writer = { id: "ada", role: "read-write", prefix: text("") } as const;
  t.equal(operationRefusal(writer, raise(1)), undefined);
  t.match(operationRefusal({ ...writer, role: "read-only" }, raise(1)), /read-only/);
  t.match(operationRefusal({ ...writer, prefix: text("app/") }, raise(1)), /only keys/);
});
