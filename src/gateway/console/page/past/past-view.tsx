import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { Restore } from "../../api.ts";
import { escaped, keyLabel } from "../../bytes-text.ts";
import { timeText } from "../../format.ts";
import { below, covers } from "../../key-ranges.ts";
import type { PastKey } from "../../listings.ts";
import { pastPoint } from "../../past-point.ts";
import { problemOf } from "../../problem.ts";
import { changeExcerpts } from "../../value-excerpt.ts";
import { ChangeKind } from "../change-kind.tsx";
import { type Field, Filter } from "../filter.tsx";
import { ListEnd, usePages } from "../keys/paging.tsx";
import { Difference, Value } from "../keys/value.tsx";
import { Notice } from "../notice.tsx";
import { staleIf } from "../polling.ts";
import { linkTo, type Route } from "../route.ts";
import { By, Timestamp } from "../stamp.tsx";
import { useViewer } from "../viewer.ts";
import { RestoreDialog } from "./restore-dialog.tsx";

const ROWS = 100;
const AGES = ["1m", "10m", "1h"];
const FIELDS: readonly Field[] = [
  { kind: "prefix", name: "at", label: "Prefix", example: "all keys" },
  { kind: "text", name: "from", label: "Time or revision", example: "10m, 14:05 or 41" },
  { kind: "flag", name: "all", label: "Unchanged keys too" },
];

/** A folder at a past point in time, compared with the present. */
export function PastView({ route }: { readonly route: Route }): VNode {
  const { root } = useViewer();
  const { from, all, restore } = route.settings;
  const folder: FolderProps = {
    prefix: route.at ?? root,
    isNamed: route.at !== undefined,
    withUnchanged: all !== undefined,
    scope: restore === "deleted" ? "deleted" : "all",
  };
  return (
    <section class="card stack">
      <Filter route={route} fields={FIELDS}>
        {(key, typed) =>
          from === undefined ? (
            <p class="hint">
              Name a moment to see what has changed since, and to put it back. For example:{" "}
              {AGES.map((age) => (
                <a key={age} class="example" href={linkTo("past", undefined, { ...typed, from: age })}>
                  {age} ago
                </a>
              ))}
            </p>
          ) : (
            <Resolved key={key} {...folder} typed={from} />
          )
        }
      </Filter>
    </section>
  );
}

interface FolderProps extends Pick<Restore, "prefix" | "scope"> {
  /** False if the prefix field is empty. */
  readonly isNamed: boolean;
  readonly withUnchanged: boolean;
}

/** Resolves an age once, so that the list and the restore mean the same point in time. */
function Resolved({ typed, ...folder }: FolderProps & { readonly typed: string }): VNode {
  const { now } = useViewer();
  return useMemo(() => {
    try {
      return <Folder {...folder} from={pastPoint(typed, now())} />;
    } catch (error) {
      return <Notice text={problemOf(error).detail} />;
    }
  }, []);
}

function Folder({ withUnchanged, ...restored }: FolderProps & Pick<Restore, "from">): VNode {
  const { prefix, from } = restored;
  const { api, writable } = useViewer();
  const [isRestoring, setRestoring] = useState(false);
  const [generation, setGeneration] = useState(0);
  const paged = usePages(() => api.past(prefix, from, withUnchanged), ROWS, generation);
  const pointInTime = from instanceof Date ? timeText(from.getTime()) : `revision ${from}`;
  const close = (): void => {
    setRestoring(false);
    setGeneration(generation + 1);
  };
  return (
    <>
      <div class="bar">
        <h1 class="grow">
          {prefix.length === 0 ? "All keys" : <span class="key">{keyLabel(prefix)}</span>}{" "}
          <span class="muted">since {pointInTime}</span>
        </h1>
        {covers(writable, below(prefix)) && paged.problem === undefined && Boolean(paged.items?.length) && (
          <button type="button" class="primary" aria-keyshortcuts="u" onClick={() => setRestoring(true)}>
            Restore…
          </button>
        )}
      </div>
      <ul class={`past ${staleIf(paged.problem)}`} aria-label="Keys">
        {paged.items?.map((row) => (
          <Row key={escaped(row.key)} row={row} />
        ))}
      </ul>
      <ListEnd
        paged={paged}
        empty={
          withUnchanged
            ? "There were no keys here, and there are none now."
            : "Nothing here has changed since then."
        }
      />
      {isRestoring && <RestoreDialog {...restored} pointInTime={pointInTime} onClose={close} />}
    </>
  );
}

/** The author and the time are those of the last change, so they stand beside its value. */
function Row({ row }: { readonly row: PastKey }): VNode {
  const { key, kind, before, after, timeMs, author } = row;
  const [isOpen, setOpen] = useState(false);
  const excerpts = changeExcerpts({ before: kind === "unchanged" ? undefined : before, after });
  return (
    <li>
      <button type="button" class="entry" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <ChangeKind kind={kind} />
        <span class="name">{keyLabel(key)}</span>
        <span class="states">
          <span class="now">
            <span class="excerpt grow">{excerpts.after ?? <span class="muted">deleted</span>}</span>
            <By author={author} />
            {kind !== "unchanged" && <Timestamp timeMs={timeMs} />}
          </span>
          {excerpts.before !== undefined && <span class="excerpt muted">was {excerpts.before}</span>}
        </span>
      </button>
      {isOpen && (
        <div class="stack step">
          {kind === "unchanged" && after ? (
            <Value bytes={after} />
          ) : (
            <Difference before={before} after={after} />
          )}
          <a href={linkTo("keys", key)}>The history of this key</a>
        </div>
      )}
    </li>
  );
}
