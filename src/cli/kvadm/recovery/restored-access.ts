import { ProgramError } from "../../../core/base/program-error.ts";
import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import { isUnrestricted } from "../../../core/kv/access/principal.ts";
import type { NodeKeys } from "../../../node/runtime/base/node-keys.ts";
import { freeId } from "../../../node/settings/cluster-secrets.ts";
import { plannedMember } from "../../../node/settings/node-file.ts";
import {
  adminsIn,
  type FirstAdmin,
  KEY_CHOICES,
  type KeyOutcome,
  keyOutcomeOf,
  type SnapshotUsers,
} from "../../../tools/backup/snapshot/restored-users.ts";
import type { Run } from "../../shared/program/command.ts";
import { quoteWord } from "../../shared/program/error-report.ts";
import type { Json } from "../../shared/program/result.ts";
import type { NewNode } from "../../shared/settings/new-node.ts";

export const ADMIN_KEY_OPTION = {
  "admin-key": {
    type: "string",
    choices: KEY_CHOICES,
    describe: "what to do with an admin key that the snapshot lacks [install it if it is newer]",
  },
} as const;

/** Who can manage a restored cluster. */
interface AccessReport {
  readonly json: Json;
  readonly text: string;
  readonly warning: string | undefined;
}

/** The admin whose key the restored cluster installs, if any. Throws a ProgramError if the operator has to choose. */
export function installedAdmin(run: Run, node: NewNode, users: SnapshotUsers): NodeKeys["founder"] {
  const admin = firstAdminOf(node);
  return admin && outcomeOf(run, admin, users) === "installed" ? admin : undefined;
}

/** Undefined for an unencrypted node, where everyone has access. */
export function accessReport(run: Run, node: NewNode, users: SnapshotUsers): AccessReport | undefined {
  const admin = firstAdminOf(node);
  if (admin === undefined) return undefined;
  const [{ id }, outcome] = [admin, outcomeOf(run, admin, users)];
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

function outcomeOf({ args }: Run, admin: FirstAdmin, users: SnapshotUsers): KeyOutcome {
  const choice = KEY_CHOICES.find((one) => one === args.optionalText("admin-key"));
  const outcome = keyOutcomeOf(admin, users, choice);
  if (outcome === "installed" && choice === undefined) refusePromotion(admin, users);
  if (outcome !== undefined) return outcome;
  const admins = adminsIn(users.principals);
  const message =
    admins.length === 0
      ? `nothing was restored: the snapshot has no admin, and your key for ${admin.id} may have been revoked. If it is the ` +
        "current key, repeat with --admin-key install. Otherwise get a new key: run kvadm cluster new with --ca instead of " +
        "--replaces, or on Kubernetes delete the admin Secret and then the pods"
      : `nothing was restored: the snapshot lacks your key for ${admin.id}, and does not show whether that key is newer or ` +
        "was replaced. Repeat with the same choice on every node:\n" +
        `  --admin-key install   if your key is the current one; any other key of ${admin.id} stops working\n` +
        `  --admin-key withhold  if it is outdated; only the snapshot's keys work (admins: ${admins.join(", ")})`;
  throw new ProgramError(message, { reason: "unsafe", code: "admin_key_undecided", details: { admins } });
}

/** etcd's snapshots have no manifest. Their conversion refuses such a user, whatever the operator has chosen. */
function refusePromotion({ id }: FirstAdmin, { principals, manifest }: SnapshotUsers): void {
  const namesake = principals.get(id);
  if (manifest === undefined || namesake === undefined || isUnrestricted(namesake)) return;
  throw new ProgramError(
    `nothing was restored: the new admin would replace the snapshot's user ${id}, which is not an admin. ` +
      "Repeat on every node with --admin-key install to replace it, or with --admin-key withhold to keep it",
    { reason: "unsafe", code: "admin_key_undecided", details: { admins: adminsIn(principals) } },
  );
}

function firstAdminOf({ keys, keyOrigin, identity }: NewNode): FirstAdmin | undefined {
  return keys?.founder && { ...keys.founder, origin: keyOrigin, clusterId: identity.clusterId };
}

function withheldWarning({ directory, identity }: NewNode, admin: FirstAdmin, users: SnapshotUsers): string {
  const id = freeId([admin.id, ...users.principals.entries().map(([taken]) => taken)]);
  const endpoint = quoteWord(formatEndpoint(plannedMember(identity).address));
  return (
    `the admin key of these node files ${admin.origin ? "is" : "may be"} from the lost cluster, and the snapshot does not have it ` +
    "as an admin's current key, so it gains no access, and the snapshot's admin keys work even if they were rotated later. " +
    "If this key is the current one, restore again with --admin-key install. If you have no other admin key, start the cluster and run as root on this machine:\n" +
    `  kvadm key create --id ${id} --role admin --data-dir ${quoteWord(directory)} -E ${endpoint} --out ${id}.key`
  );
}
