import t from "tap";
import { KEYLESS_VERIFIER } from "../../../src/core/base/verifier.ts";
import { certifiedVerifier, keyTagOf, subjectOf } from "../../../src/core/kv/access/certified.ts";
import { KEY_ONLY_SERIAL } from "../../../src/core/kv/access/principal.ts";
import { authStoreOf, rowsOfAuthStore } from "../../../src/system/etcd-protocol/auth-store.ts";

const EMPTY = new Uint8Array(0);

t.test("a permission with an empty key stays behind, and the count of changes moves both ways", async (t) => {
  const permissions = [{ permType: "READWRITE", key: EMPTY, rangeEnd: Uint8Array.of(0) }] as const;
  const store = { isEnabled: true, revision: 9, users: [], roles: [{ name: "app", permissions }] };
  const rows = rowsOfAuthStore(store, (name) => t.fail(name)).map(({ id, principal }) => ({
    id,
    principal: principal!,
  }));
  t.strictSame(authStoreOf(rows), { ...store, roles: [{ name: "app", permissions: [] }] });
});

t.test("the admin that a move adds has no certificate but kvadm's, and does not move back", async (t) => {
  const verifier = KEYLESS_VERIFIER;
  const principal = {
    role: "admin",
    prefix: EMPTY,
    verifier,
    former: undefined,
    serial: KEY_ONLY_SERIAL,
  } as const;
  t.equal(certifiedVerifier({ CN: "admin" }, principal), undefined);
  t.equal(certifiedVerifier(subjectOf("admin", keyTagOf(verifier)), principal), verifier);
  t.same(authStoreOf([{ id: "admin", principal }]).users, []);
});
