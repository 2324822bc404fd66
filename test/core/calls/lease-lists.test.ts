import t from "tap";
import { allLeases, withAllKeys } from "../../../src/core/calls/lease-lists.ts";
import { keyText, textBytes } from "../../../src/core/kv/key-text.ts";

const leaseOf = (id: number) => ({ id, ttlMs: 1, timeLeftMs: 1, keyCount: 0, keys: [] });

/** Lists two leases in a reply. Each request sees the next of the states, and all later ones the last. */
function listed(...states: number[][]) {
  return allLeases(async (from) => {
    const ids = (states.length > 1 ? states.shift()! : states[0]!).filter((id) => id >= from);
    return { leases: ids.slice(0, 2).map(leaseOf), more: ids.length > 2 };
  }).then((leases) => leases.map(({ id }) => id));
}

t.test("a list of leases in several replies is one state, or fails", async (t) => {
  t.same(await listed([1, 2], [3]), [1, 2], "one reply is enough");
  t.same(await listed([1, 2, 3], [2, 3, 4]), [2, 3, 4]);
  await t.rejects(
    listed(...Array.from({ length: 20 }, (_, at) => [at, at + 1, at + 2, at + 3])),
    /changed each time/,
  );
});

t.test("the keys of a lease in several replies are one state", async (t) => {
  const states = [
    ["a", "b", "c"],
    ["b", "c", "z"],
  ];
  const lease = await withAllKeys(async (after) => {
    const keys = states.length > 1 ? states.shift()! : states[0]!;
    const rest = keys.filter((key) => !after || key > keyText(after));
    return { ...leaseOf(1), keyCount: keys.length, keys: rest.slice(0, 2).map(textBytes) };
  });
  t.same(lease?.keys.map(keyText), ["b", "c", "z"]);
});
