import { compareBytes } from "../../../core/base/bytes.ts";
import { UNMATCHED_HASH } from "../../../core/base/verifier.ts";
import type { AuthStore } from "../../../system/etcd-protocol/auth-store.ts";
import { encode } from "../../../system/etcd-protocol/codec.ts";
import type { BoltReader } from "../bolt/bolt-reader.ts";
import { type Buckets, type NewRow, newRow } from "../bolt/bolt-writer.ts";
import { bigEndian, decodeRow } from "./buckets.ts";

/** The `auth` bucket row that stores the one-byte authentication flag. */
const SWITCH = Buffer.from("authEnabled");
/** etcd refuses a JSON web token from before this revision, so it must not decrease during a migration. */
const REVISION = Buffer.from("authRevision");

/** Throws SnapshotFileError. */
export function readAuthBuckets(bolt: BoltReader): AuthStore {
  const rowsOf = (name: string) => [...(bolt.bucket(name) ?? [])];
  const setting = (name: Buffer) => rowsOf("auth").find(({ key }) => key.equals(name))?.value;
  const revision = setting(REVISION);
  return {
    isEnabled: setting(SWITCH)?.[0] === 1,
    revision: revision?.length === 8 ? Math.max(1, Number(revision.readBigUInt64BE())) : 1,
    users: rowsOf("authUsers").map((row) => {
      const { name, passwordHash, roles, options } = decodeRow("StoredUser", row);
      // etcd 3.4 stores a new password even for a passwordless user, but never accepts it.
      return { name, roles, passwordHash: options?.noPassword ? "" : passwordHash || UNMATCHED_HASH };
    }),
    roles: rowsOf("authRoles").map((row) => decodeRow("StoredRole", row)),
  };
}

export function authBuckets({ isEnabled, revision, users, roles }: AuthStore): Buckets {
  return {
    auth: [newRow(SWITCH, Uint8Array.of(isEnabled ? 1 : 0)), newRow(REVISION, bigEndian(BigInt(revision)))],
    authUsers: byName(users, (user) =>
      encode("StoredUser", { ...user, options: { noPassword: user.passwordHash === "" } }),
    ),
    authRoles: byName(roles, (role) => encode("StoredRole", role)),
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
