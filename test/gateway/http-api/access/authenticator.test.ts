import t from "tap";
import { failure, KvdError } from "../../../../src/core/base/errors.ts";
import { keyTagOf, subjectOf } from "../../../../src/core/kv/access/certified.ts";
import type { Principal } from "../../../../src/core/kv/access/principal.ts";
import type { Credentials } from "../../../../src/gateway/http-api/access/access.ts";
import { Authenticator, tokenOverPlain } from "../../../../src/gateway/http-api/access/authenticator.ts";
import { formatToken, newToken, verifierOf } from "../../../../src/system/io/principal-token.ts";

const NO_PREFIX = new Uint8Array(0);

/** A node's table, and the clock and timers of its process. */
function bench(whileAnswerTravels = async () => {}) {
  const stored = new Map<string, Principal>();
  const world = { timeMs: 1000, ageMs: 0 as number | undefined, confirmed: 0, reachable: true };
  let sweep = (): void => undefined;
  const authenticator = new Authenticator({
    table: () => ({ get: (id) => stored.get(id), timeMs: world.timeMs, ageMs: world.ageMs }),
    confirm: async () => {
      world.confirmed++;
      if (!world.reachable) throw new Error("nobody answers");
      world.ageMs = 0;
      await whileAnswerTravels();
    },
    timers: {
      after: () => ({ cancel: () => undefined }),
      every: (_ms, action) => {
        sweep = action;
        return { cancel: () => undefined };
      },
      soon: (action) => action(),
    },
  });
  const enter = (id: string): string => {
    const token = newToken(id);
    const verifier = verifierOf(token);
    const before = stored.get(id);
    const former = before && { verifier: before.verifier, untilMs: world.timeMs + 500 };
    stored.set(id, { role: "read-write", prefix: NO_PREFIX, verifier, former });
    return formatToken(token);
  };
  const ask = (authorization?: string, encrypted = true) => {
    const headers = authorization === undefined ? {} : { authorization };
    return authenticator.authenticate({ headers, encrypted, remoteAddress: "10.0.0.1" });
  };
  return { stored, world, authenticator, enter, ask, sweep: () => sweep() };
}

t.test("a valid token gets its principal's rights", async (t) => {
  const { enter, ask } = bench();
  const token = enter("ada");
  for (const scheme of ["Bearer", "bearer", "BEARER "])
    t.match(await ask(`${scheme} ${token}`), {
      kind: "accepted",
      principal: { id: "ada", rights: { id: "ada", role: "read-write", prefix: NO_PREFIX } },
    });
});

t.test("without a leader, a known token still opens the status, but no data", async (t) => {
  const { enter, ask, world, authenticator } = bench();
  const token = enter("ada");
  Object.assign(world, { ageMs: undefined, reachable: false });
  const askStatus = (text: string) => {
    const headers = { authorization: `Bearer ${text}` };
    return authenticator.authenticate({ headers, encrypted: true, remoteAddress: "::1", isForStatus: true });
  };
  t.match(await askStatus(token), { kind: "accepted" });
  t.match(await askStatus(formatToken(newToken("ada"))), { kind: "refused", status: 401 });
  await t.rejects(ask(`Bearer ${token}`), /cannot currently verify tokens/);
});

t.test("a missing or invalid token is refused without revealing anything", async (t) => {
  const { enter, ask, stored } = bench();
  const token = enter("ada");
  const [, secret = ""] = token.split(".");
  for (const malformed of [
    "",
    "Basic YTpi",
    "Bearer",
    "Bearer ada",
    `Bearer ${token} x`,
    `Bearer ${token}=`,
    token,
  ])
    t.match(await ask(malformed), { kind: "refused", status: 401, message: /ID\.SECRET/ }, malformed);
  t.match(await ask(), { kind: "refused", status: 401, message: /kvadm key create/ });
  t.match(await ask(`Bearer ${token.slice(0, -5)}`), { status: 401, message: /incomplete/ });
  const wrong = await ask(`Bearer ${formatToken(newToken("ada"))}`);
  const foreign = await ask(`Bearer zoe.${secret}`);
  stored.delete("ada");
  const revoked = await ask(`Bearer ${token}`);
  t.match(wrong, { kind: "refused", status: 401 });
  t.same(foreign, wrong, "an id that there is not");
  t.same(revoked, wrong);
});

t.test("any token over plain HTTP is refused with the reason", async (t) => {
  const { enter, ask } = bench();
  const credentials = (authorization: string, encrypted: boolean): Credentials => ({
    headers: { authorization },
    encrypted,
    remoteAddress: "127.0.0.1",
  });
  const token = `Bearer ${enter("ada")}`;
  t.match(await ask(token, false), { kind: "refused", status: 403, message: /plain HTTP.*rotate/ });
  t.match(tokenOverPlain(credentials(token, false)), { kind: "refused", status: 403 });
  t.equal(tokenOverPlain(credentials(token, true)), undefined);
  t.equal(tokenOverPlain(credentials("Basic YTpi", false)), undefined);
});

t.test("the secret before a rotation is good for the grace, and not a millisecond longer", async (t) => {
  const { enter, ask, world } = bench();
  const [first, second] = [enter("ada"), enter("ada")];
  world.timeMs = 1499;
  for (const token of [first, second]) t.match(await ask(`Bearer ${token}`), { kind: "accepted" });
  world.timeMs = 1500;
  t.match(await ask(`Bearer ${first}`), { status: 401 });
  t.match(await ask(`Bearer ${second}`), { kind: "accepted" });
});

t.test("a table that may be a second old is confirmed first, or the request is refused", async (t) => {
  const { enter, ask, world } = bench();
  const token = `Bearer ${enter("ada")}`;
  await ask(token);
  t.equal(world.confirmed, 0, "a fresh one is taken as it is");
  world.ageMs = 500;
  t.match(await ask(token), { kind: "accepted" });
  t.equal(world.confirmed, 1, "one that grows old is renewed beside the request");
  for (const old of [1001, undefined]) {
    world.ageMs = old;
    t.match(await Promise.all([ask(token), ask(token)]), [{ kind: "accepted" }, { kind: "accepted" }]);
  }
  t.equal(world.confirmed, 3, "one question serves all who wait");
  world.reachable = false;
  for (const old of [1001, undefined]) {
    world.ageMs = old;
    await t.rejects(ask(token), { status: 503, code: "no_leader" });
  }
  world.ageMs = 900;
  t.match(await ask(token), { kind: "accepted" }, "what was confirmed within the second still counts");
});

t.test(
  "a process that reads each confirmation late still accepts callers, but none who was revoked",
  async (t) => {
    const { enter, ask, world, stored } = bench(async () => {
      // Only the second confirmation brings the news.
      if (world.confirmed === 2) stored.delete("zoe");
      world.ageMs = 1500;
    });
    const [ada, zoe] = [`Bearer ${enter("ada")}`, `Bearer ${enter("zoe")}`];
    world.ageMs = 1001;
    const first = ask(ada);
    const later = Promise.all([ask(ada), ask(zoe)]);
    t.match(await first, { kind: "accepted" });
    t.match(
      await later,
      [{ kind: "accepted" }, { status: 401 }],
      "these arrived 1.5 s after the first confirmation",
    );
    t.equal(world.confirmed, 2);
  },
);

t.test("a confirmation that fails does not refuse the requests that arrived meanwhile", async (t) => {
  const { enter, ask, world } = bench();
  const token = `Bearer ${enter("ada")}`;
  Object.assign(world, { ageMs: 1001, reachable: false });
  const first = t.rejects(ask(token), { code: "no_leader" });
  world.reachable = true;
  t.match(await ask(token), { kind: "accepted" });
  await first;
});

t.test("revoking or rotating a principal ends only its own requests", async (t) => {
  const { enter, ask, sweep, stored, world } = bench();
  const ended: string[] = [];
  const gone = new AbortController();
  const watch = async (token: string, name: string, until = new AbortController().signal) => {
    const verdict = await ask(`Bearer ${token}`);
    if (verdict.kind === "accepted") verdict.principal.whenRevoked(() => ended.push(name), until);
  };
  const old = enter("ada");
  await watch(old, "ada, old secret");
  await watch(enter("ada"), "ada");
  await watch(enter("zoe"), "zoe");
  await watch(enter("bob"), "bob, gone", gone.signal);
  gone.abort();
  sweep();
  t.same(ended, []);
  world.timeMs += 500;
  sweep();
  t.same(ended, ["ada, old secret"]);
  stored.delete("ada");
  stored.delete("bob");
  sweep();
  sweep();
  t.same(ended, ["ada, old secret", "ada"], "each once; who is gone is left alone");
});

t.test(
  "an open stream asks nothing of the leader, because the node reports each change of the table",
  async (t) => {
    const { enter, ask, sweep, world } = bench();
    const verdict = await ask(`Bearer ${enter("ada")}`);
    t.equal(verdict.kind, "accepted");
    world.ageMs = 700;
    if (verdict.kind === "accepted")
      verdict.principal.whenRevoked(() => undefined, new AbortController().signal);
    sweep();
    t.equal(world.confirmed, 0);
  },
);

t.test(
  "a client certificate ends with the key that it names; a foreign one with its principal",
  async (t) => {
    const { enter, stored, world, authenticator } = bench();
    const kindFor = async (subject: Credentials["subject"]) =>
      (await authenticator.authenticate({ headers: {}, encrypted: true, remoteAddress: "10.0.0.1", subject }))
        .kind;
    enter("ada");
    const issued = subjectOf("ada", keyTagOf(stored.get("ada")?.verifier ?? NO_PREFIX));
    const kinds = () => Promise.all([issued, { CN: "ada", OU: "sales" }].map(kindFor));
    t.same(await kinds(), ["accepted", "accepted"]);
    for (const subject of ["CERT_HAS_EXPIRED", {}, { CN: "zoe" }, { CN: ["ada", "zoe"] }])
      t.equal(await kindFor(subject), "refused");
    enter("ada");
    t.same(await kinds(), ["accepted", "accepted"], "during the grace of a rotation");
    world.timeMs += 500;
    t.same(await kinds(), ["refused", "accepted"], "after it");
    stored.delete("ada");
    t.same(await kinds(), ["refused", "refused"], "revoked");
    enter("ada");
    t.same(await kinds(), ["refused", "accepted"], "a new principal with the same id");
  },
);

t.test("a node that is behind gives that reason, and does not blame the leader", async (t) => {
  const { enter, ask, world } = bench(async () => {
    world.ageMs = undefined;
    throw new KvdError(failure("behind", "not_applied", "the disk is full"));
  });
  world.ageMs = undefined;
  await t.rejects(ask(`Bearer ${enter("ada")}`), {
    status: 503,
    code: "behind",
    message: /the disk is full/,
  });
});

t.test("a request ends at once if its principal was revoked before it began to listen", async (t) => {
  const { enter, ask, stored, authenticator } = bench();
  const verdict = await ask(`Bearer ${enter("ada")}`);
  stored.delete("ada");
  authenticator.sweep();
  const ends: string[] = [];
  if (verdict.kind === "accepted")
    verdict.principal.whenRevoked((why) => ends.push(why), new AbortController().signal);
  t.same(ends, ["revoked"]);
});
