import { bytesOf } from "../../../client/arguments/key-bytes.ts";
import { prefixEnd } from "../../../core/base/bytes.ts";
import { REGISTRY } from "../../../tools/kube/objects/names.ts";
import type { KubeRequest } from "../../console/reports.ts";
import { plainJson } from "../http/answer.ts";
import { badRequest } from "../http/http-error.ts";
import type { Parameter } from "../http/parameters.ts";
import type { Context, Input, Route } from "../http/route.ts";

const WHOLE = { kind: "integer", min: 0, max: Number.MAX_SAFE_INTEGER } as const;

const SELECTOR: readonly Parameter[] = [
  { name: "object", kind: "text", describe: "KIND or KIND/NAME" },
  { name: "namespace", kind: "text", describe: "the namespace" },
];
const TIMELINE: readonly Parameter[] = [
  { name: "since_ms", ...WHOLE, describe: "the end time of the list" },
  { name: "last", ...WHOLE, describe: "the newest revision of the page" },
  { name: "until_ms", ...WHOLE, describe: "the newest time of the page" },
  { name: "all", kind: "flag", describe: "lists each write separately" },
];
const RESTORE: readonly Parameter[] = [
  { name: "revision", ...WHOLE, describe: "restores the state before this revision" },
  { name: "time_ms", ...WHOLE, describe: "the revision's time, used to locate it in a backup" },
  { name: "undo", ...WHOLE, describe: "undoes the restore with this number instead" },
  { name: "seen", ...WHOLE, describe: "from the plan: an object that has changed since then is skipped" },
  { name: "roll_back", kind: "flag", describe: "also restores objects that exist" },
];

/** The principal that authorizes a request, as recorded in the history and the audit trail. */
export type Viewer = Pick<Context, "rights" | "source">;

export type KubeReporter = (request: KubeRequest, viewer: Viewer, signal: AbortSignal) => Promise<object>;

/** The console's equivalent of `kvcli kube`. */
export function consoleKubeRoutes(report: KubeReporter): readonly Route[] {
  const route = (
    method: "GET" | "POST",
    name: string,
    parameters: readonly Parameter[],
    requestOf: (input: Input) => KubeRequest,
  ): Route => {
    const access = method === "POST" ? "write" : "read";
    const start = bytesOf(REGISTRY);
    return {
      method,
      path: `/console/kube/${name}`,
      access,
      parameters: [...SELECTOR, ...parameters],
      bodyBytesMax: method === "POST" ? 1024 : 0,
      document: { tag: "console", summary: "Used by the web console.", replies: {} },
      plan: (input) => ({
        touches: [{ access, start, end: prefixEnd(start) }],
        act: async ({ rights, source, lasting }) => {
          const made = await report(requestOf(input), { rights, source }, lasting().signal);
          return plainJson(made, { "Cache-Control": "no-store" });
        },
      }),
    };
  };
  return [
    route("GET", "changes", TIMELINE, timelineOf),
    route("GET", "restore", RESTORE, restoreOf),
    route("POST", "restore", RESTORE, restoreOf),
  ];
}

/** The identity for an encrypted backup is sent in a header to keep it out of logs. */
function sharedOf({ query, headers }: Input) {
  return {
    object: query.text("object"),
    namespace: query.text("namespace"),
    identity: headers["kvd-identity"]?.toString(),
  };
}

function wholeIn({ query }: Input, name: string): number | undefined {
  return query.integer(name, WHOLE.min, WHOLE.max);
}

function timelineOf(input: Input): KubeRequest {
  const [sinceMs = 0, last, untilMs = input.now.getTime()] = ["since_ms", "last", "until_ms"].map((name) =>
    wholeIn(input, name),
  );
  const end = last === undefined ? undefined : { last, untilMs };
  return { kind: "timeline", ...sharedOf(input), sinceMs, end, isAll: input.query.flag("all") };
}

function restoreOf(input: Input): KubeRequest {
  const [revision, timeMs, undo, seen] = ["revision", "time_ms", "undo", "seen"].map((name) =>
    wholeIn(input, name),
  );
  const isApplied = input.method === "POST";
  if (isApplied && seen === undefined) throw badRequest("get the plan first, and pass its seen field");
  if ((revision ?? undo) === undefined) throw badRequest("specify a revision, or a restore to undo");
  return {
    kind: "restore",
    ...sharedOf(input),
    revision,
    timeMs,
    undo,
    seen,
    rollsBack: input.query.flag("roll_back"),
    isApplied,
  };
}
