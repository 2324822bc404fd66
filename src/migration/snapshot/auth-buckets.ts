import { compareBytes } from "../../base/bytes.ts";
import type { AuthStore } from "../../etcd/services/auth-store.ts";
import type { BoltReader } from "../bolt/bolt-reader.ts";
import { type Buckets, type NewRow, newRow } from "../bolt/bolt-writer.ts";
import { decodeRow, encodeRow } from "./buckets.ts";

/** The row of the bucket `auth` whose one byte says whether clients must authenticate. */
const SWITCH = Buffer.from("authEnabled");

/** Throws SnapshotFileError. */
export function readAuthBuckets(bolt: BoltReader): AuthStore {
  const rowsOf = (name: string) => [...(bolt.bucket(name) ?? [])];
  return {
    isEnabled: rowsOf("auth").some(({ key, value }) => key.equals(SWITCH) && value[0] === 1),
    users: rowsOf("authUsers").map((row) => {
      const { name, passwordHash, roles, options } = decodeRow("StoredUser", row);
      // etcd 3.4 stores a new password even for a user that may have none, and never accepts it.
      return { name, roles, passwordHash: options?.noPassword ? "" : passwordHash };
    }),
    roles: rowsOf("authRoles").map((row) => decodeRow("StoredRole", row)),
  };
}

export function authBuckets({ isEnabled, users, roles }: AuthStore): Buckets {
  return {
    auth: [newRow(SWITCH, Uint8Array.of(isEnabled ? 1 : 0))],
    authUsers: byName(users, (user) =>
      encodeRow("StoredUser", { ...user, options: { noPassword: user.passwordHash === "" } }),
    ),
    authRoles: byName(roles, (role) => encodeRow("StoredRole", role)),
  };
}

function byName<Named extends { readonly name: string }>(
  all: readonly Named[],
  encode: (one: Named) => Uint8Array,
): NewRow[] {
  return all
    .map((one) => newRow(Buffer.from(one.name), encode(one)))
    .sort((one, other) => compareBytes(one.key, other.key));
}
