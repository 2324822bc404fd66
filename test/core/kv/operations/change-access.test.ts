import t from "tap";
import { PRINCIPALS_MAX } from "../../../../src/core/base/limits.ts";
import { KEYLESS_VERIFIER } from "../../../../src/core/base/verifier.ts";
import type { AccessChange } from "../../../../src/core/kv/access/access-change.ts";
import { prefixGrant } from "../../../../src/core/kv/access/grants.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import { decodePrincipal, encodePrincipal } from "../../../../src/core/kv/row-bodies.ts";
import { Asker, code } from "../../../framework/fixtures/test-bench.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

/** ada has the role app, which may write below `app/`. */
function setUp({ isUpgraded = false } = {}) {
  const asker = new Asker();
  const { bench } = asker;
  const ask = (operation: Operation) =>
    code(isUpgraded ? asker.askUpgraded(operation) : asker.ask(operation));
  const change = (change: AccessChange) => ask({ kind: "change-access", change });
  const grant = (prefix: string) =>
    change({ kind: "add-grant", name: "app", grant: prefixGrant("write", text(prefix)) });
  const secrets = { verifier: KEYLESS_VERIFIER, passwordHash: `$2a$10$${"x".repeat(53)}` };
  change({ kind: "add-principal", id: "ada", role: "none", prefix: text(""), grants: [], ...secrets });
  change({ kind: "add-role", name: "app" });
  change({ kind: "give-role", id: "ada", name: "app" });
  grant("app/");
  return { principals: bench.machine.principals, ask, change, grant };
}

t.test("a user may use a lease without an owner while it may write all of its keys", async (t) => {
  const { ask, grant } = setUp();
  const put = {
    kind: "put",
    value: text(""),
    previous: false,
    lifetime: { kind: "lease", leaseId: 7 },
  } as const;
  ask({ kind: "lease-grant", leaseId: 7, ttlMs: 10_000 });
  t.equal(ask({ ...put, key: text("app/1"), owner: "ada" }), "result");
  ask({ ...put, key: text("other") });
  t.equal(ask({ ...put, key: text("app/2"), owner: "ada" }), "forbidden not_applied");
  t.equal(ask({ kind: "lease-revoke", leaseId: 7, owner: "ada" }), "forbidden not_applied");
  t.equal(ask({ kind: "lease-keep-alive", leaseId: 7, owner: "ada" }), "result");
  grant("o");
  t.equal(ask({ kind: "lease-revoke", leaseId: 7, owner: "ada" }), "result");
});

t.test(
  "from 0.5.0 on, a user may use exactly the leases whose keys it may write, however many",
  async (t) => {
    const { ask, grant } = setUp({ isUpgraded: true });
    const put = (leaseId: number, key: string) =>
      ask({
        kind: "put",
        key: text(key),
        value: text(""),
        previous: false,
        lifetime: { kind: "lease", leaseId },
      });
    const renew = (leaseId: number) => ask({ kind: "lease-keep-alive", leaseId, owner: "ada" });
    ask({ kind: "lease-grant", leaseId: 7, ttlMs: 10_000 });
    ask({ kind: "lease-grant", leaseId: 8, ttlMs: 10_000, owner: "ada" });
    for (let index = 0; index <= 1_000; index++) put(7, `app/${index}`);
    t.same([7, 8].map(renew), ["result", "result"]);
    for (const leaseId of [7, 8]) {
      const lifetime = { kind: "lease", leaseId } as const;
      const otherwise = [
        { kind: "put", key: text("app/x"), value: text(""), previous: false, lifetime },
      ] as const;
      const mayPut = () => ask({ kind: "txn", compares: [], steps: [], otherwise, owner: "ada" });
      t.equal(mayPut(), "result");
      put(leaseId, `other/${leaseId}`);
      t.equal(mayPut(), "forbidden not_applied", "although the put would not run");
      t.equal(renew(leaseId), "forbidden not_applied");
      t.equal(ask({ kind: "lease-revoke", leaseId, owner: "ada" }), "forbidden not_applied");
    }
    grant("other/");
    t.same([7, 8].map(renew), ["result", "result"]);
  },
);

t.test("from 0.5.0 on, the changes of users and roles are counted as etcd counts them", async (t) => {
  t.equal(setUp().principals.revision, 1);
  const { principals, change, ask } = setUp({ isUpgraded: true });
  t.equal(principals.revision, 5);
  change({ kind: "give-role", id: "ada", name: "app" });
  change({ kind: "add-role", name: "app" });
  change({ kind: "set-auth", isEnabled: true });
  t.equal(principals.revision, 5);
  change({ kind: "set-auth", isEnabled: false });
  ask({ kind: "principal-revoke", id: "ada" });
  t.same([principals.revision, principals.used], [7, 1]);
  t.equal(
    principals.meta.principalCount,
    principals.rows().length,
    "a snapshot is checked against this count",
  );
});

t.test("a role is stored like a principal, but nobody can treat it as one", async (t) => {
  const { principals, ask, change } = setUp();
  t.same(
    principals.rows().map(({ id }) => id),
    ["#role app", "ada"],
  );
  for (const { principal } of principals.rows())
    t.same(decodePrincipal(encodePrincipal(principal)), principal);
  t.equal(principals.resolved("#role app"), undefined);
  t.equal(change({ kind: "give-role", id: "#role app", name: "root" }), "principal_not_found not_applied");
  t.equal(ask({ kind: "principal-revoke", id: "#role app" }), "bad_request not_applied");
});

t.test("grants are limited, and can be removed at the limit", async (t) => {
  const { grant, change } = setUp();
  const outcomes = Array.from({ length: 300 }, (_, index) => grant(`${index}`.padStart(1000)));
  t.same([outcomes[250], outcomes[299]], ["result", "bad_request not_applied"]);
  t.equal(change({ kind: "delete-role", name: "app" }), "result");
});

t.test("principals and roles share one limit, and a removal makes room", async (t) => {
  const { change } = setUp();
  const add = (at: number) => change({ kind: "add-role", name: `r${at}` });
  t.same(new Set(Array.from({ length: PRINCIPALS_MAX - 2 }, (_, at) => add(at))), new Set(["result"]));
  t.equal(add(PRINCIPALS_MAX), "bad_request not_applied");
  change({ kind: "delete-role", name: "r0" });
  t.equal(add(PRINCIPALS_MAX), "result");
});
