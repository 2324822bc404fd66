import { resolve } from "node:path";
import { usageError } from "../../core/base/program-error.ts";
import { formatEndpoint } from "../../core/base/text/endpoint-text.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import { isSameAddress, type MovedMember, placeOf } from "../../node/runtime/base/roster.ts";
import { formatMoved, parseMoved } from "../../node/settings/moved-text.ts";
import { readMovedMembers, writeMovedMembers } from "../../node/storage/directory/text-files.ts";
import { readIdentity } from "../../node/storage/offline/offline-log.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import type { Command, Run } from "../shared/program/command.ts";
import type { Result } from "../shared/program/result.ts";
import { inNodeDirectory } from "../shared/settings/denied-file.ts";
import { typedAddress } from "../shared/syntax/member-address.ts";
import { memberNamed } from "../shared/syntax/named-member.ts";

/** `kvd move`: for a cluster whose members all changed address and cannot find each other. */
export const moveCommand: Command = {
  usage: "move <members..>",
  describe: "update member addresses on a stopped node",
  details: "Run this on each machine.",
  positionals: {
    members: { type: "string", array: true, describe: "NAME=HOST:PORT of each member that moved" },
  },
  options: { "data-dir": { type: "string", describe: "the node's directory; or KVD_SERVER_DATA_DIR" } },
  examples: [
    ["$0 move n1=10.1.0.1 n2=10.1.0.2 n3=10.1.0.3 --data-dir /var/lib/kvd/main", "then start the node"],
  ],
  run: move,
};

async function move({ args, terminal }: Run): Promise<Result> {
  const directory = args.optionalText("data-dir") ?? terminal.environment["KVD_SERVER_DATA_DIR"];
  if (directory === undefined) throw usageError("--data-dir is missing: specify the node's data directory");
  return inNodeDirectory(resolve(directory), async (path) => {
    const { membership } = await readIdentity(path, new SystemCrypto());
    const moved = args.texts("members").map((text) => parseMove(text, membership));
    const earlier = parseMoved(readMovedMembers(path));
    refuseTaken(moved, membership, earlier);
    const changed = moved.some(
      ({ name, from, to }) => !isSameAddress(earlier.find((one) => one.name === name)?.to ?? from, to),
    );
    const isNews = ({ name }: MovedMember): boolean => moved.every((one) => one.name !== name);
    await writeMovedMembers(path, formatMoved([...earlier.filter(isNews), ...moved]));
    const members = moved.map(({ name, to }) => ({ name, address: formatEndpoint(to) }));
    return {
      kind: "move",
      json: { members, changed },
      text: [
        members.map(({ name, address }) => `${name} is at ${address}\n`),
        {
          note: "if the node's settings contain its old address, as listen or etcd.advertise may, change that too\n",
        },
      ],
    };
  });
}

function parseMove(text: string, membership: Membership): MovedMember {
  const [name = "", endpoint = ""] = text.split(/=(.*)/s);
  const to = typedAddress(endpoint, `'${text}'`, "NAME=HOST:PORT");
  return { name, from: memberNamed(membership, name).address, to };
}

function refuseTaken(
  moved: readonly MovedMember[],
  { members }: Membership,
  earlier: readonly MovedMember[],
): void {
  const staying = members.filter(({ name }) => moved.every((one) => one.name !== name));
  for (const { name, to } of moved) {
    const neighbour = [
      ...staying.map((one) => ({ name: one.name, to: placeOf(one, earlier) })),
      ...moved.filter((one) => one.name !== name),
    ].find((one) => isSameAddress(one.to, to));
    if (neighbour === undefined) continue;
    throw usageError(`${name} cannot use ${formatEndpoint(to)}: ${neighbour.name} already has that address`);
  }
}
