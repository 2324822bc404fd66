import { jsonBytes } from "../../../system/text/key-text.ts";
import { plainJson } from "../http/answer.ts";
import { AT, atOf, keptInLinks, READ_PARAMETERS, readParametersOf } from "../http/common-parameters.ts";
import { historyKey } from "../http/item-path.ts";
import { touchKey } from "../http/keys.ts";
import type { Input, Plan, Route } from "../http/route.ts";
import { COUNT, FLAG, jsonContent, list, object, octets, orNull, TEXT } from "../http/schemas.ts";
import { CHANGE, changeFields } from "./changes.ts";

const CHANGES = 100;
const CHANGES_MAX = 1_000;
/** Soft limit on value bytes per page. A page always has at least one change. */
const PAGE_BYTES = 4 * 1024 * 1024;

/** `GET` and `HEAD` of `/v1/kv/{key}/history`: the changes of the retained window, newest first. */
export const ITEM_HISTORY: Route = {
  method: "GET, HEAD",
  path: "/v1/kv/*/history",
  access: "read",
  parameters: [
    {
      name: "limit",
      kind: "integer",
      min: 1,
      max: CHANGES_MAX,
      describe: "the maximum number of changes to return; 100 by default",
    },
    {
      name: "before",
      kind: "integer",
      min: 1,
      max: Number.MAX_SAFE_INTEGER,
      describe: "only changes below this revision",
    },
    { ...AT, describe: "only changes up to this time: an age such as 10m, or an ISO time" },
    ...keptInLinks(READ_PARAMETERS),
  ],
  document: {
    tag: "items",
    summary: "Lists a key's changes in the retained window, newest first, with the path of the next page.",
    path: { "*": "the key, percent-encoded; slashes need no encoding" },
    replies: {
      200: jsonContent(
        "the changes; empty if the key did not exist",
        object({ ...octets("key"), changes: list(CHANGE), count: COUNT, more: FLAG, next: orNull(TEXT) }),
      ),
    },
  },
  plan: planHistory,
};

function planHistory(input: Input): Plan {
  const { remainder, query } = input;
  const key = historyKey(remainder);
  const limit = query.integer("limit", 1, CHANGES_MAX) ?? CHANGES;
  const before = query.integer("before", 1, Number.MAX_SAFE_INTEGER);
  return {
    touches: [touchKey("read", key)],
    act: async ({ client, read }) => {
      const options = {
        ...read("linearizable"),
        limit: limit + 1,
        ...atOf(input),
        ...(before === undefined ? {} : { before }),
      };
      const changes: Readonly<Record<string, unknown>>[] = [];
      let bytes = 0;
      let last = 0;
      let more = false;
      for await (const change of client.history(key, options)) {
        more = changes.length === limit || (changes.length > 0 && bytes > PAGE_BYTES);
        if (more) break;
        changes.push(changeFields(change));
        last = change.revision;
        bytes += change.kind === "put" ? change.record.value.length : 0;
      }
      const next = more ? nextLink(input, limit, last) : null;
      return plainJson({ ...jsonBytes("key", key), changes, count: changes.length, more, next });
    },
  };
}

/** The link needs no `at`, because `before` is the tighter bound. */
function nextLink({ remainder, query }: Input, limit: number, last: number): string {
  const read = readParametersOf(query);
  const parameters = new URLSearchParams({ limit: `${limit}`, before: `${last}`, ...read });
  // The next page may come from a replica that lags, and would skip the changes that it lacks.
  if ((read["consistency"] ?? "linearizable") !== "linearizable") parameters.set("min_revision", `${last}`);
  return `/v1/kv/${remainder}?${parameters}`;
}
