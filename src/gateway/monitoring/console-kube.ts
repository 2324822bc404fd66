import { prefixEnd } from "../../base/bytes.ts";
import { bytesOf } from "../../client/arguments/key-bytes.ts";
import { formatRevisions } from "../../client/past/revisions.ts";
import type { ObjectPlanReport, TimelineReport } from "../../console/reports.ts";
import { fullLabelOf, labelOf, namespaceOf, REGISTRY } from "../../kube/objects/names.ts";
import { firstFieldLines, visible } from "../../kube/objects/object-text.ts";
import { REASONS } from "../../kube/past/candidate.ts";
import { latestChanges, type ObjectChange, spanSince } from "../../kube/past/changes.ts";
import { deletionInHistory } from "../../kube/past/deletion.ts";
import { applyObjects, firstOfEachKind, planObjects } from "../../kube/past/object-restore.ts";
import { keyOf, type Registry, selectorOf, type Typed, targetOf } from "../../kube/past/registry.ts";
import { badRequest } from "../http/http-error.ts";
import type { Parameter } from "../http/parameters.ts";
import type { Input, Route } from "../http/route.ts";

/** A plan is made on the node's thread and in its memory, so larger ones are left to kvcli. */
const OBJECTS_MAX = 20_000;
const WHOLE = { kind: "integer", min: 0, max: Number.MAX_SAFE_INTEGER } as const;

const SELECTOR: readonly Parameter[] = [
  { name: "object", kind: "text", describe: "KIND or KIND/NAME" },
  { name: "namespace", kind: "text", describe: "the namespace" },
];
const TIMELINE: readonly Parameter[] = [
  { name: "since_ms", ...WHOLE, describe: "the time at which the list ends" },
  { name: "last", ...WHOLE, describe: "the newest revision of the page" },
  { name: "all", kind: "flag", describe: "includes leases, events and status" },
];
const RESTORE: readonly Parameter[] = [
  { name: "from", ...WHOLE, describe: "the revision to restore; by default the one before the deletion" },
  { name: "before", ...WHOLE, describe: "undoes the last deletion that began below this revision" },
  { name: "seen", ...WHOLE, describe: "from the plan: an object that has changed since then is left" },
  { name: "roll_back", kind: "flag", describe: "also restores objects that exist" },
];

/** `kvcli kube` for the console's page. */
export const CONSOLE_KUBE_ROUTES: readonly Route[] = [
  route("GET", "changes", TIMELINE, timeline),
  route("GET", "restore", RESTORE, restore),
  route("POST", "restore", RESTORE, restore),
];

function route(
  method: "GET" | "POST",
  name: string,
  parameters: readonly Parameter[],
  report: (registry: Registry, input: Input) => Promise<object>,
): Route {
  const access = method === "POST" ? "write" : "read";
  const start = bytesOf(REGISTRY);
  return {
    method,
    path: `/console/kube/${name}`,
    access,
    parameters: [...SELECTOR, ...parameters],
    bodyBytesMax: method === "POST" ? 1024 : 0,
    document: { tag: "console", summary: "A part of the console.", replies: {} },
    plan: (input) => ({
      touches: [{ access, start, end: prefixEnd(start) }],
      act: async ({ client, gone, stopping }) => {
        const notes: string[] = [];
        const job = {
          signal: AbortSignal.any([gone, stopping]),
          onProgress() {},
          onNote: (note: string) => notes.push(note),
        };
        const value = { ...(await report({ ...job, client, root: REGISTRY }, input)), notes };
        return { status: 200, headers: { "Cache-Control": "no-store" }, body: { kind: "json", value } };
      },
    }),
  };
}

function typedIn({ query }: Input): Typed {
  return { object: query.text("object"), namespace: query.text("namespace") };
}

function wholeIn({ query }: Input, name: string): number | undefined {
  return query.integer(name, WHOLE.min, WHOLE.max);
}

async function timeline(registry: Registry, input: Input): Promise<Omit<TimelineReport, "notes">> {
  const { first, last } = await spanSince(registry, new Date(wholeIn(input, "since_ms") ?? 0));
  const query = {
    ...(await selectorOf(registry, typedIn(input))),
    first,
    last: Math.min(last, wholeIn(input, "last") ?? last),
    isAll: input.query.flag("all"),
    showsSecrets: false,
  };
  return latestChanges(
    registry,
    query,
    ({ name, what, revision, time, manager, fields, flaw }: ObjectChange) => ({
      key: keyOf(registry, name),
      object: labelOf(name),
      namespace: name.namespace,
      what,
      revision,
      timeMs: time?.getTime(),
      manager,
      lines: flaw === undefined ? firstFieldLines(fields) : [`(${flaw})`],
    }),
  );
}

async function restore(registry: Registry, input: Input): Promise<ObjectPlanReport> {
  const seen = wholeIn(input, "seen");
  if (input.method === "POST" && seen === undefined)
    throw badRequest("get the plan first, and pass its from and seen");
  const target = await targetOf(registry, typedIn(input));
  const from =
    wholeIn(input, "from") ??
    (await deletionInHistory(registry, target, wholeIn(input, "before"))).revision - 1;
  const wish = { target, from, rollsBack: input.query.flag("roll_back"), objectsMax: OBJECTS_MAX };
  const plan = await planObjects(registry, { ...wish, ...(seen !== undefined && { seen }) });
  const { puts, left } = input.method === "POST" ? await applyObjects(registry, plan) : plan;
  return {
    from: `${from}`,
    seen: formatRevisions(plan.restore.seen),
    put: puts.length,
    leave: left.length,
    steps: firstOfEachKind([...puts, ...left]).map(({ name, reason, fields }) => ({
      action: reason === undefined ? "put" : "leave",
      name: visible(name.namespace === namespaceOf(target) ? labelOf(name) : fullLabelOf(name)),
      detail: reason === undefined ? ["", ...fields].join("\n") : REASONS[reason],
    })),
    warnings: plan.warnings,
  };
}
