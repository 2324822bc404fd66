import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { escaped, excerpt, keyLabel } from "../../bytes-text.ts";
import { counted, formatNumber, span } from "../../format.ts";
import type { Contender, LeaseRow, LockRow } from "../../listings.ts";
import { firstOf } from "../../pages.ts";
import { ListEnd } from "../keys/paging.tsx";
import { staleIf, usePoll } from "../polling.ts";
import { linkTo } from "../route.ts";
import { useViewer } from "../viewer.ts";
import { type Column, Table } from "./table.tsx";

const POLL_MS = 5_000;
const LEASE_ROWS = 50;
const EXCERPT_BYTES = 200;

const LOCK_COLUMNS: readonly Column<LockRow>[] = [
  { title: "Name", kind: "wide", cell: ({ name }) => <code>{keyLabel(name)}</code> },
  { title: "Who", kind: "wide", cell: (lock) => <Queue lock={lock} /> },
  { title: "Waiting", kind: "numeric", cell: ({ waiting }) => formatNumber(waiting) },
  { title: "Token", kind: "numeric", cell: ({ fencingToken }) => `${fencingToken}` },
  { title: "Lease", kind: "numeric", cell: ({ lease }) => `${lease}` },
  { title: "Time left", kind: "numeric", cell: ({ timeLeftMs }) => span(timeLeftMs) },
];

const LEASE_COLUMNS: readonly Column<LeaseRow>[] = [
  { title: "Lease", cell: ({ id }) => `${id}` },
  { title: "Keys", kind: "wide", cell: (lease) => <Attached lease={lease} /> },
  { title: "Lasts", kind: "numeric", cell: ({ ttlMs }) => span(ttlMs) },
  { title: "Time left", kind: "numeric", cell: ({ timeLeftMs }) => span(timeLeftMs) },
];

/** The locks and elections with their holders, and the leases. Both update live. */
export function LocksView(): VNode {
  const { api } = useViewer();
  const { value: held, problem } = usePoll(() => api.locks(), POLL_MS);
  const [wanted, setWanted] = useState(LEASE_ROWS);
  const polled = usePoll(() => firstOf(api.leases(), wanted + 1), POLL_MS, wanted);
  const leases = {
    items: polled.value?.slice(0, wanted),
    problem: polled.problem,
    ...(polled.value?.[wanted] && { more: () => setWanted(wanted + LEASE_ROWS) }),
  };
  return (
    <>
      <section class="card stack">
        <h1>Locks and elections</h1>
        <Table
          label="Locks"
          columns={LOCK_COLUMNS}
          keyOf={({ name }) => escaped(name)}
          paged={{ items: held?.locks, problem }}
          empty="No lock is held."
        />
        {held?.more && <p class="muted">There are too many locks to show them all.</p>}
      </section>
      <section class="card stack">
        <h1>Leases</h1>
        <Table
          label="Leases"
          columns={LEASE_COLUMNS}
          keyOf={({ id }) => id}
          paged={leases}
          empty="There are no leases."
        />
      </section>
    </>
  );
}

function Queue({ lock: { name, fencingToken, waiting } }: { readonly lock: LockRow }): VNode {
  const { api } = useViewer();
  const { value: queue, problem } = usePoll<readonly Contender[]>(
    (known) => api.contenders(name, known),
    POLL_MS,
    `${fencingToken} ${waiting}`,
  );
  if (queue === undefined) return <ListEnd paged={{ problem }} empty="" />;
  return (
    <ul class={`attached ${staleIf(problem)}`}>
      {queue.map(({ lease, value, principal }, place) => (
        <li key={lease}>
          {excerpt(value, EXCERPT_BYTES) || (principal ?? `lease ${lease}`)}{" "}
          <span class="muted">
            {place === 0 ? "holds" : "waits"}
            {value.length > 0 && principal !== undefined && ` as ${principal}`}
          </span>
        </li>
      ))}
      {waiting >= queue.length && <li class="muted">and {formatNumber(waiting + 1 - queue.length)} more</li>}
    </ul>
  );
}

function Attached({ lease }: { readonly lease: LeaseRow }): VNode {
  const [isOpen, setOpen] = useState(false);
  if (lease.keyCount === 0 && !isOpen) return <span class="muted">no keys</span>;
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{counted(lease.keyCount, "key")}</summary>
      {isOpen && <Keys lease={lease} />}
    </details>
  );
}

function Keys({ lease: { id, keyCount } }: { readonly lease: LeaseRow }): VNode {
  const { api } = useViewer();
  const { value: keys, problem } = usePoll(() => api.keysOfLease(id), POLL_MS, keyCount);
  return (
    <>
      <ul class={`attached ${staleIf(problem)}`}>
        {keys?.map((key) => (
          <li key={escaped(key)}>
            <a href={linkTo("keys", key)}>{keyLabel(key)}</a>
          </li>
        ))}
        {keys && keys.length < keyCount && (
          <li class="muted">and {counted(keyCount - keys.length, "more key")}</li>
        )}
      </ul>
      {keys === undefined && <ListEnd paged={{ problem }} empty="" />}
    </>
  );
}
