import type { PastPoint } from "../../../client/options.ts";
import { refuseKubernetesStep } from "../../../client/past/kubernetes-keys.ts";
import { Restore } from "../../../client/past/restore.ts";
import { formatRevisions, parsePoint, parseRevisions } from "../../../client/past/revisions.ts";
import type { Difference, RestoreStep } from "../../../client/replies.ts";
import { TIME_FORMS } from "../../../core/base/text/point-in-time.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { plainJson } from "../http/answer.ts";
import { TIMEOUT } from "../http/common-parameters.ts";
import { badRequest } from "../http/http-error.ts";
import {
  headOf,
  intervalOptions,
  itemOf,
  keyOrInterval,
  newTtlField,
  refuseEmptyBound,
} from "../http/keys.ts";
import type { Parameter, Parameters } from "../http/parameters.ts";
import type { Input, Plan, Route } from "../http/route.ts";
import { COUNT, FLAG, ITEM, jsonContent, list, object, octets, orNull, TEXT } from "../http/schemas.ts";
import { STAMP, stampFields } from "./changes.ts";
import { INTERVAL } from "./range-routes.ts";

const PAGE_KEYS = 1_000;
const PAGE_KEYS_MAX = 10_000;
/** Soft limit on value bytes per page. */
const PAGE_BYTES = 4 * 1024 * 1024;
/** A restore response lists this many keys per kind of write, and per reason to leave one. */
const NAMED_KEYS_MAX = 100;

const COMPARED: readonly Parameter[] = [
  { name: "key", kind: "bytes", describe: "only this key; cannot be combined with prefix, start or end" },
  ...INTERVAL,
  {
    name: "from",
    kind: "text",
    describe: "the earlier state: a revision, an age such as 10m, or an ISO time",
  },
  TIMEOUT,
];
const RESTORED: readonly Parameter[] = [
  ...COMPARED,
  {
    name: "keep_new",
    kind: "flag",
    describe: "keeps the keys that were created since, instead of deleting them",
  },
  {
    name: "only",
    kind: "text",
    describe: "only keys whose last change has one of these revisions, such as 42-45,47",
  },
  {
    name: "if_absent",
    kind: "flag",
    describe: "restores only deleted keys, and leaves existing keys unchanged",
  },
  {
    name: "ttl",
    kind: "duration",
    describe: "the time to live of recreated keys; by default each gets the rest of its own",
  },
  {
    name: "assume_no_ttl",
    kind: "flag",
    describe: "recreates a key as permanent if the history lacks its TTL",
  },
  { name: "all", kind: "flag", describe: "confirms an empty prefix or start" },
  { name: "force", kind: "flag", describe: "also restores Kubernetes objects that need kvcli kube restore" },
];

const SLASH = 0x2f;

const LAST_CHANGE = {
  kind: { enum: ["created", "changed", "deleted"] },
  ...octets("key"),
  revision: COUNT,
  ...STAMP,
};
const COMPACTED = jsonContent("the requested history has been compacted", object({}));
const OUTCOME = object({
  from: TEXT,
  seen: TEXT,
  written: orNull(TEXT),
  put: COUNT,
  overwrite: COUNT,
  delete: COUNT,
  leave: COUNT,
  steps: list(
    object({
      action: { enum: ["put", "delete", "leave"] },
      "reason?": { enum: ["changed", "kept", "expired", "lease_ended", "leased", "ttl_unknown"] },
      ...LAST_CHANGE,
    }),
  ),
});

/** `/v1/diff` and `/v1/restore`. Revisions are text here, because a sharded range has one for each group. */
export const PAST_ROUTES: readonly Route[] = [
  {
    method: "GET",
    path: "/v1/diff",
    access: "read",
    parameters: [
      ...COMPARED,
      { name: "to", kind: "text", describe: "the later state, in the same forms as from; by default now" },
      {
        name: "after",
        kind: "bytes",
        describe: "the pagination cursor: the last key of the previous page",
      },
      {
        name: "limit",
        kind: "integer",
        min: 1,
        max: PAGE_KEYS_MAX,
        describe: "the maximum number of keys; 1,000 by default",
      },
      { name: "keys_only", kind: "flag", describe: "omits the values" },
    ],
    document: {
      tag: "items",
      summary:
        "Lists the keys that differ between two points in time, in ascending order, with the author and time of each last change.",
      replies: {
        200: jsonContent(
          "a page of results, the compared revisions, and a link to the next page",
          object({
            from: TEXT,
            to: TEXT,
            differences: list(object({ ...LAST_CHANGE, before: orNull(ITEM), after: orNull(ITEM) })),
            count: COUNT,
            more: FLAG,
            next: orNull(TEXT),
          }),
        ),
        410: COMPACTED,
      },
    },
    plan: planDiff,
  },
  {
    method: "GET",
    path: "/v1/restore",
    access: "read",
    parameters: RESTORED,
    document: {
      tag: "items",
      summary: "Plans a restore without changing anything. To apply the plan, POST its from and seen.",
      replies: {
        200: jsonContent(
          "the counts, and the first 100 keys of each kind; overwrite counts the puts that replace a value",
          OUTCOME,
        ),
        410: COMPACTED,
      },
    },
    plan: planRestore,
  },
  {
    method: "POST",
    path: "/v1/restore",
    access: "write",
    parameters: [
      ...RESTORED,
      { name: "seen", kind: "text", describe: "from the plan: a key that has changed since then is skipped" },
    ],
    bodyBytesMax: 4 * 1024,
    document: {
      tag: "items",
      summary:
        "Applies a plan as new changes. It is safe to retry. A restore with from=SEEN and only=WRITTEN undoes it.",
      replies: { 200: jsonContent("the result, in the same format as the plan", OUTCOME), 410: COMPACTED },
    },
    plan: planRestore,
  },
];

function planDiff(input: Input): Plan {
  const { query } = input;
  const keys = keyOrInterval(query);
  const [from, to] = [fromOf(input), pointOf(input, "to")];
  const limit = query.integer("limit", 1, PAGE_KEYS_MAX) ?? PAGE_KEYS;
  const keysOnly = query.flag("keys_only");
  return {
    touches: [{ access: "read", start: keys.start, end: keys.end }],
    act: async ({ client, timing }) => {
      const how = { ...timing(), keysOnly, limit: limit + 1 };
      const diff = await client.diff({
        ...intervalOptions(keys),
        from,
        ...(to !== undefined && { to }),
        ...how,
      });
      const page: Difference[] = [];
      let bytes = 0;
      let more = false;
      for await (const found of diff) {
        more = page.length === limit || bytes > PAGE_BYTES;
        if (more) break;
        page.push(found);
        bytes += (found.before?.value.length ?? 0) + (found.after?.value.length ?? 0);
      }
      const ends = { from: formatRevisions(diff.from ?? 0), to: formatRevisions(diff.to) };
      const last = page.at(-1);
      const next =
        more && last !== undefined ? nextLink(query, { ...ends, after_b64: last.key.toBase64() }) : null;
      const differences = page.map((found) => differenceFields(found, keysOnly));
      return plainJson({ ...ends, differences, count: page.length, more, next });
    },
  };
}

function nextLink(query: Parameters, fixed: Readonly<Record<string, string>>): string {
  const kept = query.names.filter((name) => name !== "after").map((name) => [name, query.text(name) ?? ""]);
  return `/v1/diff?${new URLSearchParams({ ...Object.fromEntries(kept), ...fixed })}`;
}

function differenceFields(found: Difference, keysOnly: boolean): object {
  const item = (record: KeyRecord | undefined) =>
    record === undefined ? null : keysOnly ? headOf(record) : itemOf(found.key, record);
  return { ...lastChangeFields(found), before: item(found.before), after: item(found.after) };
}

function lastChangeFields(found: Difference): object {
  return {
    kind: found.kind,
    ...jsonBytes("key", found.key),
    revision: found.revision,
    ...stampFields(found),
  };
}

function planRestore(input: Input): Plan {
  const { method, query } = input;
  const keys = keyOrInterval(query);
  if (!keys.isNamed) throw badRequest("no keys specified; pass a key, a prefix, or start and end");
  if (method === "POST") refuseEmptyBound(query, query.flag("all"), "all=true");
  const seen = parseRevisions(query.text("seen") ?? "");
  if (method === "POST" && seen === undefined)
    throw badRequest("get the plan with GET /v1/restore first, and pass its from and seen fields");
  const only = query.text("only");
  const how = {
    ...(only !== undefined && { only }),
    keepNew: query.flag("keep_new"),
    ifAbsent: query.flag("if_absent"),
    assumeNoTtl: query.flag("assume_no_ttl"),
    ...newTtlField(query),
  };
  const options = {
    ...intervalOptions(keys),
    from: fromOf(input),
    ...(seen !== undefined && { seen }),
    ...how,
  };
  return {
    touches: [{ access: method === "POST" ? "write" : "read", start: keys.start, end: keys.end }],
    act: async ({ rights, timing, lasting }) => {
      const { client, signal } = lasting();
      const restore = await client.restore({ ...options, ...timing(), signal });
      // Every key of Kubernetes begins with a slash.
      const hasSlashKeys = (keys.start[0] ?? 0) <= SLASH && (keys.end?.[0] ?? SLASH) >= SLASH;
      if (hasSlashKeys && !query.flag("force"))
        for await (const step of restore.plan()) refuseKubernetesStep(step, options, "force=true");
      const steps = method === "POST" ? Restore.applyAgain(restore, rights?.id) : restore.plan();
      const outcome = await outcomeOf(steps);
      return plainJson({
        from: formatRevisions(restore.from ?? 0),
        seen: formatRevisions(restore.seen),
        written: restore.written ?? null,
        ...outcome,
      });
    },
  };
}

async function outcomeOf(all: AsyncIterable<RestoreStep>): Promise<object> {
  const counts = { put: 0, overwrite: 0, delete: 0, leave: 0 };
  const named = new Map<string, number>();
  const steps: object[] = [];
  for await (const { difference, ...step } of all) {
    counts[step.action]++;
    if (step.action === "put" && difference.kind === "changed") counts.overwrite++;
    const kind = step.action === "leave" ? step.reason : difference.kind;
    const count = (named.get(kind) ?? 0) + 1;
    named.set(kind, count);
    if (count <= NAMED_KEYS_MAX) steps.push({ ...step, ...lastChangeFields(difference) });
  }
  return { ...counts, steps };
}

function fromOf(input: Input): PastPoint {
  const from = pointOf(input, "from");
  if (from !== undefined) return from;
  throw badRequest("from is missing; specify a revision or a time, such as from=10m");
}

function pointOf({ query, now }: Input, name: string): PastPoint | undefined {
  const text = query.text(name);
  const point = text === undefined ? undefined : parsePoint(text, now);
  if (text === undefined || point !== undefined) return point;
  throw badRequest(`${name}=${text.slice(0, 40)}: a revision is required, or a time such as ${TIME_FORMS}`);
}
