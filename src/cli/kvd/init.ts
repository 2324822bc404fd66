import { rm } from "node:fs/promises";
import { resolve } from "node:path";
import { EMPTY_BYTES, equalBytes } from "../../core/base/bytes.ts";
import { ProgramError, usageError } from "../../core/base/program-error.ts";
import { isLoopback } from "../../core/base/text/endpoint-text.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import { memberOf } from "../../core/paxos/membership/membership-step.ts";
import type { NodeKeys } from "../../node/runtime/base/node-keys.ts";
import { hasPairOf } from "../../node/settings/directory-security.ts";
import { inheritedFiles } from "../../node/settings/inherited.ts";
import { formatMoved } from "../../node/settings/moved-text.ts";
import { isForExisting } from "../../node/settings/node-file.ts";
import { formatNodeKeys } from "../../node/settings/node-keys-text.ts";
import { isRetired, RETIRED_MARK } from "../../node/settings/retired-file.ts";
import { DataDirectoryError } from "../../node/storage/directory/data-directory-error.ts";
import {
  readIfPresent,
  replaceOffline,
  secretsPath,
  writeMovedMembers,
} from "../../node/storage/directory/text-files.ts";
import { CERTIFICATE_FILE, SECRETS_FILE, USER_SEAL_FILE } from "../../node/storage/format/schema.ts";
import { withRealPaths } from "../../system/files/owner.ts";
import type { Command, Run } from "../shared/program/command.ts";
import { printResult } from "../shared/program/output.ts";
import type { Result } from "../shared/program/result.ts";
import { inNodeDirectory } from "../shared/settings/denied-file.ts";
import { isMissing, ownLog } from "../shared/settings/existing-node.ts";
import { initNode } from "../shared/settings/init-node.ts";
import {
  type FileCheck,
  locationOf,
  type NewNode,
  NODE_OPTIONS,
  newNodeOf,
  nodeOf,
  plannedNodeOf,
} from "../shared/settings/new-node.ts";
import { ifMissingOption } from "../shared/syntax/if-missing.ts";

/** `kvd init`: creates a node's data directory, which `kvd start` does only with `--init`. */
export const initCommand: Command = {
  usage: "init [file]",
  describe: "create a node's data directory",
  positionals: {
    file: {
      type: "string",
      describe: "the node file from kvadm cluster new --out or kvadm member add; - reads stdin",
    },
  },
  options: {
    ...NODE_OPTIONS,
    join: { type: "string", describe: "like FILE, for a node that joins a cluster" },
    "add-keys": {
      type: "boolean",
      describe: "add the keys in FILE to the existing directory of a stopped unencrypted node",
    },
    ...ifMissingOption("the directory holds this node; a newer FILE replaces its key"),
  },
  examples: [
    ["$0 init n1.node --data-dir /var/lib/kvd/main", "initialize a node in a new encrypted cluster"],
    ["$0 init n4.node --data-dir /var/lib/kvd/main", "initialize a node that joins a running cluster"],
    [
      "$0 init --cluster cluster.yaml --node n1 --data-dir /tmp/n1",
      "initialize a node in an unencrypted cluster on one host",
    ],
    ["$0 init --single --data-dir /tmp/kvd", "a single-node cluster"],
    [
      "$0 init --single --config /etc/kvd/kvd.yaml",
      "an encrypted node, as the package's first start creates it",
    ],
  ],
  run: init,
};

async function init(run: Run): Promise<Result> {
  const { args } = run;
  const [file, ...more] = ["file", "join", "node-file"].flatMap((name) => args.optionalText(name) ?? []);
  if (more.length > 0) throw usageError(`specify only one file: '${file}' or '${more[0]}'`);
  if (args.flag("add-keys")) return addKeys(run, file);
  const node = file === undefined ? await newNodeOf(run, retirementCheck(run)) : await plannedNew(run, file);
  return inNodeDirectory(node.directory, (directory) => ensure(run, { ...node, directory }));
}

async function ensure({ args }: Run, node: NewNode): Promise<Result> {
  try {
    return await make(node);
  } catch (error) {
    const isThere = error instanceof DataDirectoryError && error.code === "not_empty";
    if (!isThere || !args.flag("if-missing")) throw error;
    return args.flag("single") ? unchanged(node) : update(node);
  }
}

/** Rerunning `kvadm member add` may have issued a new key or a missing certificate for the member. */
async function update(node: NewNode): Promise<Result> {
  const { directory, name, identity, keys } = node;
  const log = await ownLog(node);
  if (keys === undefined || identity.joined === undefined) return unchanged(node);
  const known = log.membership;
  const keyIn = (membership: Membership) => memberOf(membership, identity.node)?.key ?? EMPTY_BYTES;
  const hasPair = hasPairOf(directory, keys);
  // The file that initialized the directory is never considered newer, even if the log has no later key yet.
  const isLater = identity.joined.epoch > (log.identity.joined?.epoch ?? 0);
  const isCurrent = identity.joined.epoch > known.epoch || equalBytes(keyIn(known), keyIn(identity.joined));
  // A node that has run with this key may have newer secrets than the file.
  const isNews = hasPair ? log.identity.startCount === 0 : isLater && isCurrent;
  const files = filesOf(node, keys).filter(([file, text]) => readIfPresent(directory, file) !== text);
  if (!isNews || files.length === 0) return unchanged(node);
  await replaceOffline(resolve(directory), files);
  return resultOf(node, "updated", `node ${name} has the secrets of this newer file`);
}

/** Write the keys last, because their presence marks the update as complete. */
function filesOf({ tls, inherited }: NewNode, keys: NodeKeys): readonly (readonly [string, string])[] {
  const files = new Map(inherited && inheritedFiles(inherited));
  if (tls !== undefined) files.set(CERTIFICATE_FILE, tls);
  return [...files.set(SECRETS_FILE, formatNodeKeys(keys))];
}

function unchanged(node: NewNode): Result {
  return resultOf(node, "unchanged", "unchanged");
}

/**
 * Creates the node if its directory is missing or empty. Otherwise `file` is ignored, and the directory is validated at
 * startup.
 */
export async function initMissing(run: Run, file: string): Promise<void> {
  const { directory } = await locationOf(run);
  if (!isMissing(directory)) return;
  const node = await plannedNew(run, file);
  printResult(run, await inNodeDirectory(directory, (path) => make({ ...node, directory: path })));
}

async function make(node: NewNode): Promise<Result> {
  const { identity, name } = node;
  await initNode(node);
  return resultOf(node, "created", `node ${name} of cluster ${identity.clusterId.toHex().slice(0, 16)}`);
}

function resultOf(
  node: NewNode,
  outcome: "created" | "unchanged" | "updated" | "keys_added",
  text: string,
): Result {
  const directory = withRealPaths(node.directory);
  return {
    kind: "init",
    json: { directory, outcome, changed: outcome !== "unchanged" },
    text: `${directory}: ${text}\n`,
  };
}

function retirementCheck(run: Run): FileCheck {
  return async (path, text) => {
    if (!isRetired(text) || !isMissing((await locationOf(run)).directory)) return;
    const message =
      `'${path}' was retired when its cluster grew, and would bootstrap a second, empty cluster: mount this node's volume, ` +
      `or run kvadm member join if that is lost. If the whole cluster is gone, restore a backup, or delete the line '${RETIRED_MARK}' to start empty`;
    throw new ProgramError(message, { reason: "unsafe", code: "retired_file" });
  };
}

async function plannedNew(run: Run, file: string): Promise<NewNode> {
  const plan = await plannedNodeOf(run, file, retirementCheck(run));
  if (isForExisting(plan))
    throw usageError(`'${file}' holds keys for an existing node: specify its --data-dir, and --add-keys`);
  return nodeOf(plan, (await locationOf(run)).directory);
}

async function addKeys(run: Run, file: string | undefined): Promise<Result> {
  if (file === undefined)
    throw usageError("--add-keys: specify the file that kvadm cluster secure wrote for this node");
  const node = nodeOf(await plannedNodeOf(run, file), (await locationOf(run)).directory);
  const { keys } = node;
  if (keys === undefined) throw usageError(`--add-keys: there are no keys in '${file}'`);
  return inNodeDirectory(node.directory, (directory) => writeKeys(run, { ...node, directory }, keys));
}

async function writeKeys(run: Run, node: NewNode, keys: NodeKeys): Promise<Result> {
  const { directory, name } = node;
  const log = await ownLog(node);
  if (secretsPath(directory) !== undefined) {
    if (run.args.flag("if-missing") && hasPairOf(directory, keys)) return unchanged(node);
    const message = `${directory} already has keys: they were not changed`;
    throw new ProgramError(message, { reason: "unsafe", code: "has_keys" });
  }
  await takeAddress(node, log.membership);
  await replaceOffline(resolve(directory), filesOf(node, keys));
  await rm(resolve(directory, USER_SEAL_FILE), { force: true });
  return resultOf(node, "keys_added", `node ${name} has keys, and will use encryption after its next start`);
}

/** The file from `kvadm cluster secure --address` takes a single node off loopback. It logs the change once elected. */
async function takeAddress({ directory, identity }: NewNode, { members }: Membership): Promise<void> {
  const [planned, ...others] = identity.joined?.members ?? [];
  if (planned === undefined || others.length > 0 || isLoopback(planned.address)) return;
  const own = members.filter(({ id }) => id === planned.id);
  const moved = own.map(({ name, address }) => ({ name, from: address, to: planned.address }));
  await writeMovedMembers(resolve(directory), formatMoved(moved));
}
