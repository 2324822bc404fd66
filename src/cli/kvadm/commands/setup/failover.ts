import type { Client } from "../../../../client/client.ts";
import type { Operator } from "../../../../client/operator.ts";
import { unreachable } from "../../../../core/base/assert.ts";
import { KvdError } from "../../../../core/base/errors.ts";
import { ROOT_GROUP } from "../../../../core/base/ids.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import type { NodeStatus } from "../../../../core/wire/status-messages.ts";
import {
  hasLeader,
  hasMajority,
  leaderOf,
  NODE_TIMEOUT_MS,
  outageOf,
  type PolledMember,
  pollAgain,
  votersOf,
} from "../../../../tools/monitor/poll.ts";
import { takeoverObstacle } from "../../../../tools/monitor/takeover.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../../shared/program/exit-codes.ts";
import { print, printResult, warn } from "../../../shared/program/output.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { askNamedGroup, GROUP_OPTION, groupOption } from "../../shards/group-option.ts";

/** `kvadm failover [--to NODE]`: transfers leadership without waiting for an election. */
export const failoverCommand: Command = {
  usage: "failover",
  describe: "transfer leadership to another node",
  options: {
    to: { type: "string", describe: "the new leader; defaults to the most up-to-date node" },
    force: { type: "boolean", describe: "start an election if no leader responds" },
    "dry-run": { type: "boolean", describe: "only show what would happen" },
    ...GROUP_OPTION,
  },
  examples: [
    ["$0 failover --to n2", "make n2 the leader"],
    ["$0 failover --force", "start an election on the most up-to-date reachable node"],
    ["$0 failover --force --to n3 --dry-run", "preview it"],
  ],
  run: failover,
};

async function failover(run: Run): Promise<ExitCode> {
  const to = run.args.optionalText("to") ?? "";
  if (to === "" && run.args.has("to")) throw usageError("--to requires a node name");
  const id = groupOption(run);
  const leads = await withClient(run, async (client) => {
    await client.ping();
    const group = id === ROOT_GROUP ? undefined : await askNamedGroup(run, client);
    const names = (group ?? client).members.map((member) => member.name);
    if (to !== "" && !names.includes(to)) {
      throw usageError(`no member is named '${to}'; the members are ${names.join(", ")}`);
    }
    if (run.args.flag("force")) return force(run, client, to);
    if (run.args.flag("dry-run")) return describeHandOver(run, client, to);
    if (to === "" && names.length === 1) {
      const message = `${names[0]} is the only member and remains the leader; add another with kvadm member add`;
      throw new ProgramError(message, { reason: "negative", code: "only_member" });
    }
    if (to !== "") await warnOfUncertainty(run, client, to);
    return (group ?? client).operator
      .handOver(to)
      .catch((error: unknown) => withCause(run, client, to, error));
  });
  if (leads === undefined) return EXIT_CODES.done;
  printResult(run, { kind: "handed_over", json: { node: leads }, text: `${leads} leads\n` });
  if (id !== ROOT_GROUP)
    print(run, {
      note: "kvadm: the cluster balances group leaders automatically, and may reverse this transfer\n",
    });
  if (to === "" || leads === to) return EXIT_CODES.done;
  const message = `${to} did not become the leader: it was behind or did not respond in time; try again`;
  throw new ProgramError(message, { reason: "negative", code: "not_leader" });
}

/** A node reports only a timeout, or that it is not the leader, so query the members for the cause. */
async function withCause(run: Run, client: Client, to: string, error: unknown): Promise<never> {
  if (!(error instanceof KvdError) || !error.failure.retryable) throw error;
  const message = await askNamedGroup(run, client).then(
    ({ members }) => causeOf(members, to),
    () => undefined,
  );
  throw message === undefined ? error : new KvdError({ ...error.failure, message });
}

/** Why a transfer to this member, or to any if `to` is empty, has failed. Undefined if the poll does not show it. */
export function causeOf(members: readonly PolledMember[], to: string): string | undefined {
  const outage = outageOf(members);
  if (outage !== undefined) return `${outage}; run kvadm doctor for recovery steps`;
  const leader = leaderOf(members);
  if (leader === undefined || leader.name === to) return undefined;
  const targets = members.filter(({ name }) => (to === "" ? name !== leader.name : name === to));
  const causes = targets.map(({ name }) => {
    const reach = reachOf(members, leader, name);
    return (
      takeoverObstacle(members, name) ??
      (reach.kind === "reached" ? `${name} did not catch up or respond in time` : reach.why)
    );
  });
  return `${causes.join("; ")}; ${leader.name} is the leader. Check kvadm status, and try again`;
}

/** Waits for the target member, but not for others: a stalled member is often the reason for a failover. */
function awaitSides(run: Run, client: Client, to: string, isReady: typeof hasLeader) {
  const isSilent = ({ name, status }: PolledMember): boolean => name === to && status === undefined;
  return askNamedGroup(run, client, (members) => isReady(members) && !members.some(isSilent));
}

/** Throws if the node is certainly unreachable, and only warns if that is likely. */
async function warnOfUncertainty(run: Run, client: Client, to: string): Promise<void> {
  const { operator, members } = await awaitSides(run, client, to, hasLeader);
  const leader = leaderOf(members);
  const doubt = leader && (await concernOf(run, operator, { members, leader, to }));
  if (doubt !== undefined) warn(run, `${doubt}; asking it to take over anyway`);
}

/** Returns the reason a leadership transfer may fail, if any. Throws if it is certain to fail. */
async function concernOf(
  run: Run,
  operator: Operator,
  { members, leader, to }: { members: readonly PolledMember[]; leader: PolledMember; to: string },
): Promise<string | undefined> {
  if (to === "" || to === leader.name) return undefined;
  const reach = await lookAtReach(operator, members, { leader, to, timeoutMs: timeoutOf(run) });
  switch (reach.kind) {
    case "reached":
      return takeoverObstacle(members, to);
    case "doubtful":
      return takeoverObstacle(members, to) ?? reach.why;
    case "away": {
      const message = `${reach.why}: it cannot take over; start it, or check its connectivity with kvadm doctor`;
      throw new ProgramError(message, { reason: "notApplied", code: "no_answer" });
    }
    default:
      return unreachable(reach);
  }
}

/** Returns the new leader, or undefined for a dry run. */
async function force(run: Run, client: Client, to: string): Promise<string | undefined> {
  // The election itself waits for a majority, so one voter is enough here.
  const { operator, members } = await awaitSides(run, client, to, (polled) =>
    votersOf(polled).some(({ status }) => status !== undefined),
  );
  const outage = outageOf(members);
  if (outage === undefined) {
    const message =
      `${leaderOf(members)?.name ?? "a node"} is the leader and is responding, so there is nothing to force: ` +
      "kvadm failover without --force transfers leadership without failing requests";
    throw new ProgramError(message, { reason: "negative", code: "leader_answers" });
  }
  const candidate = to === "" ? mostAdvanced(votersOf(members)) : members.find(({ name }) => name === to);
  if (candidate?.status === undefined) {
    const message = `${to} does not answer, and cannot start an election`;
    throw new ProgramError(message, { reason: "notApplied", code: "no_answer" });
  }
  if (!run.args.flag("dry-run")) {
    if (!hasMajority(members))
      warn(run, `${outage}; ${candidate.name} can win only if a majority returns within --timeout`);
    return operator.stand(candidate.address);
  }
  printResult(run, {
    kind: "handed_over",
    json: { dry_run: true, node: candidate.name, outage },
    text: `${candidate.name} would be asked to start an election; ${outage}\n`,
  });
  return undefined;
}

async function describeHandOver(run: Run, client: Client, to: string): Promise<undefined> {
  const { operator, members } = await awaitSides(run, client, to, hasLeader);
  const leader = leaderOf(members);
  const outage = outageOf(members);
  if (leader === undefined || outage !== undefined) {
    const next = hasMajority(members) ? "start an election with kvadm failover --force" : "run kvadm doctor";
    const message = `${outage ?? "no leader"}; ${next}`;
    throw new ProgramError(message, { reason: "negative", code: "no_leader" });
  }
  const others = members.filter(({ name }) => name !== leader.name).map(({ name }) => name);
  const target = to === "" ? `the most up-to-date of ${others.join(", ")}` : to;
  const doubt = await concernOf(run, operator, { members, leader, to });
  const told = { dry_run: true, from: leader.name, node: to === "" ? null : to, doubt: doubt ?? null };
  printResult(run, {
    kind: "handed_over",
    json: told,
    text:
      to === leader.name || others.length === 0
        ? `${leader.name} would remain the leader\n`
        : `${leader.name} would transfer leadership to ${target}${doubt === undefined ? "" : `; but ${doubt}`}\n`,
  });
  return undefined;
}

/** The reachable member that has learned the most slots. */
function mostAdvanced(members: readonly PolledMember[]): PolledMember | undefined {
  const chosenOf = ({ status }: PolledMember): number => status?.chosen ?? -1;
  return members.toSorted((left, right) => chosenOf(right) - chosenOf(left))[0];
}

/** Whether the target of a leadership transfer is reachable. */
type Reach =
  | { readonly kind: "reached" }
  /** Reachable from the leader or from this client, but not both. It may be starting or stopping. */
  | { readonly kind: "doubtful"; readonly why: string }
  /** Unreachable from both, so it cannot become the leader. */
  | { readonly kind: "away"; readonly why: string };

/** The two sides of a leadership transfer, and the timeout of the poll that found them. */
interface HandOverSides {
  readonly leader: PolledMember;
  /** The name of a member, which is not the leader. */
  readonly to: string;
  readonly timeoutMs: number;
}

/** Checks whether the leader and this client can reach the member. If it does not respond, polls the leader again. */
async function lookAtReach(
  client: Pick<Client, "status">,
  members: readonly PolledMember[],
  { leader, to, timeoutMs }: HandOverSides,
): Promise<Reach> {
  const isSilent = members.some(({ name, status }) => name === to && status === undefined);
  // A shorter poll does not prove that the member is unresponsive.
  if (!isSilent || timeoutMs < NODE_TIMEOUT_MS) return reachOf(members, leader, to);
  const [later] = await pollAgain(client, [leader]);
  return reachOf(members, leader, to, later?.status);
}

/**
 * Judges reachability from existing responses. `later` is the leader's status after several heartbeats. A link
 * outlives its peer, so it counts only if some of those were acknowledged.
 */
export function reachOf(
  members: readonly PolledMember[],
  leader: PolledMember,
  to: string,
  later?: NodeStatus,
): Reach {
  const answers = members.some(({ name, status }) => name === to && status !== undefined);
  const first = linkTo(leader.status, to);
  const last = later === undefined ? first : linkTo(later, to);
  const isMute = later !== undefined && first?.path !== undefined && first.path.acked === last?.path?.acked;
  const isHeard = last?.up === true && !isMute;
  const silent = `${to} does not answer`;
  const apart = `the leader ${leader.name} receives no messages from it`;
  if (answers && isHeard) return { kind: "reached" };
  if (!answers && !isHeard) return { kind: "away", why: `${silent}, and ${apart}` };
  return { kind: "doubtful", why: answers ? `${to} answers, but ${apart}` : silent };
}

function linkTo(status: NodeStatus | undefined, name: string): NodeStatus["peers"][number] | undefined {
  return status?.peers.find((peer) => peer.name === name);
}
