import t from "tap";
import { EMPTY_BYTES } from "../../../../src/core/base/bytes.ts";
import { KEYLESS_VERIFIER } from "../../../../src/core/base/verifier.ts";
import { keyTagOf } from "../../../../src/core/kv/access/certified.ts";
import type { Role } from "../../../../src/core/kv/access/principal.ts";
import { Principals, type StoredPrincipal } from "../../../../src/core/kv/access/principals.ts";
import type { Act } from "../../../../src/core/kv/audit/entry.ts";
import { installationAct, withdrawalAct } from "../../../../src/core/kv/audit/withdrawals.ts";
import { FRESH_META } from "../../../../src/core/kv/state.ts";
import { keyOutcomeOf, type SnapshotUsers } from "../../../../src/tools/backup/snapshot/restored-users.ts";
import { membershipOf } from "../../../framework/fixtures/paxos.ts";

const filled = (byte: number) => new Uint8Array(32).fill(byte);
const keyOf = (byte: number) => KEYLESS_VERIFIER.slice().fill(byte, 8);
const [KEY, OTHER_KEY, FILES_ID, OTHER_ID] = [keyOf(1), keyOf(2), filled(3), filled(4)];

function user(id: string, verifier: Uint8Array, role: Role = "admin"): StoredPrincipal {
  return { id, principal: { role, prefix: EMPTY_BYTES, verifier, former: undefined } };
}

function snapshot(
  users: readonly StoredPrincipal[],
  acts: readonly Act[] = [],
  { isEncrypted = true, clusterId = OTHER_ID, dropped = 0, revision = 5e9 } = {},
): SnapshotUsers {
  const membership = membershipOf(1);
  const members = membership.members.map((member) => (isEncrypted ? { ...member, key: filled(5) } : member));
  const entry = { droppedBefore: dropped, who: "", source: "", wallMs: 0 };
  return {
    principals: new Principals(users),
    trail: acts.map((act, index) => ({ ...act, ...entry, id: dropped + index + 1 })),
    manifest: { clusterId, membership: { ...membership, members }, machine: { ...FRESH_META, revision } },
  };
}

const ofEtcd = (...users: StoredPrincipal[]) => ({ principals: new Principals(users), trail: [] });

t.test("only a key that the lost cluster cannot have withdrawn is installed", async (t) => {
  const [ops, namesake] = [user("ops", OTHER_KEY), user("admin", OTHER_KEY)];
  const secured: Act = {
    what: "key",
    detail: "",
    fact: { kind: "principal", change: "created", id: "admin" },
  };
  // The outcomes are for a generated key, an inherited one, and one in the files of an earlier release.
  const expect = (outcomes: string, cases: Record<string, SnapshotUsers>): void => {
    for (const [name, users] of Object.entries(cases)) {
      const found = (["generated", "inherited", undefined] as const).map(
        (origin) =>
          keyOutcomeOf({ id: "admin", verifier: KEY, origin, clusterId: FILES_ID }, users) ?? "stops",
      );
      t.equal(found.join(" "), outcomes, name);
    }
  };
  expect("kept kept kept", { unchanged: snapshot([user("admin", KEY)]) });
  expect("withheld withheld withheld", {
    demoted: snapshot([ops, user("admin", KEY, "read-only")]),
    "in its grace period": snapshot([
      { id: "admin", principal: { ...namesake.principal, former: { verifier: KEY, untilMs: 1 } } },
    ]),
    "the original files": snapshot([namesake], [], { clusterId: FILES_ID }),
    "the files of an earlier restore": snapshot([namesake], [installationAct(keyTagOf(KEY))]),
  });
  expect("installed withheld withheld", {
    revoked: snapshot([ops], [withdrawalAct("revoked", "admin")]),
  });
  expect("stops stops stops", { "no admin would be left": snapshot([], [], { clusterId: FILES_ID }) });
  expect("installed stops stops", {
    "created again, and then omitted": snapshot([ops], [secured, withdrawalAct("revoked", "admin")]),
    "omitted, and then created again": snapshot([namesake], [secured, secured]),
    rotated: snapshot([namesake], [withdrawalAct("rotated", "admin")]),
    "replaced by an earlier restore": snapshot([namesake], [installationAct(keyTagOf(OTHER_KEY))]),
    "an incomplete audit trail": snapshot([namesake], [withdrawalAct("rotated", "web")], { dropped: 1 }),
    "--without-revoked": snapshot([]),
    "--without-revoked, after cluster secure": snapshot([], [secured], { isEncrypted: false }),
  });
  expect("installed withheld installed", {
    "demoted, with another key": snapshot([ops, user("admin", OTHER_KEY, "read-only")]),
  });
  expect("installed stops installed", {
    "possibly replaced by a 0.9.0 restore": snapshot([namesake], [], { revision: 1e13 }),
    "older than the audit trail": snapshot([user("admin", filled(2))]),
    "etcd with another admin": ofEtcd(user("ops", KEYLESS_VERIFIER)),
    "etcd with a demoted admin": ofEtcd(user("admin", KEYLESS_VERIFIER, "none")),
  });
  expect("installed installed installed", {
    "rotated after the snapshot": snapshot([namesake], [withdrawalAct("rotated", "web"), secured]),
    unencrypted: snapshot([], [], { isEncrypted: false }),
    "etcd without users": ofEtcd(),
    "etcd with this admin": ofEtcd(user("admin", KEYLESS_VERIFIER)),
  });
});

t.test("the operator's choice decides, unless it leaves no admin", async (t) => {
  const admin = { id: "admin", verifier: KEY, origin: "inherited", clusterId: FILES_ID } as const;
  t.equal(keyOutcomeOf(admin, snapshot([user("admin", OTHER_KEY)]), "withhold"), "withheld");
  t.equal(keyOutcomeOf(admin, snapshot([]), "install"), "installed");
  t.equal(keyOutcomeOf(admin, snapshot([]), "withhold"), undefined);
});
