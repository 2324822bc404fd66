import { equalBytes, prefixEnd } from "../core/base/bytes.ts";
import { AUDIT_PAGE_MAX, LOAD_ROWS_MAX } from "../core/base/limits.ts";
import {
  addTraffic,
  heavierFirst,
  LOAD_GROUPINGS,
  LOAD_ORDERS,
  type LoadQuestion,
  type LoadReport,
  NO_TRAFFIC,
  type Traffic,
} from "../core/base/load-report.ts";
import { decodeShape, type Shape } from "../core/base/shape.ts";
import { AUDIT_KINDS, type AuditKind, type AuditEntry as StoredEntry } from "../core/kv/audit/entry.ts";
import { AUDIT_ANSWER } from "../core/kv/audit/page.ts";
import type { KeyInterval } from "../core/kv/key-record.ts";
import { keyText, shownKey, textBytes } from "../core/kv/key-text.ts";
import { SIDE_PAGE, type SidePage } from "../core/kv/side-log.ts";
import { LOAD_REPORT } from "../core/wire/clients/report-codec.ts";
import { bytesOf } from "./arguments/key-bytes.ts";
import { misuse, type Names, validateOptions } from "./arguments/misuse.ts";
import { REQUEST_NAMES } from "./arguments/option-names.ts";
import type { Caller } from "./calls/caller.ts";
import type { AskOptions, ReplyTo } from "./calls/exchange.ts";
import { REPLICA } from "./calls/target.ts";
import type { Bytes, RequestOptions } from "./options.ts";

// Admin reports: the audit trail, the side log, and load by source.

/** Selects entries of the audit trail. */
export interface AuditOptions extends RequestOptions {
  readonly since?: Date | undefined;
  readonly until?: Date | undefined;
  /** A principal's id. */
  readonly who?: string | undefined;
  readonly what?: AuditKind | undefined;
  /** Matches only range deletes that overlap this prefix. */
  readonly prefix?: Bytes | undefined;
  /** Only entries with a lower id. For the next page, pass the id of the last entry. */
  readonly before?: number | undefined;
  /** Entries per page; 100 by default, at most 1,000. */
  readonly limit?: number | undefined;
}

export interface AuditEntry {
  readonly id: number;
  readonly time: Date;
  /** Undefined in an unencrypted cluster, and for requests authenticated with a node key. */
  readonly who: string | undefined;
  /** The sender's IP address. */
  readonly source: string;
  readonly what: AuditKind;
  /** A human-readable description. */
  readonly detail: string;
  /** For a range delete. `revision` is that of its first step, and undefined under a sharded prefix. */
  readonly deleted:
    | (KeyInterval & { readonly count: number; readonly revision: number | undefined })
    | undefined;
  /** The number of older entries of this principal and kind that were dropped. Set only on the oldest remaining entry. */
  readonly droppedBefore: number;
  /** Internal: what the entry means to kvd's tools. */
  readonly fact?: { readonly kind: string; readonly name?: string };
}

export interface AuditPage {
  /** Newest first. */
  readonly entries: readonly AuditEntry[];
  /** Whether older entries match too. */
  readonly more: boolean;
  /** The audit trail's capacity, and the number of entries dropped so far. */
  readonly limit: number;
  readonly dropped: number;
}

export interface LoadOptions extends RequestOptions {
  readonly by: LoadQuestion["by"];
  /** The prefix length, in key segments separated by `/` or `:`; 1 by default. */
  readonly depth?: number | undefined;
  /** By `requests`, the default, or by `bytes`. */
  readonly sort?: LoadQuestion["sort"] | undefined;
  /** The maximum number of rows; 20 by default, and at most 1,000. */
  readonly limit?: number | undefined;
}

/** The cluster's load over the last five to ten seconds. All rates are per second. */
export interface ClusterLoad {
  /** Highest load first. A client without a principal is identified by its address in brackets. */
  readonly rows: LoadReport["rows"];
  readonly total: Traffic;
  readonly isEstimate: boolean;
  /** The members that did not respond. Their load is not included. */
  readonly silent: readonly string[];
}

const AUDIT: Names<AuditOptions> = {
  ...REQUEST_NAMES,
  since: true,
  until: true,
  who: true,
  what: true,
  prefix: true,
  before: "count",
  limit: "count",
};
const LOAD: Names<LoadOptions> = { ...REQUEST_NAMES, by: true, depth: "count", sort: true, limit: "count" };

/** Maximum time that an unavailable member can delay a report. */
const MEMBER_MS = 1_500;

export async function auditPage(caller: Caller, options: AuditOptions): Promise<AuditPage> {
  validateOptions("option", options, AUDIT);
  const { since, until, who, what, prefix, before, limit = 100 } = options;
  if (who !== undefined && typeof who !== "string") throw misuse("who must be the id of a principal");
  const question = {
    sinceMs: msOf(since, "since"),
    untilMs: msOf(until, "until"),
    who,
    what: what === undefined ? undefined : chosen(what, AUDIT_KINDS, "what"),
    prefix: prefix === undefined ? undefined : bytesOf(prefix),
    before,
    limit: Math.min(limit, AUDIT_PAGE_MAX),
  };
  const answer = await report(
    caller.ask(REPLICA, { kind: "audit", question, withFacts: true }, options),
    AUDIT_ANSWER,
  );
  return { ...answer, entries: answer.entries.map(entryOf) };
}

export function sideLogPage(caller: Caller, from: number, options: RequestOptions): Promise<SidePage> {
  return report(
    caller.ask(REPLICA, { kind: "side-log", question: { from }, withFacts: true }, options),
    SIDE_PAGE,
  );
}

function entryOf({
  id,
  wallMs,
  who,
  source,
  what,
  detail,
  deleted,
  droppedBefore,
  fact,
}: StoredEntry): AuditEntry {
  const common = {
    id,
    time: new Date(wallMs),
    who: who || undefined,
    source,
    what,
    droppedBefore,
    ...(fact && { fact }),
  };
  if (deleted === undefined) return { ...common, detail, deleted };
  const { start, end, count, revision } = deleted;
  return {
    ...common,
    detail: `${count} ${count === 1 ? "key" : "keys"} ${rangeText(deleted)}`,
    deleted: { start, end, count, revision: revision || undefined },
  };
}

function rangeText({ start, end }: KeyInterval): string {
  if (end === undefined) return start.length === 0 ? "of the whole store" : `from ${shownKey(start)} on`;
  const last = prefixEnd(start);
  if (last !== undefined && equalBytes(last, end)) return `with the prefix ${shownKey(start)}`;
  return `from ${shownKey(start)} up to ${shownKey(end)}`;
}

/** Any node forwards a query to the target member, so this works even if the client can reach only one node. */
export async function clusterLoad(caller: Caller, options: LoadOptions): Promise<ClusterLoad> {
  validateOptions("option", options, LOAD);
  const { depth = 1, limit = 20 } = options;
  const by = chosen(options.by, LOAD_GROUPINGS, "by");
  const sort = chosen(options.sort ?? "requests", LOAD_ORDERS, "sort");
  const ask = async (node: string, how: AskOptions): Promise<LoadReport> => {
    // Fetch extra rows, because a row may rank high only when summed across nodes.
    const question = { node, by, depth, sort, limit: LOAD_ROWS_MAX };
    return report(caller.ask(REPLICA, { kind: "load", question }, how), LOAD_REPORT);
  };
  const first = await ask("", options);
  const others = first.members.filter((name) => name !== first.node);
  const answers = await Promise.allSettled(
    others.map((name) => ask(name, { ...options, timeoutMs: MEMBER_MS, waitMs: MEMBER_MS })),
  );
  const reports = [
    first,
    ...answers.flatMap((answer) => (answer.status === "fulfilled" ? [answer.value] : [])),
  ];
  const { rows, total } = summed(reports);
  return {
    rows: rows.sort(heavierFirst(sort)).slice(0, limit),
    total,
    isEstimate: reports.some(({ isEstimate }) => isEstimate),
    silent: others.filter((name) => !reports.some(({ node }) => node === name)),
  };
}

function summed(reports: readonly LoadReport[]): {
  rows: (Traffic & { name: Uint8Array })[];
  total: Traffic;
} {
  const byName = new Map<string, Traffic>();
  let total = NO_TRAFFIC;
  for (const report of reports) {
    const perSecond = 1_000 / Math.max(1_000, report.spanMs);
    total = addTraffic(total, report.total, perSecond);
    for (const row of report.rows) {
      const name = keyText(row.name);
      byName.set(name, addTraffic(byName.get(name) ?? NO_TRAFFIC, row, perSecond));
    }
  }
  return { rows: [...byName].map(([name, usage]) => ({ name: textBytes(name), ...usage })), total };
}

async function report<Content extends object>(
  asked: Promise<ReplyTo<"load">>,
  shape: Shape<Content>,
): Promise<Content> {
  const reply = await asked;
  const content = decodeShape(shape, reply.body.content);
  if (typeof content !== "string") return content;
  throw misuse(`${reply.servedBy} sent a malformed report: ${content}`);
}

function msOf(time: Date | undefined, name: string): number | undefined {
  if (time === undefined) return undefined;
  if (typeof time?.getTime === "function" && time.getTime() >= 0) return time.getTime();
  throw misuse(`${name} must be a valid Date, in 1970 or later`);
}

function chosen<Name extends string>(given: Name, names: readonly Name[], option: string): Name {
  if (names.includes(given)) return given;
  throw misuse(`${option} must be one of ${names.join(", ")}`);
}
