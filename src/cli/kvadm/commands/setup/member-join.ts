import { plannedMember } from "../../../../node/settings/node-file.ts";
import { requireEngine } from "../../../../system/io/lmdb-engine.ts";
import { parseDuration } from "../../../../system/text/duration.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { Result } from "../../../shared/program/result.ts";
import { isEncrypted } from "../../../shared/session/cluster-access.ts";
import { locationOf } from "../../../shared/settings/new-node.ts";
import { compareWithCluster, refuseOtherNode } from "../../members/existing-directory.ts";
import { JoinDirectory } from "../../members/join-directory.ts";
import { PAIR_OPTIONS } from "../../members/joiner-certificate.ts";
import { type Joined, type Joiner, Joining } from "../../members/joining.ts";
import { becomes, told } from "../../members/member-result.ts";
import { OWN_OPTIONS, OWN_POSITIONALS, ownMemberOf, withOwnHosts } from "../../members/own-member.ts";
import { CA_OPTION } from "../../secrets/certificate-options.ts";

const LOST_AFTER = "30s";

/** `kvadm member join`: runs on the machine of the new node. */
export const joinCommand: Command = {
  usage: "join [name] [address]",
  describe: "join this machine's empty data directory to a running cluster",
  details:
    "Adds a new member, or replaces a lost one with the same name and address, and creates its data directory. " +
    "Run it on that node's machine, before kvd starts. It is safe to interrupt and to repeat. A directory that already holds " +
    "a node is left unchanged, and a removed member's is renamed. Without a quorum, it waits until --timeout, by default forever. " +
    "Exits with code 8 if the member is running, or if the directory holds another node. " +
    "An encrypted cluster requires an admin's key, and the CA or --cert for TLS.",
  positionals: OWN_POSITIONALS,
  options: {
    ...OWN_OPTIONS,
    learner: { type: "boolean", describe: "join as a non-voting member, until kvadm member promote" },
    "lost-after": {
      type: "string",
      describe: `how long a member must stay down before it is replaced; or KVD_LOST_AFTER [${LOST_AFTER}]`,
    },
    "own-settings": {
      type: "boolean",
      describe:
        "inherit no settings or host names from the other members, because a tool configures every node",
    },
    "wait-for-key": { type: "boolean", describe: "wait if the key file does not exist yet" },
    ...CA_OPTION,
    ...PAIR_OPTIONS,
  },
  examples: [
    [
      "$0 member join n3 10.0.0.3 --data-dir /var/lib/kvd/main -E 10.0.0.1,10.0.0.2 --key-file prod/admin.key",
      "on a new or reinstalled machine; then start kvd",
    ],
    [
      "$0 member join --own-settings --wait-for-key",
      "in an init container, configured by environment variables",
    ],
  ],
  run: (run) => join(withOwnHosts(run)),
};

async function join(run: Run): Promise<Result> {
  // The cluster must not gain a member that cannot start.
  requireEngine();
  const joiner = await joinerOf(run);
  const directory = new JoinDirectory(run, (await locationOf(run)).directory);
  if (await directory.holdsNode()) {
    await refuseOtherNode(joiner, directory);
    await compareWithCluster(run, joiner, directory);
  }
  const joined = await new Joining(run, joiner, directory).complete();
  if (joined !== undefined) return resultOf(joined, directory);
  // Another command may have created the directory meanwhile.
  await refuseOtherNode(joiner, directory);
  return unchanged(joiner, directory);
}

async function joinerOf(run: Run): Promise<Joiner> {
  const { args, terminal } = run;
  const isSecure = await isEncrypted(run);
  const lostAfter = args.optionalText("lost-after") ?? (terminal.environment["KVD_LOST_AFTER"] || LOST_AFTER);
  return {
    step: { kind: "add", ...(await ownMemberOf(run, isSecure)), vote: !args.flag("learner") },
    isEncrypted: isSecure,
    lostAfterMs: parseDuration(lostAfter, args.has("lost-after") ? "--lost-after" : "KVD_LOST_AFTER"),
  };
}

function unchanged({ step }: Joiner, { path }: JoinDirectory): Result {
  return {
    kind: "member_joined",
    json: { node: step.name, directory: path, outcome: "unchanged", changed: false },
    text: `${path} already holds a node: unchanged\n`,
  };
}

function resultOf({ plan, isReplacement }: Joined, { path }: JoinDirectory): Result {
  const member = plannedMember(plan);
  const outcome = isReplacement ? "replaced" : "added";
  return {
    kind: "member_joined",
    json: { ...told(member), directory: path, outcome, certificate: plan.tls !== undefined, changed: true },
    text: [
      `${member.name} was ${outcome}: it is a non-voting member, ${becomes(member)}\n`,
      `next, start kvd with the data directory ${path}\n`,
    ],
  };
}
