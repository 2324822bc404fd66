import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { escaped, excerpt } from "../../bytes-text.ts";
import { counted, formatNumber, span } from "../../format.ts";
import type { Contender, LeaseRow, LockRow } from "../../listings.ts";
import { ListEnd, usePages } from "../keys/paging.tsx";
import { useAnswer, usePoll } from "../polling.ts";
import { linkTo } from "../route.ts";
import { useViewer } from "../viewer.ts";
import { type Column, Table } from "./table.tsx";

const POLL_MS = 5_000;
const LEASE_ROWS = 50;
const EXCERPT_BYTES = 80;

const LOCK_COLUMNS: readonly Column<LockRow>[] = [
  { title: "Name", kind: "wide", cell: ({ name }) => <code>{escaped(name)}</code> },
  { title: "Who", kind: "wide", cell: (lock) => <Queue key={escaped(lock.name)} lock={lock} /> },
  { title: "Waiting", kind: "figure", cell: ({ waiting }) => formatNumber(waiting) },
  { title: "Token", kind: "figure", cell: ({ fencingToken }) => `${fencingToken}` },
  { title: "Lease", kind: "figure", cell: ({ lease }) => `${lease}` },
  { title: "Time left", kind: "figure", cell: ({ timeLeftMs }) => span(timeLeftMs) },
];

const LEASE_COLUMNS: readonly Column<LeaseRow>[] = [
  { title: "Lease", cell: ({ id }) => `${id}` },
  { title: "Keys", kind: "wide", cell: (lease) => <Attached key={lease.id} lease={lease} /> },
  { title: "Lasts", kind: "figure", cell: ({ ttlMs }) => span(ttlMs) },
  { title: "Time left", kind: "figure", cell: ({ timeLeftMs }) => span(timeLeftMs) },
];

/** The locks and elections with their holders, and the leases. Both update live. */
export function LocksView(): VNode {
  const { api } = useViewer();
  const polled = usePoll(() => api.locks(), POLL_MS);
  const { value: held, problem } = polled;
  const leases = usePages(() => api.leases(), LEASE_ROWS, polled);
  return (
    <>
      <section class="card stack">
        <h1>Locks and elections</h1>
        <Table
          label="Locks"
          columns={LOCK_COLUMNS}
          paged={{ items: held?.locks, problem }}
          empty="No lock is held."
        />
        {held?.more && <p class="muted">There are too many locks to show them all.</p>}
      </section>
      <section class="card stack">
        <h1>Leases</h1>
        <Table label="Leases" columns={LEASE_COLUMNS} paged={leases} empty="There are no leases." />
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
    <ul class="attached">
      {queue.map(({ lease, value, principal }, place) => (
        <li key={lease}>
          {principal ?? `lease ${lease}`} <span class="muted">{place === 0 ? "holds" : "waits"}</span>{" "}
          {excerpt(value, EXCERPT_BYTES)}
        </li>
      ))}
      {waiting >= queue.length && <li class="muted">and {formatNumber(waiting + 1 - queue.length)} more</li>}
    </ul>
  );
}

function Attached({ lease }: { readonly lease: LeaseRow }): VNode {
  const [isOpen, setOpen] = useState(false);
  if (lease.keyCount === 0) return <span class="muted">no keys</span>;
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{counted(lease.keyCount, "key")}</summary>
      {isOpen && <Keys lease={lease} />}
    </details>
  );
}

function Keys({ lease: { id, keyCount } }: { readonly lease: LeaseRow }): VNode {
  const { api } = useViewer();
  const { value: keys, problem } = useAnswer(() => api.keysOfLease(id), keyCount);
  return (
    <>
      <ul class="attached">
        {keys?.map((key) => (
          <li key={escaped(key)}>
            <a href={linkTo("keys", key)}>{escaped(key)}</a>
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
