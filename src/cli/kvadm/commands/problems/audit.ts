import type { Client } from "../../../../client/client.ts";
import type { AuditEntry, AuditOptions, AuditPage } from "../../../../client/reports.ts";
import { AUDIT_ENTRIES_MAX } from "../../../../core/base/limits.ts";
import { AUDIT_KINDS } from "../../../../core/kv/audit/entry.ts";
import { auditEntryJson, auditJson } from "../../../../gateway/http-api/v1/report-routes.ts";
import { printable } from "../../../../system/text/key-text.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { tableText, warn } from "../../../shared/program/output.ts";
import type { Result, Text } from "../../../shared/program/result.ts";
import { withClient } from "../../../shared/session/session.ts";
import { timeLimited } from "../../../shared/session/time-limit.ts";
import { KEY_OPTIONS, keyBoundOf } from "../../../shared/syntax/key-options.ts";
import { timeOption } from "../../../shared/syntax/time-option.ts";

const LIMIT = 50;

/** `kvadm audit`: the audit trail. */
export const auditCommand: Command = {
  usage: "audit",
  describe: "show the audit trail",
  details:
    "Lists who changed members, keys, settings or shards, deleted a range, compacted, or took a snapshot.",
  options: {
    since: { type: "string", describe: "start time: 10m (ago), 14:05 (local) or an ISO time" },
    until: { type: "string", describe: "end time" },
    who: { type: "string", describe: "filter entries by principal" },
    what: { type: "string", choices: AUDIT_KINDS, describe: "filter entries by kind" },
    prefix: { type: "string", describe: "show only range deletes that affect keys with this prefix" },
    limit: { alias: "n", type: "string", describe: `the number of recent entries to list [${LIMIT}]` },
    ...KEY_OPTIONS,
  },
  examples: [
    ["$0 audit --since 1h", "show entries from the last hour"],
    ["$0 audit --prefix app/", "show who deleted keys under app/, and when"],
    ["$0 audit --who deploy -n 10000 -o jsonl", "print a principal's entries as JSON lines"],
  ],
  run: timeLimited(audit),
};

async function audit(run: Run): Promise<Result> {
  const { args } = run;
  const prefix = args.optionalText("prefix");
  const filter = {
    since: await timeOption(run, "since"),
    until: await timeOption(run, "until"),
    who: args.optionalText("who"),
    what: AUDIT_KINDS.find((kind) => kind === args.optionalText("what")),
    prefix: prefix === undefined ? undefined : keyBoundOf(args, prefix),
  };
  const limit = args.integer("limit", 1, AUDIT_ENTRIES_MAX) ?? LIMIT;
  const found = await withClient(run, async (client) => {
    const { since, until } = filter;
    const settings =
      (since ?? until) && (await client.operator.audit({ since, until, what: "setting", who: "" }));
    const uncertainty = settings?.entries.find(({ fact }) => fact?.kind === "clock");
    if (uncertainty !== undefined)
      warn(run, `some entries may fall outside this time range, because ${uncertainty.detail}`);
    return newest(client, filter, limit);
  });
  return {
    kind: "audit",
    json: () => auditJson(found),
    items: () => found.entries.map((entry) => `${JSON.stringify(auditEntryJson(entry))}\n`),
    text: () => auditText(run, found),
  };
}

async function newest(client: Client, filter: AuditOptions, limit: number): Promise<AuditPage> {
  const entries: AuditEntry[] = [];
  for (;;) {
    const before = entries.at(-1)?.id;
    const page = await client.operator.audit({ ...filter, before, limit: limit - entries.length });
    entries.push(...page.entries);
    if (!page.more || entries.length >= limit) return { ...page, entries };
  }
}

/** Print the newest entry last, so that it stays visible in a terminal. */
function auditText(run: Run, { entries, more, dropped, limit }: AuditPage): Text {
  const rows = entries.toReversed().map((entry) => {
    const { time, who = "-", source, what } = entry;
    return [time.toISOString(), who, source, what, detailOf(entry)].map(printable);
  });
  const notes = [
    more && "older entries also match; increase --limit to see them",
    dropped > 0 && `the trail keeps ${limit} entries, and has dropped ${dropped}; see kvadm config set audit`,
  ];
  return [
    rows.length === 0
      ? { note: "no entries\n" }
      : tableText(run, ["TIME", "WHO", "FROM", "WHAT", "DETAIL"], rows),
    notes.flatMap((note) => (note === false ? [] : { note: `${note}\n` })),
  ];
}

function detailOf({ detail, deleted, droppedBefore }: AuditEntry): string {
  const revision = deleted?.revision === undefined ? "" : `, at revision ${deleted.revision}`;
  const dropped = droppedBefore === 0 ? "" : ` (${droppedBefore} similar older entries were dropped)`;
  return `${detail}${revision}${dropped}`;
}
