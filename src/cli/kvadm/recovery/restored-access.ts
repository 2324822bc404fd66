import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import { isUnrestricted } from "../../../core/kv/access/principal.ts";
import type { NodeKeys } from "../../../node/runtime/access/node-keys.ts";
import { freeId } from "../../../node/settings/cluster-secrets.ts";
import { plannedMember } from "../../../node/settings/node-file.ts";
import {
  adminsIn,
  type FirstAdmin,
  keyOutcomeOf,
  type SnapshotUsers,
} from "../../../tools/backup/snapshot/restored-users.ts";
import { quoteWord } from "../../shared/program/error-report.ts";
import type { Json } from "../../shared/program/result.ts";
import type { NewNode } from "../../shared/settings/new-node.ts";

/** Who can manage a restored cluster. */
interface AccessReport {
  readonly json: Json;
  readonly text: string;
  readonly warning: string | undefined;
}

/** The admin whose key the restored cluster installs, if any. */
export function installedAdmin(node: NewNode, users: SnapshotUsers): NodeKeys["founder"] {
  const admin = firstAdminOf(node);
  return admin && keyOutcomeOf(admin, users) === "installed" ? admin : undefined;
}

/** Undefined for an unencrypted node, where everyone has access. */
export function accessReport(node: NewNode, users: SnapshotUsers): AccessReport | undefined {
  const admin = firstAdminOf(node);
  if (admin === undefined) return undefined;
  const [{ id }, outcome] = [admin, keyOutcomeOf(admin, users)];
  const isInstalled = outcome === "installed";
  const admins = [...new Set([...adminsIn(users.principals), ...(isInstalled ? [id] : [])])].sort();
  const replaced = isInstalled ? users.principals.get(id) : undefined;
  const key = `the key of these node files${replaced ? ", instead of any earlier key" : ""}`;
  const names = admins.map((one) => (one === id && isInstalled ? `${id} (with ${key})` : one));
  const collision =
    replaced && !isUnrestricted(replaced)
      ? `the new admin replaces the snapshot's user ${id}, which was not an admin: create that user again under another name, ` +
        `and revoke any certificate for '${id}' that kvadm did not issue`
      : undefined;
  return {
    json: { admins, admin_key: outcome },
    text: `admins: ${names.join(", ") || "none"}\n`,
    warning: outcome === "withheld" ? withheldWarning(node, admin, users) : collision,
  };
}

function firstAdminOf({ keys, keyOrigin, identity }: NewNode): FirstAdmin | undefined {
  return keys?.founder && { ...keys.founder, origin: keyOrigin, clusterId: identity.clusterId };
}

function withheldWarning({ directory, identity }: NewNode, admin: FirstAdmin, users: SnapshotUsers): string {
  const id = freeId([admin.id, ...users.principals.entries().map(([taken]) => taken)]);
  const endpoint = quoteWord(formatEndpoint(plannedMember(identity).address));
  return (
    `the admin key of these node files ${admin.origin ? "is" : "may be"} from the lost cluster, and the snapshot does not have it ` +
    "as an admin's current key, so it gains no access. If you have no other admin key, start the cluster and run as root on this machine:\n" +
    `  kvadm key create --id ${id} --role admin --data-dir ${quoteWord(directory)} -E ${endpoint} --out ${id}.key`
  );
}
