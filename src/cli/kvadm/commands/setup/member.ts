import type { Client } from "../../../../client/client.ts";
import { KvdError } from "../../../../core/base/errors.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import type { Address } from "../../../../core/base/seams.ts";
import { formatEndpoint } from "../../../../core/base/text/endpoint-text.ts";
import type { Member } from "../../../../core/paxos/membership/membership.ts";
import type { MemberStep, MembersView } from "../../../../core/wire/member-messages.ts";
import { backupPrincipalOf } from "../../../../node/runtime/members/backup-principal.ts";
import { isAsWanted } from "../../../../node/runtime/members/next-membership.ts";
import { changeMemberKey, changeMembers, memberOfView } from "../../../../tools/members/change.ts";
import { untilVoter } from "../../../../tools/members/promotion.ts";
import { lastStepOf, type Replacement } from "../../../../tools/members/replacement.ts";
import { hasMajority, outageOf, type PolledMember, pollMembers } from "../../../../tools/monitor/poll.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { ExitCode } from "../../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { print, printResult, warn } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { accessOf, isEncrypted, keyOptionsOf } from "../../../shared/session/cluster-access.ts";
import { timeLimitOf, timeoutOf, withClient } from "../../../shared/session/session.ts";
import { ifMissingOption } from "../../../shared/syntax/if-missing.ts";
import { memberAddress, typedAddress } from "../../../shared/syntax/member-address.ts";
import { memberNamed } from "../../../shared/syntax/named-member.ts";
import { ProgressLine } from "../../../shared/terminal/progress-line.ts";
import { withCommandLock } from "../../command-lock.ts";
import { addAndWriteFile } from "../../members/addition.ts";
import { PAIR_OPTIONS } from "../../members/joiner-certificate.ts";
import { type MemberResult, resultOf, withGroupsOf } from "../../members/member-result.ts";
import { knownMembers, memberLines, memberRows } from "../../members/member-table.ts";
import { unusedNodeFiles } from "../../members/packaged-node.ts";
import { checkMove, refusePlainMove } from "../../members/reachability.ts";
import { checkFormerMember, confirmHalfDone } from "../../members/replacement.ts";
import { refuseRemovalDuringStop } from "../../members/stop-reservation.ts";
import { CA_OPTION, HOST_OPTION } from "../../secrets/certificate-options.ts";
import { endingCommands, removalAdvice } from "../../secrets/secrets-on-nodes.ts";
import { joinCommand } from "./member-join.ts";
import { keyCommand, trustCommand } from "./member-trust.ts";

const DRY_RUN = { type: "boolean", describe: "only show what would change" } as const;
const WAIT = {
  type: "boolean",
  describe: "wait until the new node is a voter; Ctrl-C cancels only the wait",
} as const;
const FILE_OPTIONS = {
  out: {
    type: "string",
    describe:
      "where to write the file for kvd init, - for stdout [NAME.node, or NAME.join in an unencrypted cluster]",
  },
  file: { alias: "f", type: "string", describe: "alias for --out" },
} as const;

const lsCommand: Command = {
  usage: "ls",
  describe: "list the members with their roles and lag",
  examples: [
    ["$0 member ls", "without quorum, shows one member's view and exits with code 1"],
    ["$0 member ls -o json", "for scripts"],
  ],
  run: list,
};

const addCommand: Command = {
  usage: "add <name> <address>",
  describe: "add a node to the cluster",
  details: "The node becomes a voter as soon as it has caught up.",
  positionals: {
    name: { type: "string", describe: "the new node's name" },
    address: { type: "string", describe: "the HOST:PORT that other members connect to" },
  },
  options: {
    learner: { type: "boolean", describe: "add it as a non-voting member, until kvadm member promote" },
    ...FILE_OPTIONS,
    ...CA_OPTION,
    ...HOST_OPTION,
    ...PAIR_OPTIONS,
    ...ifMissingOption("it is a member at this address, and has run or still has its file"),
    wait: WAIT,
    "dry-run": DRY_RUN,
  },
  examples: [
    [
      "$0 member add n2 10.0.0.2",
      "writes n2.node; copy it to /etc/kvd/ on that machine, and start kvd there",
    ],
    [
      "$0 member add n4 127.0.0.1:7404",
      "writes n4.join; then, on n4: kvd init --join n4.join --data-dir DIR",
    ],
    ["$0 member add n4 127.0.0.1:7404 --wait", "also wait until n4 is a voter"],
    ["$0 member add n4 10.0.0.4 --if-missing", "idempotent, for use in scripts"],
  ],
  run: add,
};

const promoteCommand: Command = {
  usage: "promote <name>",
  describe: "promote a caught-up learner to voter",
  positionals: { name: { type: "string", describe: "the learner" } },
  options: { "dry-run": DRY_RUN },
  examples: [["$0 member promote n4", "promote a node added with --learner"]],
  run: (run) => step(run, { kind: "promote", name: run.args.text("name") }),
};

const removeCommand: Command = {
  usage: "remove <name>",
  describe: "remove a node permanently",
  details: "The node exits and keeps its data directory.",
  positionals: { name: { type: "string", describe: "the member" } },
  options: { "dry-run": DRY_RUN },
  examples: [
    ["$0 member remove n3", "a leader transfers leadership first"],
    ["$0 member remove n3 --dry-run", "check that the remaining members can form a quorum"],
  ],
  run: (run) => step(run, { kind: "remove", name: run.args.text("name") }),
};

const replaceCommand: Command = {
  usage: "replace <old> <new> [address]",
  describe: "replace a member with a new node",
  details: "Repeat the command to resume an interrupted replacement.",
  positionals: {
    old: { type: "string", describe: "the member to remove" },
    new: { type: "string", describe: "the new node's name, which must differ from the old one" },
    address: { type: "string", describe: "the new node's HOST:PORT" },
  },
  options: {
    ...FILE_OPTIONS,
    ...CA_OPTION,
    ...HOST_OPTION,
    ...PAIR_OPTIONS,
    ...ifMissingOption("the replacement is complete; recreates NEW's file if it is missing"),
    wait: WAIT,
    yes: {
      type: "boolean",
      alias: "y",
      describe: "remove OLD without confirmation, even if NEW was already a voter",
    },
    "dry-run": DRY_RUN,
  },
  examples: [
    ["$0 member replace n3 n4 127.0.0.1:7404 --wait", "adds n4, waits until it is a voter, and removes n3"],
    ["$0 member replace n3 n4", "resume: remove n3 if n4 is a voter"],
  ],
  run: replace,
};

const updateCommand: Command = {
  usage: "update <name> <address>",
  describe: "change a member's address",
  positionals: {
    name: { type: "string", describe: "the member" },
    address: { type: "string", describe: "the HOST:PORT that other members connect to" },
  },
  options: { "dry-run": DRY_RUN },
  examples: [["$0 member update n1 db1.example:7400", "run before or after changing the machine's address"]],
  run: async (run) => {
    const address = await addressOf(run, run.args.text("address"));
    return step(run, { kind: "update", name: run.args.text("name"), address });
  },
};

const rotateKeyCommand: Command = {
  usage: "rotate-key <name>",
  describe: "rotate a running member's key pair",
  positionals: { name: { type: "string", describe: "the member" } },
  examples: [["$0 member rotate-key n1", "if its key may be compromised"]],
  run: rotateKey,
};

/** `kvadm member`. */
export const memberCommand: Command = {
  usage: "member",
  describe: "manage cluster membership",
  commands: [
    lsCommand,
    addCommand,
    joinCommand,
    promoteCommand,
    removeCommand,
    replaceCommand,
    updateCommand,
    rotateKeyCommand,
    keyCommand,
    trustCommand,
  ],
};

/** The node keeps its old pair until the membership has the new one, so an interrupted rotation can be repeated. */
function rotateKey(run: Run): Promise<Result> {
  return withClient(run, async (client) => {
    const name = run.args.text("name");
    const { address } = memberNamed((await client.operator.members()).membership, name);
    const { key, view } = await withCommandLock(run, client, `member ${name}`, async (checkLock) => {
      const key = await client.operator.changeKeys(address, { kind: "new-pair" });
      // The node discards unused pairs after further rotations.
      checkLock();
      return { key, view: await changeMemberKey(client.operator, name, key) };
    });
    return {
      kind: "member_key_rotated",
      json: { node: name, key: key.toHex(), epoch: view.membership.epoch, changed: true },
      text: `${name} has a new key: ${key.toHex()}\n`,
    };
  });
}

function list(run: Run): Promise<Result> {
  return withClient(run, async (client) => {
    const polled = await pollMembers(client, timeoutOf(run));
    const view = hasMajority(polled) ? await leadersView(client) : undefined;
    if (view === undefined) return listKnown(run, polled);
    const rows = memberRows(view, polled);
    const { epoch, nextNodeId } = view.membership;
    return {
      kind: "members",
      json: { epoch, settled: view.settled, next_id: nextNodeId, members: rows },
      text: memberLines(rows),
    };
  });
}

/** Undefined when no leader responds in time. */
async function leadersView(client: Client): Promise<MembersView | undefined> {
  try {
    return await client.operator.members();
  } catch (error) {
    if (error instanceof KvdError && error.failure.retryable) return undefined;
    throw error;
  }
}

/** Prints one member's view, then throws the reason there is no leader. */
function listKnown(run: Run, polled: readonly PolledMember[]): never {
  const known = knownMembers(polled);
  if (known !== undefined) {
    const members = known.rows.map((row) => ({ ...row, id: row.id ?? null, endpoint: row.endpoint ?? null }));
    const untold = { epoch: null, settled: false, next_id: null };
    printResult(run, {
      kind: "members",
      json: { ...untold, known_by: known.knownBy, members },
      text: [
        `no leader; this is the view of ${known.knownBy} and may be out of date\n`,
        memberLines(known.rows),
      ],
    });
  }
  const message = `${outageOf(polled) ?? "no leader responded in time"}; run kvadm doctor`;
  throw new ProgramError(message, { reason: "negative", code: "no_leader" });
}

async function add(run: Run): Promise<ExitCode> {
  const { args } = run;
  const name = args.text("name");
  const address = await addressOf(run, args.text("address"));
  const isLearner = args.flag("learner");
  if (isLearner && args.flag("wait"))
    throw usageError("--wait cannot be used with --learner: it waits until the node is a voter");
  const [unused] = (await isEncrypted(run)) ? [] : await unusedNodeFiles(run);
  if (unused !== undefined) throw usageError(`${unused.evidence}: first ${unused.remedy}`);
  return withClient(run, async (client) => {
    await addAndWriteFile(run, client, { kind: "add", name, address, vote: !isLearner });
    if (args.flag("wait") && !args.flag("dry-run")) await awaitVote(run, client, name);
    return EXIT_CODES.done;
  });
}

async function awaitVote(run: Run, client: Client, name: string): Promise<void> {
  using progress = new ProgressLine(run.terminal, () => performance.now());
  for await (const line of untilVoter(client, name, timeLimitOf(run))) progress.show(undefined, line);
  progress.clear();
  print(run, { note: `kvadm: ${name} has caught up and is now a voter\n` });
}

/** Makes a membership change that needs no follow-up. */
async function step(run: Run, wanted: MemberStep): Promise<Result> {
  const dryRun = run.args.flag("dry-run");
  return withClient(run, async (client) => {
    const { membership } = await client.operator.members();
    if (wanted.kind === "update" && wanted.address !== undefined) {
      const member = memberNamed(membership, wanted.name);
      if (!(await isEncrypted(run))) refusePlainMove(member, wanted.address);
      checkMove(run, { ...member, address: wanted.address }, membership.members);
    }
    const change = async (): Promise<MemberResult> => {
      const view = await changeMembers(client.operator, { step: wanted, dryRun });
      return resultOf(view, { step: wanted, dryRun, wasSo: isAsWanted(membership, wanted) });
    };
    return wanted.kind === "remove" ? removing(run, client, wanted.name, change) : change();
  });
}

/** A node's backup key can read everything, so it is revoked when the member is removed. */
async function removing(
  run: Run,
  client: Client,
  name: string,
  remove: () => Promise<MemberResult>,
): Promise<Result> {
  await refuseOwnRoot(run, name);
  const { membership, clusterId } = await client.operator.members();
  const member = membership.members.find((one) => one.name === name);
  await refuseRemovalDuringStop(client, name, timeoutOf(run));
  const commands = (await isEncrypted(run)) && endingCommands((await client.principals()).principals);
  const result = await withGroupsOf(run, client, name, remove);
  if (member === undefined || run.args.flag("dry-run")) return result;
  const id = backupPrincipalOf(member, clusterId);
  try {
    if ((await client.principals()).principals.some((one) => one.id === id)) await client.revokePrincipal(id);
  } catch (error) {
    if (!(error instanceof KvdError)) throw error;
    // The members also revoke it, and may already have done so.
    if (error.failure.code !== "principal_not_found")
      warn(
        run,
        `the backup key of ${name} is valid until the members revoke it; to do that now: kvadm key revoke ${id}`,
      );
  }
  if (!commands) return result;
  return {
    ...result,
    json: { ...result.json, secret_commands: commands },
    text: [result.text, { note: removalAdvice(name, commands) }],
  };
}

/** Root on a member loses its permissions partway through that member's removal, so it could not finish the command. */
async function refuseOwnRoot(run: Run, name: string): Promise<void> {
  if (keyOptionsOf(run, await accessOf(run)).root?.name !== name) return;
  throw usageError(
    `root's permissions on this machine end when ${name} is removed: run this on another member, or with an admin's --key-file`,
  );
}

async function replace(run: Run): Promise<Result | ExitCode> {
  const { args } = run;
  const [old, fresh] = [args.text("old"), args.text("new")];
  if (old === fresh)
    throw usageError(
      `the new node must not be named ${old}; to keep the name, run kvadm member remove ${old}, and then kvadm member add ${old} HOST:PORT`,
    );
  await refuseOwnRoot(run, old);
  return withClient(run, async (client) => {
    const view = await client.operator.members();
    const { members } = view.membership;
    const isHere = (name: string): boolean => members.some((member) => member.name === name);
    if (!isHere(fresh)) {
      if (!isHere(old)) throw usageError(`no member is named '${old}': there is nothing to replace`);
      const address = await addressOf(run, args.text("address"));
      await addAndWriteFile(run, client, { kind: "add", name: fresh, address, vote: true });
      if (args.flag("dry-run")) return EXIT_CODES.done;
    } else {
      if (args.has("address")) {
        refuseOtherAddress(memberOfView(view, fresh), await addressOf(run, args.text("address")));
      }
      if (!isHere(old)) await checkFormerMember(run, client.operator, view, { old, fresh });
      await confirmHalfDone(run, view, { old, fresh });
      const { address, role } = memberOfView(view, fresh);
      if (args.flag("if-missing") && role === "joining")
        await addAndWriteFile(run, client, { kind: "add", name: fresh, address, vote: true });
      else if (args.has("address") && role === "joining")
        print(run, {
          note: `kvadm: ${fresh} was added earlier; if it has no node file, repeat this with --if-missing\n`,
        });
    }
    if (args.flag("wait")) await awaitVote(run, client, fresh);
    return finishReplacing(run, client, { old, fresh }, view);
  });
}

function refuseOtherAddress({ name, address }: Member, named: Address): void {
  const [own, other] = [formatEndpoint(address), formatEndpoint(named)];
  if (own !== other) throw usageError(`${name} is already a member at ${own}, not at ${other}`);
}

async function finishReplacing(
  run: Run,
  client: Client,
  { old, fresh }: Replacement,
  before: MembersView,
): Promise<Result | ExitCode> {
  const dryRun = run.args.flag("dry-run");
  const removeOld = await lastStepOf(client.operator, { old, fresh }, before);
  if (removeOld === undefined) {
    const text = `${fresh} is not a voter yet; once it is: kvadm member replace ${old} ${fresh}\n`;
    return { kind: "replacement_pending", json: { old, new: fresh }, text, status: EXIT_CODES.negative };
  }
  const wanted: MemberStep = { kind: "remove", name: old };
  const wasSo = isAsWanted((await client.operator.members()).membership, wanted);
  return removing(run, client, old, async () =>
    resultOf(await removeOld(dryRun), { step: wanted, dryRun, wasSo }),
  );
}

async function addressOf(run: Run, text: string): Promise<Address> {
  return memberAddress(typedAddress(text), await isEncrypted(run));
}
