import type { Client } from "../../client/client.ts";
import type { Operator } from "../../client/operator.ts";
import type { RequestOptions } from "../../client/options.ts";
import { KvdError } from "../../core/base/errors.ts";
import { type GroupId, type NodeId, ROOT_GROUP } from "../../core/base/ids.ts";
import { groupOf, isInUse, type ShardMap } from "../../core/kv/shards/map.ts";
import type { ShardView } from "../../core/wire/clients/shard-codec.ts";
import type { GroupStatus } from "../../core/wire/status-messages.ts";
import { isRunning, outageOf, type PolledMember, pollAgain, votersOf } from "./poll.ts";

/** A member of a group, and its report on that group. */
export interface Replica {
  readonly name: string;
  /** Whether the node has left the cluster. */
  readonly isRemoved: boolean;
  /** Undefined if the node is unreachable or has not opened the group yet. */
  readonly status: GroupStatus | undefined;
}

/** A group's state, derived from node statuses. */
export interface PolledGroup {
  readonly id: GroupId;
  /** For the root group, its voters. */
  readonly replicas: readonly Replica[];
  /** A group that was declared lost needs only its survivor, if it has one. */
  readonly hasMajority: boolean;
  /** The reachable member that a majority follows. */
  readonly leader: string | undefined;
  /** The report from the member with the highest applied slot. */
  readonly best: GroupStatus | undefined;
}

/** The map, and its groups with the root group first. */
export interface GroupPoll {
  readonly map: ShardMap;
  readonly groups: readonly PolledGroup[];
}

/** A group polled directly, so that member statuses include its roles and slots. */
export interface AskedGroup {
  readonly id: GroupId;
  readonly operator: Operator;
  readonly members: readonly PolledMember[];
}

/** `home` or `group 3`. */
export function groupName(id: GroupId): string {
  return id === ROOT_GROUP ? "home" : `group ${id}`;
}

/** `home` or `3`, for a table. */
export function groupCell(id: GroupId): string {
  return id === ROOT_GROUP ? "home" : `${id}`;
}

/** Unreachable group members that could be started. */
export function awayNames({ replicas }: PolledGroup): string {
  return replicas.flatMap(({ name, status, isRemoved }) => (status || isRemoved ? [] : [name])).join(", ");
}

/** Operator advice for a non-root group that has lost quorum. */
export function lostMajorityAdvice(map: ShardMap, group: PolledGroup): string {
  const { id, best } = group;
  const away = awayNames(group);
  const isCancellable = dueTo(map, id) && groupOf(map, id)?.isLost !== true;
  const isEmpty = map.prefixes.every(({ owners }) => !owners.includes(id));
  const verb = best === undefined && !isEmpty ? "abandon" : "recover";
  return [
    away === "" ? "" : `start ${away}; `,
    isCancellable ? "or cancel the moves with kvadm shard cancel; " : "",
    `if the members are permanently lost, kvadm group ${verb} ${id} shows what would be lost and asks for confirmation`,
  ].join("");
}

function dueTo({ prefixes }: ShardMap, id: GroupId): boolean {
  return prefixes.some(({ owners, targets }) =>
    targets.some((to, shard) => to === id && owners[shard] !== id),
  );
}

/** The non-root groups that have shards or are about to receive some. */
export function groupsInUse({ map, groups }: GroupPoll): readonly PolledGroup[] {
  return groups.filter(({ id }) => id !== ROOT_GROUP && isInUse(map, id));
}

/** A group may still list a removed node whose name is no longer known. */
export function nodeName({ nodes }: Pick<ShardView, "nodes">, id: NodeId): string {
  return nodes.find((node) => node.id === id)?.name ?? `removed-${id}`;
}

/** Whether any node knows of a non-root group. */
export function isSharded(members: readonly PolledMember[]): boolean {
  return members.some(({ status }) => status?.groups !== undefined);
}

/** Polls the groups without waking idle ones. Undefined when there is only the root group, or when the root group cannot serve the map. */
export async function pollGroups(
  client: Client,
  members: readonly PolledMember[],
  options: RequestOptions = {},
): Promise<GroupPoll | undefined> {
  if (!isSharded(members) || outageOf(members) !== undefined) return undefined;
  try {
    return groupPoll(await client.shards.view(options), members);
  } catch (error) {
    if (error instanceof KvdError && error.failure.retryable) return undefined;
    throw error;
  }
}

/** Joins the map with the statuses of the nodes. */
export function groupPoll(view: ShardView, members: readonly PolledMember[]): GroupPoll {
  const { map } = view;
  const home = { id: ROOT_GROUP, names: votersOf(members).map(({ name }) => name) };
  const others = map.groups.map(({ id, members: ids }) => ({
    id,
    names: ids.map((node) => nodeName(view, node)),
  }));
  return { map, groups: [home, ...others].map(({ id, names }) => polledGroup(id, names, members)) };
}

function polledGroup(id: GroupId, names: readonly string[], members: readonly PolledMember[]): PolledGroup {
  const nodeOf = (name: string) => members.find((member) => member.name === name)?.status;
  const running = members.filter((member) => names.includes(member.name) && isRunning(member));
  const hidden = running.filter(({ status }) => status === undefined);
  const replicas = names.map((name) => ({
    name,
    isRemoved: members.every((member) => member.name !== name),
    status: nodeOf(name)?.groups?.find((one) => one.id === id),
  }));
  const reports = replicas.flatMap(({ status }) => status ?? []);
  const isMajority = ({ length }: readonly unknown[]): boolean => 2 * length > names.length;
  // A member unreachable only from this host is assumed to follow the leader that the others report.
  const leader = running.find(({ name, status }) => {
    const followers = reports.filter((one) => one.leader === name);
    const own = replicas.find((one) => one.name === name)?.status;
    const claims = status === undefined ? followers.length > 0 : own?.leader === name;
    return claims && isMajority([...followers, ...hidden]);
  });
  return {
    id,
    replicas,
    hasMajority: (id !== ROOT_GROUP && names.length === 0) || isMajority(running),
    leader: leader?.name,
    best: reports.toSorted((left, right) => right.applied - left.applied)[0],
  };
}

/** Polls a group's members, which wakes the group. `all` is a poll of the whole cluster. */
export async function askGroup(
  client: Client,
  { id, replicas }: Pick<PolledGroup, "id" | "replicas">,
  all: readonly PolledMember[],
  timeoutMs?: number,
): Promise<AskedGroup> {
  if (id === ROOT_GROUP) return { id, operator: client.operator, members: all };
  const operator = client.shards.operator(id);
  const own = all.filter(({ name }) => replicas.some((replica) => replica.name === name));
  // A node that has not opened the group yet forwards the request to another member.
  const members = (await pollAgain(operator, own, timeoutMs)).map((member) =>
    member.status?.name === member.name ? member : { ...member, status: undefined },
  );
  return { id, operator, members };
}
