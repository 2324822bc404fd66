import type { Client } from "../../../client/client.ts";
import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import type { MemberStep, MembersView } from "../../../core/wire/member-messages.ts";
import { groupsInUse, pollGroups } from "../../../tools/monitor/group-poll.ts";
import { pollMembers } from "../../../tools/monitor/poll.ts";
import type { Run } from "../../shared/program/command.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import { timeoutOf } from "../../shared/session/session.ts";

/** The result of a membership change. */
export interface MemberResult extends Result {
  readonly json: Json;
  readonly text: string;
}

/** Removes a member, and adds the effects on its groups to the result. */
export async function withGroupsOf(
  run: Run,
  client: Client,
  name: string,
  remove: () => Promise<MemberResult>,
): Promise<MemberResult> {
  const poll = await pollGroups(client, await pollMembers(client, timeoutOf(run)));
  const groups = (poll === undefined ? [] : groupsInUse(poll))
    .filter(({ replicas }) => replicas.some((replica) => replica.name === name))
    .map(({ id }) => id);
  const result = await remove();
  if (groups.length === 0) return result;
  const which = `${groups.length === 1 ? "group" : "groups"} ${groups.join(", ")}`;
  const line = `the shards of ${which} ${run.args.flag("dry-run") ? "would" : "will"} move to new groups without ${name}, and lack one replica until then: see kvadm shard ls\n`;
  return { ...result, json: { ...result.json, groups }, text: `${result.text}${line}` };
}

export function resultOf(
  { membership }: MembersView,
  {
    step: made,
    dryRun,
    wasSo = false,
  }: { readonly step: MemberStep; readonly dryRun: boolean; readonly wasSo?: boolean },
): MemberResult {
  const members = membership.members.map(told);
  const change = { dry_run: dryRun, change: made.kind, node: made.name };
  const voters = membership.members.filter(({ role }) => role === "voter");
  const majority = Math.floor(voters.length / 2) + 1;
  const names = voters.map(({ name }) => name).join(", ");
  const verb = dryRun ? "would be" : "are";
  return {
    kind: "member_changed",
    json: { ...change, epoch: membership.epoch, members, changed: !dryRun && !wasSo },
    text: `${DONE[made.kind](made.name, dryRun)}; the voters ${verb} ${names}, and a majority is ${majority}\n`,
  };
}

const DONE: Readonly<Record<MemberStep["kind"], (name: string, dryRun: boolean) => string>> = {
  add: (name) => `${name} would be a non-voting member`,
  promote: (name, dryRun) => `${name} ${dryRun ? "would become a voter" : "votes"}`,
  remove: (name, dryRun) => `${name} ${dryRun ? "would no longer be" : "is no longer"} a member`,
  update: (name, dryRun) =>
    `${name} ${dryRun ? "would be" : "is"} expected at its new address: start it there`,
};

export function told({ id, name, address, role }: Member): Json {
  return { node: name, id, endpoint: formatEndpoint(address), role };
}

export function becomes({ role }: Member): string {
  return role === "joining" ? "and becomes a voter when it has caught up" : "until kvadm member promote";
}
