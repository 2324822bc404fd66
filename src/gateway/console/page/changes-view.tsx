import type { VNode } from "preact";
import { useContext, useState } from "preact/hooks";
import { RECENT_REVISIONS } from "../api.ts";
import { escaped, keyLabel } from "../bytes-text.ts";
import { counted, formatNumber } from "../format.ts";
import { type KeyChange, type Row, useFeed } from "./change-feed.ts";
import { ChangeKind } from "./change-kind.tsx";
import { KeyField } from "./key-field.tsx";
import { Notice } from "./notice.tsx";
import { ContactContext } from "./polling.ts";
import { linkTo } from "./route.ts";
import { By, linkBefore, Timestamp } from "./stamp.tsx";

/** How many keys of a request are shown at first, and how many a click adds. */
const [FIRST_KEYS, MORE_KEYS] = [20, 500];

/** The live stream of the changes below a prefix. */
export function ChangesView({ prefix }: { readonly prefix: Uint8Array }): VNode {
  const [typed, setTyped] = useState(prefix);
  const [isPaused, setPaused] = useState(false);
  const [starts, setStarts] = useState(0);
  const submit = (event: Event): void => {
    event.preventDefault();
    location.hash = linkTo("changes", typed);
    setPaused(false);
    setStarts(starts + 1);
  };
  return (
    <section class="card stack">
      <form class="filter" onSubmit={submit}>
        <KeyField
          label="Prefix"
          value={typed}
          onValue={setTyped}
          input={{ placeholder: "all keys", "aria-keyshortcuts": "/" }}
        />
        <button type="submit">Watch</button>
        <button type="button" aria-keyshortcuts="p" onClick={() => setPaused(!isPaused)}>
          {isPaused ? "Resume" : "Pause"}
        </button>
      </form>
      <Stream key={starts} prefix={prefix} isPaused={isPaused} />
    </section>
  );
}

function Stream({ prefix, isPaused }: { readonly prefix: Uint8Array; readonly isPaused: boolean }): VNode {
  const { rows, cursor, problem } = useFeed(prefix, isPaused);
  const count = rows[0]?.number ?? 0;
  const isLive = useContext(ContactContext) === "live" && cursor !== undefined && problem === undefined;
  const state = isPaused ? "Paused" : isLive ? "Live" : "Not connected";
  return (
    <>
      <p class="bar">
        <span class={state === "Live" ? "pill good" : "pill neutral"}>{state}</span>
        <span class="muted">
          {counted(count, "change")}
          {count > rows.length && `, the last ${rows.length} shown`}
        </span>
      </p>
      <Notice
        text={
          problem &&
          `${problem.detail}. ${problem.retryable ? "Trying again…" : "Press Watch to begin again."}`
        }
      />
      <ol class="changes" aria-label="Changes">
        {rows.map((row) => (
          <Request key={row.number} row={row} />
        ))}
      </ol>
      {count === 0 && (
        <p class="hint">
          Changes appear here as they happen. Under a prefix that is not sharded, so do those of the last{" "}
          {RECENT_REVISIONS} revisions.
        </p>
      )}
    </>
  );
}

function Request({ row }: { readonly row: Row }): VNode {
  const { timeMs, author, revision, shared, counts, changes } = row;
  const [shownMax, setShownMax] = useState(FIRST_KEYS);
  const total = Object.values(counts).reduce((sum, count) => sum + count);
  const kinds = Object.entries(counts).map(([kind, count]) => `${formatNumber(count)} ${kind}`);
  const shown = changes.slice(0, shownMax);
  const rest = counted(total - shown.length, "more key");
  return (
    <li>
      <Timestamp timeMs={timeMs} />
      <span class="muted">rev {revision}</span>
      <By author={author} />
      {total > 1 && (
        <p>
          {counted(total, "key")}: {kinds.join(", ")}{" "}
          {timeMs !== undefined && <a href={linkBefore(shared, timeMs, counts.deleted === total)}>Before</a>}
        </p>
      )}
      {shown.map((change) => (
        <Line key={escaped(change.key)} change={change} />
      ))}
      {shown.length < total && (
        <p class="muted">
          and {rest}{" "}
          {shown.length < changes.length && (
            <button type="button" onClick={() => setShownMax(shownMax + MORE_KEYS)}>
              Show more
            </button>
          )}
        </p>
      )}
    </li>
  );
}

function Line({ change: { key, kind, before, after } }: { readonly change: KeyChange }): VNode {
  return (
    <div>
      <ChangeKind kind={kind} />
      <a href={linkTo("keys", key)}>{keyLabel(key)}</a>
      <span class="excerpt">
        {before !== undefined && <del class="muted">{before}</del>}
        {kind === "changed" && <span class="muted"> → </span>}
        {after}
      </span>
    </div>
  );
}
