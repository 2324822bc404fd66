import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { visible } from "../../../../tools/kube/objects/object-text.ts";
import { pastTime } from "../../past-point.ts";
import { type Problem, problemOf } from "../../problem.ts";
import type { TimelineReport, TimelineRow } from "../../reports.ts";
import { ChangeKind } from "../change-kind.tsx";
import { ListEnd } from "../keys/paging.tsx";
import { linkTo, type Route } from "../route.ts";
import { Timestamp } from "../stamp.tsx";
import { useViewer } from "../viewer.ts";

export const SINCE = "7d";
const ROWS = 30;
const BUTTONS = { restore: "Restore…", roll_back: "Roll back…", undo: "Undo…" } as const;

interface TimelineProps {
  readonly settings: Route["settings"];
  /** The private key of an encrypted backup. */
  readonly identity: string | undefined;
  readonly onIdentity: (identity: string) => void;
  readonly onRows: (rows: readonly TimelineRow[]) => void;
  /** Undefined if the viewer may not write. */
  readonly onChoose: ((row: TimelineRow) => void) | undefined;
}

/** Renders each page as it arrives, because pages from a backup are slow to load. */
export function Timeline({ settings, identity, onIdentity, onRows, onChoose }: TimelineProps): VNode {
  const { api, now } = useViewer();
  const { namespace, object, all, since = SINCE } = settings;
  const [pages, setPages] = useState<readonly TimelineReport[]>([]);
  const [problem, setProblem] = useState<Problem>();
  const [wanted, setWanted] = useState(ROWS);
  const rows = pages.flatMap((page) => page.rows);
  const last = pages.at(-1);
  const isLoading = !problem && (last === undefined || (last.next !== undefined && rows.length < wanted));
  useEffect(() => {
    if (!isLoading) return;
    const stop = new AbortController();
    const load = async (): Promise<void> => {
      const filter = {
        namespace,
        object,
        all: all !== undefined,
        since_ms: pastTime(since, now()).getTime(),
      };
      const page = await api.timeline(filter, last?.next, { identity, signal: stop.signal });
      setPages([...pages, page]);
      onRows(page.rows);
    };
    load().catch((error) => stop.signal.aborted || setProblem(problemOf(error)));
    return () => stop.abort();
  }, [pages, isLoading]);
  const more = last?.next && { more: () => setWanted(rows.length + ROWS) };
  return (
    <div>
      <ul class="timeline" aria-label="Timeline">
        {rows.map((row) => (
          <Row key={`${row.revision} ${row.key}`} row={row} onChoose={onChoose} />
        ))}
      </ul>
      <ListEnd
        paged={{ items: isLoading ? undefined : rows, problem, ...more }}
        empty="No matching objects changed in this period."
        more="Show older changes"
        loading={last ? "Reading older changes…" : "Loading…"}
      />
      {last?.needsIdentity && <IdentityForm isWrong={identity !== undefined} onIdentity={onIdentity} />}
      {last && <p class="hint">{last.reach.replace(/^t/, "T")}.</p>}
    </div>
  );
}

function IdentityForm({
  isWrong,
  onIdentity,
}: { readonly isWrong: boolean } & Pick<TimelineProps, "onIdentity">): VNode {
  const [text, setText] = useState("");
  return (
    <form
      class="bar"
      onSubmit={(event) => {
        event.preventDefault();
        onIdentity(/AGE-SECRET-KEY-[\w-]+/.exec(text)?.[0] ?? "none");
      }}
    >
      <label class="grow">
        {isWrong ? "That key does not open the backup." : "Older changes are in an encrypted backup."} Its
        identity
        <input
          type="password"
          autocomplete="off"
          placeholder="AGE-SECRET-KEY-…"
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      <button type="submit">Open the backup</button>
    </form>
  );
}

function Row({ row, onChoose }: { readonly row: TimelineRow } & Pick<TimelineProps, "onChoose">): VNode {
  const { key, object, namespace, what, timeMs, by, restore, lines, summary, remedy } = row;
  return (
    <li>
      <Timestamp timeMs={timeMs} />
      <ChangeKind kind={what} />
      <div>
        <a href={linkTo("keys", new TextEncoder().encode(key))}>{visible(object)}</a>
        <span class="muted">
          {namespace && ` in ${visible(namespace)}`}
          {by && ` by ${visible(by)}`}
          {restore !== undefined && ` (restore ${restore})`}
        </span>
        {lines.length > 0 && <pre>{lines.join("\n")}</pre>}
        {summary && <p class="muted">{summary}</p>}
      </div>
      {onChoose && remedy && (
        <button type="button" onClick={() => onChoose(row)}>
          {BUTTONS[remedy]}
        </button>
      )}
    </li>
  );
}
