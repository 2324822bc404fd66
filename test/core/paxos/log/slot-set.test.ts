import t from "tap";
import { lowestOf, SlotSet } from "../../../../src/core/paxos/log/slot-set.ts";
import { SeededRandom, s } from "../../../framework/fixtures/paxos.ts";

t.test("it has the same slots as a plain set, after any changes", async (t) => {
  const random = new SeededRandom(1);
  const [set, plain] = [new SlotSet(), new Set<number>()];
  const differences: number[] = [];
  for (let step = 0; step < 3000; step++) {
    const [at, count, choice] = [s(random.below(60)), random.below(6), random.below(20)];
    if (choice < 6) {
      set.add(at, at + count);
      for (let slot: number = at; slot < at + count; slot++) plain.add(slot);
    } else if (choice < 19) {
      set.delete(at);
      plain.delete(at);
    } else {
      set.deleteBelow(at);
      for (const slot of plain) if (slot < at) plain.delete(slot);
    }
    const slots = [...plain].sort((left, right) => left - right);
    const probe = s(random.below(70));
    const found = [[...new SlotSet(set)], set.length, set.has(probe), set.firstFrom(probe), lowestOf(set, 3)];
    const wanted = [
      slots,
      plain.size,
      plain.has(probe),
      slots.find((one) => one >= probe),
      slots.slice(0, 3),
    ];
    if (JSON.stringify(found) !== JSON.stringify(wanted)) differences.push(step);
  }
  t.same(differences, []);
});
