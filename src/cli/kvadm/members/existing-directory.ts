// What `member join` checks in a directory that already holds a node. A supervisor runs the command before each start, so it
// has to succeed unless there is evidence against the node.

import { equalBytes } from "../../../core/base/bytes.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import { memberOf } from "../../../core/paxos/membership/membership-step.ts";
import { readContact } from "../../../node/settings/contact.ts";
import { readNodeKeys } from "../../../node/settings/directory-security.ts";
import { secretsPath } from "../../../node/storage/directory/text-files.ts";
import type { Identity } from "../../../node/storage/storage.ts";
import type { Run } from "../../shared/program/command.ts";
import { warn } from "../../shared/program/output.ts";
import { withClient } from "../../shared/session/session.ts";
import { hasKey } from "./addition.ts";
import type { JoinDirectory } from "./join-directory.ts";
import type { Joiner } from "./joining.ts";

/** After a full outage nobody can answer, because every member must get past this command to form a quorum. */
const MEMBERSHIP_TIMEOUT = "2s";

/** Rejects with a ProgramError unless the directory holds the joiner's own node. */
export async function refuseOtherNode(
  { step: { name }, isEncrypted }: Joiner,
  directory: JoinDirectory,
): Promise<void> {
  const { path } = directory;
  const held = readContact(path)?.name ?? nameOf(await directory.identity()) ?? name;
  if (held !== name) throw foreign(`${path} holds the node ${held}, not ${name}`);
  if (isEncrypted && secretsPath(path) === undefined)
    throw foreign(`${path} holds a node without keys, but the cluster is encrypted`);
}

/**
 * Compares the node with the membership, if the cluster answers. Retires the directory if the node can never vote again,
 * and rejects with a ProgramError if it belongs to another cluster.
 */
export async function compareWithCluster(
  run: Run,
  { step }: Joiner,
  directory: JoinDirectory,
): Promise<void> {
  const identity = await directory.identity();
  if (identity === undefined) return;
  const brief = { ...run, args: run.args.with("timeout", MEMBERSHIP_TIMEOUT) };
  const view = await withClient(brief, (client) => client.operator.members()).catch(() => undefined);
  if (view === undefined) return;
  // After a restore, old disks that return could otherwise form a second cluster at the same endpoints.
  if (!equalBytes(identity.clusterId, view.clusterId)) {
    const [own, theirs] = [identity, view].map(({ clusterId }) => clusterId.toHex().slice(0, 16));
    throw foreign(
      `${directory.path} holds a node of the cluster ${own}, but the cluster at the endpoints is ${theirs}`,
    );
  }
  const reason = whyObsolete(identity, view.membership, directory);
  if (reason !== undefined) return directory.retire(reason);
  const known = formatEndpoint(memberOf(view.membership, identity.node)?.address ?? step.address);
  const named = formatEndpoint(step.address);
  if (known !== named)
    warn(
      run,
      `${step.name} is a member at ${known}: if it has moved, run kvadm member update ${step.name} ${named}`,
    );
}

function whyObsolete(
  { node, joined }: Identity,
  membership: Membership,
  { path }: JoinDirectory,
): string | undefined {
  // A deposed leader may not know of the node yet.
  if (membership.epoch < (joined?.epoch ?? 0)) return undefined;
  const member = memberOf(membership, node);
  if (member === undefined) return "this node was removed from the cluster while it was stopped";
  const keys = secretsPath(path);
  if (member.role !== "joining" || keys === undefined) return undefined;
  const isOwn = readNodeKeys(keys).pairs.some(({ publicKey }) => hasKey(member, publicKey));
  return isOwn ? undefined : "another directory has joined under this node's name";
}

function nameOf(identity: Identity | undefined): string | undefined {
  return identity && memberOf(identity.joined ?? identity.genesis, identity.node)?.name;
}

function foreign(why: string): ProgramError {
  const message = `${why}: specify another directory, or move its data away`;
  return new ProgramError(message, { reason: "unsafe", code: "foreign" });
}
