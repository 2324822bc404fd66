import type { Client } from "../../../client/client.ts";
import { present } from "../../../core/base/assert.ts";
import { type GroupId, ROOT_GROUP } from "../../../core/base/ids.ts";
import { knownGroup, parseGroup } from "../../../system/text/shard-text.ts";
import { type AskedGroup, askGroup, groupPoll } from "../../../tools/monitor/group-poll.ts";
import { awaitMembers, type PolledMember } from "../../../tools/monitor/poll.ts";
import type { Run } from "../../shared/program/command.ts";
import { timeoutOf } from "../../shared/session/session.ts";

export const GROUP_OPTION = {
  group: {
    type: "string",
    describe: "in a sharded cluster: the group number [the root group]",
  },
} as const;

export function groupOption({ args }: Run): GroupId {
  return parseGroup(args.optionalText("group") ?? "home");
}

/** Polls the members of `--group`. Waits for busy members until enough have responded; by default it does not wait. */
export async function askNamedGroup(
  run: Run,
  client: Client,
  isEnough: (members: readonly PolledMember[]) => boolean = () => true,
): Promise<AskedGroup> {
  const id = groupOption(run);
  const members = await awaitMembers(client, timeoutOf(run), isEnough);
  if (id === ROOT_GROUP) return { id, operator: client.operator, members };
  const { map, groups } = groupPoll(await client.shards.view(), members);
  knownGroup(map, id);
  return askGroup(
    client,
    present(
      groups.find((group) => group.id === id),
      "a poll has every group",
    ),
    members,
    timeoutOf(run),
  );
}
