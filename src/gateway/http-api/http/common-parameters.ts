import type { AtOptions, ReadLevel, ReadOptions } from "../../../client/options.ts";
import { wholeNumberOf } from "../../../core/base/text/whole-number.ts";
import { badRequest } from "./http-error.ts";
import type { Parameter, Parameters } from "./parameters.ts";
import type { Input } from "./route.ts";

export const LEVELS = ["linearizable", "sequential", "stale"] as const;
/** The maximum staleness bound. */
export const STALENESS_MS_MAX = 24 * 3_600_000;
/** The longest timeout that a caller may request. It bounds how long a connection is held. */
export const TIMEOUT_MS_MAX = 60_000;

export const TIMEOUT: Parameter = {
  name: "timeout",
  kind: "duration",
  describe: "the request timeout, 1ms to 60s; 5s by default",
};

export const CONSISTENCY: Parameter = {
  name: "consistency",
  kind: "choice",
  values: LEVELS,
  describe:
    "linearizable: sees every change acknowledged before the request; sequential: at least what this node's clients have seen since it started; stale: a node's local state",
};

export const READ_PARAMETERS: readonly Parameter[] = [
  CONSISTENCY,
  {
    name: "max_staleness",
    kind: "duration",
    describe: "with consistency=stale: the maximum age of the data",
  },
  {
    name: "min_revision",
    kind: "integer",
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    describe:
      "the minimum revision that the response must reflect; equivalent to the Kvd-Min-Revision header",
  },
  TIMEOUT,
];

/** Declares parameters that a link to the next page keeps. A client may append them to that link again. */
export function keptInLinks(parameters: readonly Parameter[]): readonly Parameter[] {
  return parameters.map((parameter) => ({ ...parameter, mayRepeat: true }));
}

/** The request's `READ_PARAMETERS`, for a link to the next page. */
export function readParametersOf(query: Parameters): Record<string, string> {
  const names = query.names.filter((name) => READ_PARAMETERS.some((one) => one.name === name));
  return Object.fromEntries(names.map((name) => [name, query.text(name) ?? ""]));
}

export const CHANGE_PARAMETERS: readonly Parameter[] = [
  { ...CONSISTENCY, describe: "writes are always linearizable, so no other value is accepted" },
  TIMEOUT,
];

const REVISION: Parameter = {
  name: "revision",
  kind: "integer",
  min: 1,
  max: Number.MAX_SAFE_INTEGER,
  describe: "reads the store as of this revision, which must be in the retained window",
};

export const AT: Parameter = {
  name: "at",
  kind: "text",
  describe:
    "reads the store as of this time: an age such as 10m, or an ISO time such as 2031-05-17T14:05:00Z",
};

export const PAST_PARAMETERS: readonly Parameter[] = [REVISION, AT];

/** Parses `PAST_PARAMETERS`. The client library enforces that they are mutually exclusive. */
export function pastOf(input: Input): AtOptions & { readonly revision?: number } {
  const revision = input.query.integer("revision", 1, Number.MAX_SAFE_INTEGER);
  return { ...atOf(input), ...(revision !== undefined && { revision }) };
}

export function atOf({ query, now }: Input): AtOptions {
  const at = query.pointInTime("at", now);
  return at === undefined ? {} : { at };
}

/** Rejects writes that request weaker consistency, since all writes are linearizable. */
export function refuseWeakChange(query: Parameters): void {
  const level = query.choice("consistency", LEVELS);
  if (level !== undefined && level !== "linearizable")
    throw badRequest(`consistency=${level}: changes are linearizable; omit this parameter`);
}

/** Parses read options from the query and headers. `byDefault` is the default consistency level. */
export function readOptionsOf({ query, headers }: Input, byDefault: ReadLevel): ReadOptions {
  const consistency = query.choice("consistency", LEVELS) ?? byDefault;
  const maxStalenessMs = query.duration("max_staleness", STALENESS_MS_MAX);
  if (maxStalenessMs !== undefined && consistency !== "stale")
    throw badRequest("max_staleness requires consistency=stale");
  const named = query.integer("min_revision", 0, Number.MAX_SAFE_INTEGER);
  const header = headers["kvd-min-revision"];
  // A link to the next page keeps its parameter, while the client's header may have advanced.
  const minRevision =
    named === undefined ? revisionHeader(header) : Math.max(named, wholeNumberOf(`${header}`) ?? 0);
  return {
    consistency,
    ...(maxStalenessMs === undefined ? {} : { maxStalenessMs }),
    ...(minRevision === undefined ? {} : { minRevision }),
  };
}

function revisionHeader(text: string | readonly string[] | undefined): number | undefined {
  if (text === undefined) return undefined;
  const revision = wholeNumberOf(`${text}`);
  if (revision !== undefined) return revision;
  throw badRequest(`Kvd-Min-Revision: ${text}: expected a revision (a non-negative integer)`);
}

export const KEY: Parameter = { name: "key", kind: "bytes", describe: "the key, 1 to 1,920 bytes" };

export const LIFETIME_PARAMETERS: readonly Parameter[] = [
  {
    name: "ttl",
    kind: "duration",
    describe: "the key's time to live, such as 30s; without it, the key never expires",
  },
  {
    name: "lease",
    kind: "integer",
    min: 1,
    max: Number.MAX_SAFE_INTEGER,
    describe: "deletes the key when this lease ends",
  },
  {
    name: "keep_ttl",
    kind: "flag",
    describe: "an existing key keeps its time to live or its lease; ttl then applies only to a new one",
  },
];
