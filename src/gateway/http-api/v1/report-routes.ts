import type { AuditEntry, AuditOptions, AuditPage, ClusterLoad } from "../../../client/reports.ts";
import { AUDIT_PAGE_MAX, LOAD_DEPTH_MAX, LOAD_ROWS_MAX } from "../../../core/base/limits.ts";
import { LOAD_GROUPINGS, LOAD_ORDERS, type Traffic } from "../../../core/base/load-report.ts";
import { TIME_FORMS } from "../../../core/base/text/point-in-time.ts";
import { furtherAccessText } from "../../../core/kv/access/access-change.ts";
import { AUDIT_KINDS } from "../../../core/kv/audit/entry.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { json, plainJson } from "../http/answer.ts";
import { keptInLinks, READ_PARAMETERS, TIMEOUT } from "../http/common-parameters.ts";
import type { Input, Plan, Route, Schema } from "../http/route.ts";
import { COUNT, FLAG, jsonContent, list, object, octets, orNull, TEXT } from "../http/schemas.ts";

type Json = Readonly<Record<string, unknown>>;

const IDS = { min: 1, max: Number.MAX_SAFE_INTEGER } as const;
const RATE: Schema = { type: "number", minimum: 0 };
const RATES = { reads_per_s: RATE, writes_per_s: RATE, bytes_per_s: RATE };
const ENTRY = object({
  id: COUNT,
  time: TEXT,
  who: orNull(TEXT),
  source: TEXT,
  what: { enum: AUDIT_KINDS },
  detail: TEXT,
  ...octets("start"),
  ...octets("end"),
  "count?": COUNT,
  "revision?": orNull(COUNT),
  dropped_before: COUNT,
});
const FOR_ADMINS = { method: "GET", access: "read" } as const;
const TAG = "administration";

/** `/v1/audit`, `/v1/load` and `/v1/principals`. The client library restricts them to admins. */
export const REPORT_ROUTES: readonly Route[] = [
  {
    ...FOR_ADMINS,
    path: "/v1/audit",
    parameters: [
      { name: "since", kind: "text", describe: `only entries at or after this time: ${TIME_FORMS}` },
      { name: "until", kind: "text", describe: "only entries up to this time" },
      { name: "who", kind: "text", describe: "only entries of this principal" },
      { name: "what", kind: "choice", values: AUDIT_KINDS, describe: "only entries of this kind" },
      { name: "prefix", kind: "bytes", describe: "only range deletes that affect keys with this prefix" },
      { name: "before", kind: "integer", ...IDS, describe: "only entries with a lower id" },
      {
        name: "limit",
        kind: "integer",
        min: 1,
        max: AUDIT_PAGE_MAX,
        describe: "the maximum number of entries; 100 by default",
      },
      ...keptInLinks([TIMEOUT]),
    ],
    document: {
      tag: TAG,
      summary: "Lists the audit trail, newest first. Admins only.",
      replies: {
        200: jsonContent(
          "a page of results, with a link to the next page",
          object({ entries: list(ENTRY), more: FLAG, limit: COUNT, dropped: COUNT, next: orNull(TEXT) }),
        ),
      },
    },
    plan: planAudit,
  },
  {
    ...FOR_ADMINS,
    path: "/v1/load",
    parameters: [
      {
        name: "by",
        kind: "choice",
        values: LOAD_GROUPINGS,
        describe: "how rows are grouped; principal by default",
      },
      {
        name: "depth",
        kind: "integer",
        min: 1,
        max: LOAD_DEPTH_MAX,
        describe: "the prefix length in key segments; 1 by default",
      },
      { name: "sort", kind: "choice", values: LOAD_ORDERS, describe: "the sort order; requests by default" },
      {
        name: "limit",
        kind: "integer",
        min: 1,
        max: LOAD_ROWS_MAX,
        describe: "the maximum number of rows; 20 by default",
      },
      TIMEOUT,
    ],
    document: {
      tag: TAG,
      summary: "Lists the sources of load in the last five to ten seconds. Admins only.",
      replies: {
        200: jsonContent(
          "highest load first; silent lists the members that did not report their load",
          object({
            by: TEXT,
            estimate: FLAG,
            rows: list(object({ ...octets("name"), ...RATES })),
            total: object(RATES),
            silent: list(TEXT),
          }),
        ),
      },
    },
    plan: planLoad,
  },
  {
    ...FOR_ADMINS,
    path: "/v1/principals",
    parameters: READ_PARAMETERS,
    document: {
      tag: TAG,
      summary: "Lists principals by id, without their secrets. Admins and backup users only.",
      replies: {
        200: jsonContent(
          "all principals",
          object({
            principals: list(
              object({ id: TEXT, role: TEXT, ...octets("prefix"), grace_left_ms: orNull(COUNT), also: TEXT }),
            ),
            count: COUNT,
          }),
        ),
      },
    },
    plan: planPrincipals,
  },
];

/** An audit trail page, formatted for HTTP and kvadm. */
export function auditJson({ entries, more, limit, dropped }: AuditPage): Json {
  return { entries: entries.map(auditEntryJson), more, limit, dropped };
}

/** Only a range delete has `start`, `end`, `count` and `revision`. */
export function auditEntryJson({
  id,
  time,
  who,
  source,
  what,
  detail,
  deleted,
  droppedBefore,
}: AuditEntry): Json {
  const range = deleted && {
    ...jsonBytes("start", deleted.start),
    ...(deleted.end && jsonBytes("end", deleted.end)),
    count: deleted.count,
    revision: deleted.revision ?? null,
  };
  return {
    id,
    time: time.toISOString(),
    who: who ?? null,
    source,
    what,
    detail,
    ...range,
    dropped_before: droppedBefore,
  };
}

/** The load report, formatted for HTTP and kvadm. */
export function loadJson(by: string, { rows, total, isEstimate, silent }: ClusterLoad): Json {
  const rates = ({ reads, writes, bytes }: Traffic): Json => ({
    reads_per_s: Math.round(10 * reads) / 10,
    writes_per_s: Math.round(10 * writes) / 10,
    bytes_per_s: Math.round(bytes),
  });
  const named = rows.map((row) => ({ ...jsonBytes("name", row.name), ...rates(row) }));
  return { by, estimate: isEstimate, rows: named, total: rates(total), silent };
}

function planAudit({ query, now }: Input): Plan {
  const filter = {
    since: query.pointInTime("since", now),
    until: query.pointInTime("until", now),
    who: query.text("who"),
    what: query.choice("what", AUDIT_KINDS),
    prefix: query.bytes("prefix"),
    limit: query.integer("limit", 1, AUDIT_PAGE_MAX),
  };
  const before = query.integer("before", IDS.min, IDS.max);
  return {
    touches: [],
    act: async ({ client, timing }) => {
      const page = await client.operator.audit({ ...timing(), ...filter, before });
      return plainJson({ ...auditJson(page), next: nextLink(page, filter, query.text("timeout")) });
    },
  };
}

function nextLink(
  { entries, more }: AuditPage,
  { since, until, prefix, who, what, limit }: AuditOptions,
  timeout: string | undefined,
): string | null {
  if (!more) return null;
  const times = { since: since?.toISOString(), until: until?.toISOString() };
  const keys = prefix instanceof Uint8Array && jsonBytes("prefix", prefix);
  const given = Object.entries({ ...times, who, what, ...keys, limit, before: entries.at(-1)?.id, timeout });
  const pairs = given.flatMap(([name, value]) =>
    value === undefined ? [] : `${name}=${encodeURIComponent(value)}`,
  );
  return `/v1/audit?${pairs.join("&")}`;
}

function planLoad({ query }: Input): Plan {
  const wanted = {
    by: query.choice("by", LOAD_GROUPINGS) ?? "principal",
    depth: query.integer("depth", 1, LOAD_DEPTH_MAX),
    sort: query.choice("sort", LOAD_ORDERS),
    limit: query.integer("limit", 1, LOAD_ROWS_MAX),
  };
  return {
    touches: [],
    act: async ({ client, timing }) =>
      plainJson(loadJson(wanted.by, await client.operator.load({ ...timing(), ...wanted }))),
  };
}

function planPrincipals(): Plan {
  return {
    touches: [],
    act: async ({ client, read }) => {
      const reply = await client.principals(read("linearizable"));
      const principals = reply.principals.map(({ id, role, prefix, graceLeftMs, ...rest }) => {
        return {
          id,
          role,
          ...jsonBytes("prefix", prefix),
          grace_left_ms: graceLeftMs ?? null,
          also: furtherAccessText({ role, prefix, ...rest }),
        };
      });
      return json({ principals, count: principals.length }, reply);
    },
  };
}
