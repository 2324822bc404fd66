import t from "tap";
import { Ledger } from "./ledger.ts";

t.test("exactly the acknowledged changes are expected", async (t) => {
  const ledger = new Ledger();
  t.equal(ledger.contradiction("a", undefined), undefined);
  ledger.put("a", "1");
  ledger.put("a", "2");
  t.equal(ledger.contradiction("a", { tag: "2", version: 2 }), undefined);
  t.equal(ledger.present, 1);
  ledger.delete("a");
  t.equal(ledger.contradiction("a", undefined), undefined);
  t.equal(ledger.changes, 3);
});

t.test("a lost put, a put executed twice, and a revived key are reported", async (t) => {
  const ledger = new Ledger();
  ledger.put("a", "1");
  ledger.put("a", "2");
  t.match(ledger.contradiction("a", { tag: "1", version: 1 }), /must hold '2'/);
  t.match(ledger.contradiction("a", { tag: "2", version: 3 }), /at version 3/);
  t.match(ledger.contradiction("a", undefined), /holds nothing/);
  ledger.delete("a");
  t.match(ledger.contradiction("a", { tag: "2", version: 2 }), /was deleted/);
});

t.test("a key is not checked if its last change has an unknown outcome", async (t) => {
  const ledger = new Ledger();
  ledger.put("a", "1");
  ledger.doubt("a");
  ledger.put("a", "2");
  ledger.delete("a");
  t.equal(ledger.contradiction("a", { tag: "7", version: 9 }), undefined);
  t.equal(ledger.doubtful, 1);
  t.equal(ledger.changes, 1, "what follows does not count either");
});

t.test("deleting an absent key changes nothing", async (t) => {
  const ledger = new Ledger();
  ledger.delete("a");
  t.equal(ledger.changes, 0);
});

t.test("a key may hold what was acknowledged last, or what was tried after that", async (t) => {
  const ledger = new Ledger();
  const lost = (tag: string) =>
    t.rejects(ledger.change("k", tag, () => Promise.reject(new Error("no answer"))));
  await lost("1");
  await ledger.change("k", "2", async () => {});
  await lost("3");
  t.same(
    ["1", "2", "3", "4"].map((tag) => ledger.faultsIn(new Map([["k", tag]])).length),
    [1, 0, 0, 1],
  );
  t.same(ledger.faultsIn(new Map()), ["k must hold 2, and holds nothing"]);
});
