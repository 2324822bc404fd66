import t from "tap";
import { EMPTY_BYTES } from "../../../../src/core/base/bytes.ts";
import { KEYLESS_VERIFIER } from "../../../../src/core/base/verifier.ts";
import { keyTagOf } from "../../../../src/core/kv/access/certified.ts";
import type { Role } from "../../../../src/core/kv/access/principal.ts";
import { Principals, type StoredPrincipal } from "../../../../src/core/kv/access/principals.ts";
import type { Act } from "../../../../src/core/kv/audit/entry.ts";
import { installationAct, withdrawalAct } from "../../../../src/core/kv/audit/withdrawals.ts";
import { keyOutcomeOf, type SnapshotUsers } from "../../../../src/tools/backup/snapshot/restored-users.ts";
import { membershipOf } from "../../../framework/fixtures/paxos.ts";

const filled = (byte: number) => new Uint8Array(32).fill(byte);
const [KEY, OTHER_KEY, FILES_ID, OTHER_ID] = [filled(1), filled(2), filled(3), filled(4)];

function user(id: string, verifier: Uint8Array, role: Role = "admin"): StoredPrincipal {
  return { id, principal: { role, prefix: EMPTY_BYTES, verifier, former: undefined } };
}

function snapshot(
  users: readonly StoredPrincipal[],
  acts: readonly Act[] = [],
  { isEncrypted = true, clusterId = OTHER_ID, dropped = 0 } = {},
): SnapshotUsers {
  const membership = membershipOf(1);
  const members = membership.members.map((member) => (isEncrypted ? { ...member, key: filled(5) } : member));
  const entry = { droppedBefore: dropped, who: "", source: "", wallMs: 0 };
  return {
    principals: new Principals(users),
    trail: acts.map((act, index) => ({ ...act, ...entry, id: dropped + index + 1 })),
    manifest: { clusterId, membership: { ...membership, members } },
  };
}

const ofEtcd = (...users: StoredPrincipal[]) => ({ principals: new Principals(users), trail: [] });

t.test("only a key that the lost cluster cannot have withdrawn is installed", async (t) => {
  const [ops, namesake] = [user("ops", OTHER_KEY), user("admin", OTHER_KEY)];
  const secured: Act = { what: "key", detail: "created admin, admin" };
  // The outcomes are for a generated key, an inherited one, and one in the files of an earlier release.
  const expect = (outcomes: string, cases: Record<string, SnapshotUsers>): void => {
    for (const [name, users] of Object.entries(cases)) {
      const found = (["generated", "inherited", undefined] as const).map((origin) =>
        keyOutcomeOf({ id: "admin", verifier: KEY, origin, clusterId: FILES_ID }, users),
      );
      t.equal(found.join(" "), outcomes, name);
    }
  };
  expect("kept kept kept", { unchanged: snapshot([user("admin", KEY)]) });
  expect("withheld withheld withheld", {
    demoted: snapshot([ops, user("admin", KEY, "read-only")]),
    "the original files": snapshot([namesake], [], { clusterId: FILES_ID }),
    "the files of an earlier restore": snapshot([namesake], [installationAct(keyTagOf(KEY))]),
  });
  expect("installed withheld withheld", {
    revoked: snapshot([ops], [withdrawalAct("revoked", "admin")]),
    rotated: snapshot([namesake], [withdrawalAct("rotated", "admin")]),
    "replaced by an earlier restore": snapshot([namesake], [installationAct(keyTagOf(OTHER_KEY))]),
    "an incomplete audit trail": snapshot([namesake], [withdrawalAct("rotated", "web")], { dropped: 1 }),
    "--without-revoked": snapshot([]),
    "--without-revoked, after cluster secure": snapshot([], [secured], { isEncrypted: false }),
  });
  expect("installed withheld installed", {
    "another key": snapshot([namesake]),
    "etcd with another admin": ofEtcd(user("ops", KEYLESS_VERIFIER)),
    "etcd with a demoted admin": ofEtcd(user("admin", KEYLESS_VERIFIER, "none")),
  });
  expect("installed installed installed", {
    unencrypted: snapshot([], [], { isEncrypted: false }),
    "etcd without users": ofEtcd(),
    "etcd with this admin": ofEtcd(user("admin", KEYLESS_VERIFIER)),
  });
});
