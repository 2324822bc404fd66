import type { VNode } from "preact";
import type { Api } from "../../api.ts";
import type { AuditRow } from "../../listings.ts";
import type { Pages } from "../../pages.ts";
import { pastTime } from "../../past-point.ts";
import { type Field, Filter } from "../filter.tsx";
import { usePages } from "../keys/paging.tsx";
import type { Route } from "../route.ts";
import { linkBefore, Timestamp } from "../stamp.tsx";
import { useViewer } from "../viewer.ts";
import { type Column, Table } from "./table.tsx";

const ROWS = 100;
const ACTIONS = ["delete-range", "compact", "snapshot", "member", "key", "setting", "shard"];
const FIELDS: readonly Field[] = [
  { kind: "text", name: "who", label: "Principal", example: "anyone" },
  { kind: "text", name: "since", label: "Since", example: "10m or 14:05" },
  {
    kind: "choice",
    name: "what",
    label: "Action",
    choices: { "": "any", ...Object.fromEntries(ACTIONS.map((action) => [action, action])) },
  },
];

const COLUMNS: readonly Column<AuditRow>[] = [
  { title: "Time", cell: ({ timeMs }) => <Timestamp timeMs={timeMs} /> },
  { title: "Principal", cell: ({ who }) => who ?? "–" },
  { title: "From", cell: ({ source }) => source },
  {
    title: "Action",
    cell: ({ what }) => (
      <span class={`pill ${what === "delete-range" ? "critical" : "neutral"}`}>{what}</span>
    ),
  },
  {
    title: "Detail",
    kind: "wide",
    cell: ({ detail, prefix, timeMs }) => (
      <>
        {detail} {prefix && <a href={linkBefore(prefix, timeMs, true)}>See or restore them</a>}
      </>
    ),
  },
];

/** The audit trail, newest first, as `kvadm audit` shows it. */
export function AuditView({ route }: { readonly route: Route }): VNode {
  return (
    <section class="card stack">
      <Filter route={route} fields={FIELDS}>
        {(key) => <Trail key={key} settings={route.settings} />}
      </Filter>
    </section>
  );
}

function Trail({ settings }: Pick<Route, "settings">): VNode {
  const { api, now } = useViewer();
  const paged = usePages(() => entriesOf(api, settings, now()), ROWS, undefined);
  const empty = Object.keys(settings).length === 0 ? "The audit trail is empty." : "No entry matches.";
  return <Table label="Audit trail" columns={COLUMNS} keyOf={({ id }) => id} paged={paged} empty={empty} />;
}

async function* entriesOf(
  api: Api,
  { who, what, since: typed }: Route["settings"],
  now: Date,
): Pages<AuditRow> {
  const since = typed === undefined ? undefined : pastTime(typed, now);
  yield* api.audit({ who, what, since });
}
