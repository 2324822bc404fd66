import t from "tap";
import { AUTHORS_MAX, PRINCIPALS_MAX } from "../../../../src/core/base/limits.ts";
import { ANONYMOUS, type Author, Authors, EXPIRY, LEASE } from "../../../../src/core/kv/history/authors.ts";

const principal = (id: string): Author => ({ kind: "principal", id });

t.test("every author is found by its number, also after a restart", async (t) => {
  const authors = new Authors();
  const all = [ANONYMOUS, EXPIRY, LEASE, principal("ada"), principal("expiry")];
  t.same(
    all.slice(0, 3).map((one) => authors.numberOf(one)),
    [0, 1, 2],
    "these numbers are stored",
  );
  t.equal(authors.encoded, undefined);
  const numbers = all.map((one) => authors.numberOf(one));
  const restarted = new Authors(authors.encoded);
  t.same(
    numbers.map((number) => restarted.named(number)),
    all,
  );
  t.same(
    all.map((one) => restarted.numberOf(one)),
    numbers,
  );
  t.equal(restarted.encoded, authors.encoded, "known authors do not change the table");
});

t.test("the table is bounded, keeps the names of recent changes, and never shows a wrong one", async (t) => {
  const authors = new Authors();
  const made: (readonly [number, Author])[] = [];
  for (let index = 0; index < 2 * AUTHORS_MAX; index++)
    for (const one of [principal("steady"), principal(`job-${index}`)])
      made.push([authors.numberOf(one), one]);
  const restarted = new Authors(authors.encoded);
  const found = made.map(([number]) => restarted.named(number));
  t.ok(
    made.every(
      ([, one], index) => found[index] === undefined || JSON.stringify(found[index]) === JSON.stringify(one),
    ),
  );
  t.equal(found.slice(-2 * (AUTHORS_MAX / 2 - 2)).indexOf(undefined), -1);
  t.equal(new Set(made.filter((_, index) => found[index]).map(([number]) => number)).size, AUTHORS_MAX);
  t.equal(restarted.numberOf(principal("next")), authors.numberOf(principal("next")));
  t.ok(AUTHORS_MAX / 2 > PRINCIPALS_MAX);
});
