import t from "tap";
import { KEYLESS_VERIFIER } from "../../../src/base/verifier.ts";
import type { AccessChange } from "../../../src/kv/access/access-change.ts";
import { prefixGrant } from "../../../src/kv/access/grants.ts";
import type { Operation } from "../../../src/kv/command.ts";
import { decodePrincipal, encodePrincipal } from "../../../src/kv/row-bodies.ts";
import { Bench, code } from "../test-bench.ts";
import { command, text } from "../test-state.ts";

/** ada has the role app, which may write below `app/`. */
function setUp() {
  const bench = new Bench();
  let sequence = 0;
  const ask = (operation: Operation) => code(bench.one(0, command(operation, { sequence: ++sequence })));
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
