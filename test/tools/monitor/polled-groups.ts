import type { GroupId, NodeId } from "../../../src/core/base/ids.ts";
import { textBytes } from "../../../src/core/kv/key-text.ts";
import { ALL_HOME, EMPTY_MAP } from "../../../src/core/kv/shards/map.ts";
import type { ShardView } from "../../../src/core/wire/clients/shard-codec.ts";
import type { GroupStatus } from "../../../src/core/wire/status-messages.ts";
import type { PolledMember } from "../../../src/tools/monitor/poll.ts";
import { polled } from "../../framework/fixtures/polled.ts";

const ONE = 1 as GroupId;
const owners = ALL_HOME.map(() => ONE);

/** Five nodes. Group 1, on the first three, has all of `users/`. */
export const VIEW: ShardView = {
  nodes: [1, 2, 3, 4, 5].map((id) => ({ id: id as NodeId, name: `n${id}`, host: "127.0.0.1", port: id })),
  map: {
    ...EMPTY_MAP,
    epoch: 4,
    nextGroup: 2 as GroupId,
    groups: [{ id: ONE, members: [1, 2, 3] as NodeId[], isPinned: false, isRetired: false }],
    prefixes: [{ prefix: textBytes("users/"), owners, targets: owners }],
  },
};

/** The five nodes, with what each says about group 1. By default it follows n1. */
export function reporting(
  reports: Readonly<Record<string, Partial<GroupStatus> | "silent">>,
): readonly PolledMember[] {
  const voters = VIEW.nodes.map(({ name }) => name);
  const metrics = new Map([["groups_max", 256]]);
  return polled(voters.map(() => ({ status: { voters }, measures: { figures: metrics } }))).map((member) => {
    const report = reports[member.name];
    if (report === "silent") return { ...member, status: undefined };
    const group = {
      id: ONE,
      leader: "n1",
      chosen: 20_000,
      applied: 20_000,
      requests: 0,
      ...report,
    } as GroupStatus;
    return { ...member, status: { ...member.status, groups: [group] } };
  });
}
