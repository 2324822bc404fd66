import { accessSync, constants, renameSync } from "node:fs";
import { resolve } from "node:path";
import { localError, ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { readContact } from "../../../../node/settings/contact.ts";
import { inheritedFiles } from "../../../../node/settings/inherited.ts";
import { type NodePlan, plannedMember } from "../../../../node/settings/node-file.ts";
import { formatNodeKeys } from "../../../../node/settings/node-keys-text.ts";
import { initDataDirectory, lockForInit } from "../../../../node/storage/data-directory.ts";
import { checkDataDirectory, retirementOf } from "../../../../node/storage/directory/directory-contents.ts";
import { secretsPath } from "../../../../node/storage/directory/text-files.ts";
import type { Lock } from "../../../../node/storage/disk.ts";
import { withRealPaths } from "../../../../system/files/owner.ts";
import { SystemCrypto } from "../../../../system/io/system-crypto.ts";
import { parseDuration } from "../../../../system/text/duration.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { print } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { accessOf, isEncrypted } from "../../../shared/session/cluster-access.ts";
import { inNodeDirectory } from "../../../shared/settings/denied-file.ts";
import { isMissing } from "../../../shared/settings/existing-node.ts";
import { locationOf, nodeOf } from "../../../shared/settings/new-node.ts";
import { memberAddress, typedAddress } from "../../../shared/syntax/member-address.ts";
import { PAIR_OPTIONS } from "../../members/inheritance.ts";
import { type Joined, type Joiner, Joining } from "../../members/joining.ts";
import { becomes, told } from "../../members/member-result.ts";
import { CA_OPTION, HOST_OPTION } from "../../secrets/certificate-options.ts";

const LOST_AFTER = "30s";

/** `kvadm member join`: runs on the machine of the new node. */
export const joinCommand: Command = {
  usage: "join [name] [address]",
  describe: "join this machine's empty data directory to a running cluster",
  details:
    "Adds a new member, or replaces a lost one with the same name and address, and creates its data directory. " +
    "Run it on that node's machine, before kvd starts. It is safe to interrupt and to repeat. A directory that already holds " +
    "a node is left unchanged, and a retired one is renamed. Without a quorum, it waits until --timeout, by default forever. " +
    "Exits with code 8 if the member is running. An encrypted cluster requires an admin's key, and the CA or --cert for TLS.",
  positionals: {
    name: { type: "string", describe: "this node's name; or KVD_SERVER_NAME" },
    address: {
      type: "string",
      describe: "the HOST:PORT that other members connect to; or KVD_MEMBER_ADDRESS",
    },
  },
  options: {
    "data-dir": { type: "string", describe: "the directory to create; or KVD_SERVER_DATA_DIR" },
    learner: { type: "boolean", describe: "join as a non-voting member, until kvadm member promote" },
    "lost-after": {
      type: "string",
      describe: `how long a member must stay down before it is replaced; or KVD_LOST_AFTER [${LOST_AFTER}]`,
    },
    ...CA_OPTION,
    ...HOST_OPTION,
    ...PAIR_OPTIONS,
  },
  examples: [
    [
      "$0 member join n3 10.0.0.3 --data-dir /var/lib/kvd/main -E 10.0.0.1,10.0.0.2 --key-file prod/admin.key",
      "on a new or reinstalled machine; then start kvd",
    ],
    ["$0 member join", "in an init container, configured by environment variables"],
  ],
  run: join,
};

async function join(run: Run): Promise<Result> {
  const joiner = await joinerOf(run);
  const { directory } = await locationOf(run);
  const lock = await inNodeDirectory(directory, (path) => claim(run, resolve(path)));
  if (lock === undefined) return unchanged(joiner, directory);
  try {
    const joined = await new Joining(run, joiner).complete();
    await inNodeDirectory(directory, (path) => create(path, joined.plan));
    return resultOf(joined, directory);
  } finally {
    await lock.release();
  }
}

async function joinerOf(run: Run): Promise<Joiner> {
  const { args, terminal } = run;
  const { KVD_SERVER_NAME, KVD_MEMBER_ADDRESS, KVD_LOST_AFTER } = terminal.environment;
  const name = args.optionalText("name") ?? KVD_SERVER_NAME;
  const typed = args.optionalText("address") ?? KVD_MEMBER_ADDRESS;
  if (!name || !typed)
    throw usageError("specify this node's name and address, or set KVD_SERVER_NAME and KVD_MEMBER_ADDRESS");
  const { endpoints, local } = await accessOf(run);
  if (endpoints === undefined || local !== undefined)
    throw usageError("specify the cluster to join with --endpoints, KVD_ENDPOINTS or a context");
  const isSecure = await isEncrypted(run);
  const address = await memberAddress(typedAddress(typed), isSecure);
  const lostAfter = args.optionalText("lost-after") ?? (KVD_LOST_AFTER || LOST_AFTER);
  return {
    step: { kind: "add", name, address, vote: !args.flag("learner") },
    isEncrypted: isSecure,
    lostAfterMs: parseDuration(lostAfter, args.has("lost-after") ? "--lost-after" : "KVD_LOST_AFTER"),
  };
}

/**
 * Locks an empty directory, so that a second run cannot revoke the key that this one is about to write. Undefined if the
 * directory holds a node.
 */
async function claim(run: Run, path: string): Promise<Lock | undefined> {
  if (!isMissing(path) && retirementOf(path) === undefined) {
    checkDataDirectory(path);
    return undefined;
  }
  const lock = await lockForInit(path);
  try {
    accessSync(path, constants.W_OK);
    if (isMissing(path)) return lock;
    if (retirementOf(path) !== undefined) setAside(run, path);
  } catch (error) {
    await lock.release();
    throw error;
  }
  await lock.release();
  return claim(run, path);
}

function setAside(run: Run, path: string): void {
  const aside = `${path}.retired-${new Date().toISOString().replace(/[-:]/g, "")}`;
  try {
    // With the slash, a symlink fails like a mount point. Renaming the link would put the new node on another disk.
    renameSync(`${path}/`, aside);
  } catch (error) {
    const message = `${path} is retired, and cannot be renamed (${(error as NodeJS.ErrnoException).code}): move its contents elsewhere, and repeat the command`;
    throw localError("file", message);
  }
  print(run, {
    note: withRealPaths(
      `kvadm: ${path} was retired, and is now ${aside}; delete it once the node is a voter\n`,
    ),
  });
}

function create(path: string, plan: NodePlan): Promise<void> {
  const { identity, keys, tls, inherited } = nodeOf(plan, path);
  return initDataDirectory(path, identity, new SystemCrypto(), {
    secrets: keys && formatNodeKeys(keys),
    tls,
    inherited: inherited && inheritedFiles(inherited),
    isLocked: true,
  });
}

/** Does not contact the cluster, because after a full outage every member must get past this command to form a quorum. */
function unchanged({ step: { name }, isEncrypted }: Joiner, directory: string): Result {
  const held = readContact(directory)?.name ?? name;
  const isUnencrypted = isEncrypted && secretsPath(directory) === undefined;
  if (held !== name || isUnencrypted) {
    const other = isUnencrypted ? "an unencrypted node" : `the node ${held}`;
    const message = `${directory} holds ${other}, not ${name} of this cluster: specify another directory, or move its data away`;
    throw new ProgramError(message, { reason: "unsafe", code: "foreign" });
  }
  return {
    kind: "member_joined",
    json: { node: name, directory, outcome: "unchanged", changed: false },
    text: `${directory} already holds a node: unchanged\n`,
  };
}

function resultOf({ plan, isReplacement }: Joined, directory: string): Result {
  const member = plannedMember(plan);
  const outcome = isReplacement ? "replaced" : "added";
  return {
    kind: "member_joined",
    json: { ...told(member), directory, outcome, certificate: plan.tls !== undefined, changed: true },
    text: [
      `${member.name} was ${outcome}: it is a non-voting member, ${becomes(member)}\n`,
      `next, start kvd with the data directory ${directory}\n`,
    ],
  };
}
