import type { VNode } from "preact";
import { keyLabel } from "../../bytes-text.ts";
import { span } from "../../format.ts";
import type { PrincipalRow } from "../../listings.ts";
import { usePoll } from "../polling.ts";
import { linkTo } from "../route.ts";
import { useViewer } from "../viewer.ts";
import { type Column, Table } from "./table.tsx";

const POLL_MS = 5_000;
const TONES: Readonly<Record<string, string>> = { admin: "warning", "read-write": "advice" };

const COLUMNS: readonly Column<PrincipalRow>[] = [
  { title: "Principal", cell: ({ id }) => <a href={linkTo("audit", undefined, { who: id })}>{id}</a> },
  { title: "Role", cell: ({ role }) => <span class={`pill ${TONES[role] ?? "neutral"}`}>{role}</span> },
  {
    title: "Keys",
    kind: "wide",
    cell: ({ role, prefix }) =>
      prefix.length === 0 ? (
        <span class="muted">{role === "none" ? "none" : "all keys"}</span>
      ) : (
        <a href={linkTo("space", prefix)}>
          <code>{keyLabel(prefix)}</code>
        </a>
      ),
  },
  { title: "Also", kind: "wide", cell: ({ also }) => also },
  { title: "Old token valid for", kind: "numeric", cell: ({ graceLeftMs }) => span(graceLeftMs) },
];

/** The principals and their permissions, as `kvadm key ls` shows them. */
export function PrincipalsView(): VNode {
  const { api } = useViewer();
  const { value: items, problem } = usePoll(() => api.principals(), POLL_MS);
  return (
    <section class="card stack">
      <h1>Principals</h1>
      <Table
        label="Principals"
        columns={COLUMNS}
        keyOf={({ id }) => id}
        paged={{ items, problem }}
        empty="There are no principals. Create one with kvadm key create."
      />
    </section>
  );
}
