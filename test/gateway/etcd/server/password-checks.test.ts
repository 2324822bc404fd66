import t from "tap";
import { PasswordChecks } from "../../../../src/gateway/etcd/server/password-checks.ts";

function setUp() {
  const world = { nowMs: 0, checked: [] as string[] };
  const checks = new PasswordChecks({ nowMs: () => world.nowMs }, async (password, hash) => {
    world.checked.push(password);
    return password === hash;
  });
  const { signal } = new AbortController();
  const attempt = (password: string, source = "a") =>
    checks.check({ source, name: "ada", password, hash: "right", signal });
  return { world, attempt };
}

t.test("an address gets ten guesses, however many it sends at once, and locks nobody else out", async (t) => {
  const { world, attempt } = setUp();
  const guesses = Array.from({ length: 300 }, (_, index) => attempt(`wrong ${index}`).catch(() => "refused"));
  t.ok(await attempt("right", "b"));
  t.equal((await Promise.all(guesses)).filter((outcome) => outcome === false).length, 10);
  t.equal(world.checked.indexOf("right"), 1, "the other address has waited for one check");
  await t.rejects(attempt("right"), { code: "ResourceExhausted", message: /try again in 6 s/ });
  world.nowMs += 6_000;
  t.ok(await attempt("right"));
});

t.test("many logins with the right password cost one check", async (t) => {
  const { world, attempt } = setUp();
  t.ok((await Promise.all(Array.from({ length: 100 }, () => attempt("right")))).every(Boolean));
  t.equal(await attempt("wrong"), false);
  t.same(world.checked, ["right", "wrong"]);
});

t.test("a client that repeats old passwords does not lock out the right one at its address", async (t) => {
  const { world, attempt } = setUp();
  for (let round = 0; round < 50; round++) t.equal(await attempt(`old ${round % 3}`), false);
  t.ok(await attempt("right"));
  t.equal(world.checked.length, 4);
});
