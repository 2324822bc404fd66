import type { Operator } from "../../../../client/operator.ts";
import { formatBallot, type Slot, slot } from "../../../../core/base/ids.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import type { LogPage, SlotItem } from "../../../../core/wire/reply-messages.ts";
import { formatTable } from "../../../../system/text/table.ts";
import { leaderOf, memberNamed, type PolledMember } from "../../../../tools/monitor/poll.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { Json, Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { askNamedGroup, GROUP_OPTION } from "../../shards/group-option.ts";

const SLOTS_SHOWN = 20;
const SLOTS_MAX = 100_000;

const listLog: Command = {
  usage: "ls [node]",
  describe: "list a running node's log slots",
  details: "Lists the latest slots unless --from is given. Keys and values are not shown.",
  positionals: { node: { type: "string", describe: "the node's name; by default the leader" } },
  options: {
    from: { type: "string", describe: "the first slot to list" },
    to: { type: "string", describe: "the last slot to list" },
    limit: { type: "string", describe: `the maximum number of slots [${SLOTS_SHOWN}]` },
    ...GROUP_OPTION,
  },
  examples: [
    ["$0 log ls", "recent proposals: ballot, size, operations"],
    ["$0 log ls n2 --from 1200 --to 1300 --limit 101", "list a range of slots from n2's log"],
  ],
  run: list,
};

/** `kvadm log`: lists a node's log, slot by slot. */
export const logCommand: Command = {
  usage: "log",
  describe: "inspect a running node's log",
  commands: [listLog],
};

/** The requested slots of one node's log. */
interface Listed extends Pick<LogPage, "firstKept" | "chosen" | "end"> {
  readonly slots: readonly SlotItem[];
}

async function list(run: Run): Promise<Result> {
  const from = run.args.integer("from", 0, Number.MAX_SAFE_INTEGER);
  const to = run.args.integer("to", 0, Number.MAX_SAFE_INTEGER);
  const limit = run.args.integer("limit", 1, SLOTS_MAX) ?? SLOTS_SHOWN;
  if (from !== undefined && to !== undefined && to < from)
    throw usageError(`--to ${to} is before --from ${from}`);
  const node = run.args.optionalText("node");
  const { name, listed } = await withClient(run, async (client) => {
    const { operator, members } = await askNamedGroup(run, client);
    const member = node === undefined ? leading(members) : memberNamed(members, node);
    return { name: member.name, listed: await pages(run, operator, { member, from, to, limit }) };
  });
  return { kind: "log_slots", json: jsonSlots(name, listed), text: table(listed) };
}

function leading(members: readonly PolledMember[]): PolledMember {
  const leader = leaderOf(members);
  if (leader !== undefined) return leader;
  const message = "no leader: specify the node whose log to list";
  throw new ProgramError(message, { reason: "notApplied", code: "no_leader" });
}

interface Wanted {
  readonly member: PolledMember;
  readonly from: number | undefined;
  readonly to: number | undefined;
  readonly limit: number;
}

async function pages(run: Run, operator: Operator, { member, from, to, limit }: Wanted): Promise<Listed> {
  const limits = { timeoutMs: timeoutOf(run) };
  const { end } = await operator.status(member.address, limits);
  const stop = Math.min(end, to === undefined ? end : to + 1);
  const slots: SlotItem[] = [];
  let next = slot(from ?? Math.max(0, stop - limit));
  for (;;) {
    const page = await operator.log(member.address, { from: next, limit: limit - slots.length }, limits);
    for (const item of page.slots) if (item.slot < stop) slots.push(item);
    const isOver = page.next >= stop || page.next >= page.end || page.next <= next;
    if (isOver || slots.length >= limit) return { ...page, slots };
    next = page.next;
  }
}

function jsonSlots(node: string, { firstKept, chosen, end, slots }: Listed): Json {
  return {
    node,
    first_kept: Number(firstKept),
    chosen: Number(chosen),
    end: Number(end),
    slots: slots.map((item) => ({
      slot: Number(item.slot),
      ballot: formatBallot(item.ballot),
      kind: item.kind,
      bytes: item.bytes,
      commands: item.commands,
      operations: Object.fromEntries(item.operations),
      chosen: item.slot < chosen,
    })),
  };
}

function table({ chosen, slots }: Listed): string {
  const header = ["SLOT", "BALLOT", "STATE", "KIND", "BYTES", "COMMANDS", "WHAT"];
  const rows = slots.map((item) => [
    `${item.slot}`,
    formatBallot(item.ballot),
    stateOf(item, chosen),
    item.kind,
    `${item.bytes}`,
    `${item.commands}`,
    whatOf(item),
  ]);
  return formatTable(header, rows);
}

function stateOf({ slot, kind }: SlotItem, chosen: Slot): string {
  if (kind === "damaged") return "-";
  return slot < chosen ? "chosen" : "accepted";
}

function whatOf({ kind, commands, operations }: SlotItem): string {
  if (kind === "batch" && commands === 0) return "time alone";
  return [...operations].map(([name, count]) => (count === 1 ? name : `${count} ${name}`)).join(", ");
}
