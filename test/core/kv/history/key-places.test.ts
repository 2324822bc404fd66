import t from "tap";
import { KeyPlaces } from "../../../../src/core/kv/history/key-places.ts";
import { keyHash } from "../../../../src/core/kv/key-text.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

const row = (revision: number) => ({ revision, part: revision % 7 });

t.test("every key is found, in memory that does not depend on its length", async (t) => {
  const bytesFor = (length: number): number => {
    const keys = Array.from({ length: 5000 }, (_, index) => text(`${index}`.padStart(length)));
    const places = new KeyPlaces();
    for (const [index, key] of keys.entries()) places.add(key, row(index >> 3));
    t.ok(keys.every((key, index) => places.candidates(key).at(-1)?.revision === index >> 3));
    t.same(places.candidates(text("absent")), []);
    return places.bytes;
  };
  t.equal(bytesFor(1500), bytesFor(8));
  t.ok(bytesFor(8) < 20 * 5000);
});

t.test("keys with the same hash are both found", async (t) => {
  const [one, other] = [text("costarring"), text("liquid")];
  t.equal(keyHash(one), keyHash(other));
  const places = new KeyPlaces();
  places.add(one, row(1));
  places.add(other, row(2));
  t.same(places.candidates(one), [row(1)]);
  t.same(places.candidates(other), [row(1), row(2)]);
});
