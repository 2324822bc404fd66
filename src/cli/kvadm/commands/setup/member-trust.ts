import type { Client } from "../../../../client/client.ts";
import { present } from "../../../../core/base/assert.ts";
import { usageError } from "../../../../core/base/program-error.ts";
import type { Address } from "../../../../core/base/seams.ts";
import { readNodeKeys } from "../../../../node/settings/directory-security.ts";
import { keyOf } from "../../../../node/settings/node-keys-text.ts";
import { ticks } from "../../../../system/io/system-timers.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { print } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { localNodeOf } from "../../../shared/session/local-node.ts";
import { openRootClient, type Root } from "../../../shared/session/root-client.ts";
import { timeLimitOf, timeoutOf } from "../../../shared/session/session.ts";
import { typedAddress } from "../../../shared/syntax/member-address.ts";

/** The default time allowed for the peer to dial again, and for an election. */
const REJOIN_MS = 30_000;
const POLL_MS = 200;

/** `kvadm member key`. */
export const keyCommand: Command = {
  usage: "key",
  describe: "print the local node's public key",
  examples: [["$0 member key", "as root on a member; kvadm member trust takes this key"]],
  run: showKey,
};

/** `kvadm member trust KEY`. */
export const trustCommand: Command = {
  usage: "trust <key>",
  describe: "approve a peer at a node whose peers were all replaced",
  details:
    "Run it as root on the node that has the unknown_peer alarm; it needs no quorum. The node accepts that peer's member list and data, " +
    "so take the key from a machine that you know to be a current member. Exits with code 7 if the node has not rejoined by the timeout, 30 s by default.",
  positionals: { key: { type: "string", describe: "the peer's public key, from kvadm member key" } },
  examples: [['$0 member trust "$(ssh root@n4 kvadm member key)"', "rejoin the cluster through n4"]],
  run: trust,
};

async function showKey(run: Run): Promise<Result> {
  const { name, keysPath } = await localRootOf(run);
  const key = present(readNodeKeys(keysPath).pairs[0], "a node has a key pair").publicKey.toHex();
  return { kind: "member_key", json: { node: name, key }, text: `${key}\n` };
}

async function trust(run: Run): Promise<Result> {
  const key = keyOf(run.args.text("key"));
  if (key === undefined)
    throw usageError("the key must be 64 hexadecimal digits; kvadm member key prints it on a current member");
  const { address, ...root } = await localRootOf(run);
  await using client = await openRootClient({ endpoints: [address], timeoutMs: timeoutOf(run) }, root);
  await client.operator.trustPeer(address, key);
  print(run, { note: `kvadm: ${root.name} trusts the peer; waiting for it to rejoin\n` });
  const rejoined = await findsLeader(client, address, timeLimitOf(run) ?? REJOIN_MS);
  return {
    kind: "peer_trusted",
    json: { node: root.name, key: key.toHex(), rejoined },
    text: rejoined
      ? `${root.name} has rejoined the cluster\n`
      : `${root.name} is still catching up, or the cluster has no leader; see kvadm status on the peer\n`,
    status: rejoined ? EXIT_CODES.done : EXIT_CODES.unhealthy,
  };
}

/** A node names the leader only once its own log lists that member. */
async function findsLeader(client: Client, address: Address, waitMs: number): Promise<boolean> {
  for await (const _ of ticks({ everyMs: POLL_MS, forMs: waitMs }))
    if ((await client.status(address)).leader !== undefined) return true;
  return false;
}

/** Ignores the current context and the environment's endpoints, because only the node's own keys work without a quorum. */
async function localRootOf({ args, terminal }: Run): Promise<Root & { readonly address: Address }> {
  const flag = ["endpoints", "key-file", "context"].find((one) => args.has(one));
  if (flag !== undefined)
    throw usageError(`this command applies only to the local node: run it as root there, without --${flag}`);
  const local = await localNodeOf(terminal);
  if (local === undefined)
    throw usageError(
      "no readable data directory was found: run this as root on the node, or set KVD_SERVER_DATA_DIR",
    );
  const { name, keysPath, endpoints } = local;
  if (keysPath === undefined)
    throw usageError(`${name} is unencrypted: it has no key, and accepts every peer`);
  return { name, keysPath, address: typedAddress(present(endpoints[0], "a node has an endpoint")) };
}
