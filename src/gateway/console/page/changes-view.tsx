import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { RECENT_REVISIONS } from "../api.ts";
import { escaped, unescaped } from "../bytes-text.ts";
import { counted } from "../format.ts";
import { type Row, useFeed } from "./change-feed.ts";
import { ChangeKind } from "./change-kind.tsx";
import { Notice } from "./notice.tsx";
import { linkTo } from "./route.ts";
import { By, linkBefore, Timestamp } from "./stamp.tsx";

/** The live stream of the changes below a prefix. */
export function ChangesView({ prefix }: { readonly prefix: Uint8Array }): VNode {
  const [typed, setTyped] = useState(escaped(prefix));
  const [isPaused, setPaused] = useState(false);
  const [starts, setStarts] = useState(0);
  const submit = (event: Event): void => {
    event.preventDefault();
    location.hash = linkTo("changes", unescaped(typed));
    setPaused(false);
    setStarts(starts + 1);
  };
  return (
    <section class="card stack">
      <form class="bar" onSubmit={submit}>
        <input
          type="search"
          class="grow"
          aria-label="Prefix"
          placeholder="Prefix"
          aria-keyshortcuts="/"
          autocapitalize="off"
          value={typed}
          onInput={(event) => setTyped(event.currentTarget.value)}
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
  const state = isPaused
    ? "Paused"
    : cursor !== undefined && problem === undefined
      ? "Live"
      : "Not connected";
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
          <Line key={row.number} row={row} />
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

function Line({ row }: { readonly row: Row }): VNode {
  const { timeMs, author, revision, kind, key, shared, before, after, otherCount, others } = row;
  return (
    <li>
      <Timestamp timeMs={timeMs} />
      <span class="muted">rev {revision}</span>
      <ChangeKind kind={kind} />
      <By author={author} />
      <a href={linkTo("keys", key)}>{escaped(key)}</a>
      {otherCount > 0 ? (
        <span class="bar">
          <span class="excerpt">
            and {counted(otherCount, "more key")}: {others.map((other) => escaped(other)).join(", ")}
            {otherCount > others.length && ", …"}
          </span>
          {timeMs !== undefined && (
            <a class="before" href={linkBefore(shared, timeMs, kind === "deleted")}>
              Before
            </a>
          )}
        </span>
      ) : (
        <span class="bar">
          {before !== undefined && <del class="excerpt muted">{before}</del>}
          <span class="excerpt">
            {kind === "changed" && <span class="muted">→ </span>}
            {after}
          </span>
        </span>
      )}
    </li>
  );
}
