import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { visible } from "../../../kube/objects/object-text.ts";
import type { ObjectWish } from "../../api.ts";
import { pastMoment } from "../../past-point.ts";
import type { TimelineRow } from "../../reports.ts";
import { ChangeKind } from "../change-kind.tsx";
import { type Field, Filter } from "../filter.tsx";
import { ListEnd, usePages } from "../keys/paging.tsx";
import { linkTo, type Place } from "../place.ts";
import { useAnswer } from "../polling.ts";
import { Moment } from "../stamp.tsx";
import { useViewer } from "../viewer.ts";
import { ObjectDialog } from "./object-dialog.tsx";

const ROWS = 100;
const NAMESPACES = 30;
const SINCE = "1h";
const FIELDS: readonly Field[] = [
  { kind: "text", name: "namespace", label: "Namespace", example: "all namespaces" },
  { kind: "text", name: "object", label: "Kind or object", example: "deployment/web" },
  { kind: "text", name: "since", label: "Since", example: SINCE },
  { kind: "flag", name: "all", label: "Leases, events and status too" },
];

interface ListProps {
  readonly settings: Place["settings"];
  /** Undefined if the viewer may not write. */
  readonly onRestore: ((wish: ObjectWish) => void) | undefined;
}

/** What has happened to Kubernetes' objects, newest first, with the buttons that undo it. */
export function KubeView({ place }: { readonly place: Place }): VNode {
  const { mayWrite } = useViewer();
  const [wish, setWish] = useState<ObjectWish>();
  const [generation, setGeneration] = useState(0);
  const lists = { settings: place.settings, onRestore: mayWrite ? setWish : undefined };
  const close = (): void => {
    setWish(undefined);
    setGeneration(generation + 1);
  };
  return (
    <section class="card stack">
      <Filter place={place} fields={FIELDS}>
        {(key) => (
          <div key={`${key} ${generation}`} class="kube">
            <Namespaces {...lists} />
            <Timeline {...lists} />
          </div>
        )}
      </Filter>
      {wish && <ObjectDialog wish={wish} onClose={close} />}
    </section>
  );
}

function Namespaces({ settings, onRestore }: ListProps): VNode {
  const { api } = useViewer();
  const living = usePages(() => api.namespaces(), NAMESPACES, undefined);
  const { value: deleted = [] } = useAnswer(async (signal) =>
    api.deletedNamespaces(pastMoment(settings["since"] ?? SINCE, new Date()), signal),
  );
  return (
    <nav aria-label="Namespaces">
      <ul>
        {[...new Set(["", ...deleted, ...(living.items ?? [])])].map((namespace) => (
          <li key={namespace}>
            <a
              class="entry"
              href={linkTo("kubernetes", undefined, { ...settings, namespace })}
              aria-current={namespace === (settings["namespace"] ?? "")}
            >
              {deleted.includes(namespace) ? (
                <del>{visible(namespace)}</del>
              ) : (
                visible(namespace) || "all namespaces"
              )}
            </a>
            {onRestore && deleted.includes(namespace) && (
              <button
                type="button"
                class="primary"
                onClick={() => onRestore({ object: `namespace/${namespace}` })}
              >
                Restore…
              </button>
            )}
          </li>
        ))}
      </ul>
      <ListEnd paged={living} empty="Kubernetes has no namespaces below /registry/." />
    </nav>
  );
}

function Timeline({ settings, onRestore }: ListProps): VNode {
  const { api } = useViewer();
  const { namespace, object, all, since = SINCE } = settings;
  const [notes, setNotes] = useState<readonly string[]>([]);
  async function* pages(signal: AbortSignal) {
    const filter = { namespace, object, all: all !== undefined };
    for await (const page of api.timeline(pastMoment(since, new Date()), filter, signal)) {
      setNotes(page.notes);
      yield page.rows;
    }
  }
  const paged = usePages(pages, ROWS, undefined);
  return (
    <div>
      <ul class="timeline" aria-label="Timeline">
        {paged.items?.map((row) => (
          <Row key={`${row.revision} ${row.key}`} row={row} onRestore={onRestore} />
        ))}
      </ul>
      <ListEnd paged={paged} empty="No such object has changed in this time." more="Show older changes" />
      {paged.more === undefined && notes.length > 0 && <p class="hint">Note: {notes.join("; ")}.</p>}
    </div>
  );
}

function Row({ row, onRestore }: { readonly row: TimelineRow } & Pick<ListProps, "onRestore">): VNode {
  const { key, object, namespace, what, revision, timeMs, manager, lines } = row;
  const rollBack = what === "changed" && { from: `${revision - 1}`, roll_back: true };
  return (
    <li>
      <Moment timeMs={timeMs} />
      <ChangeKind kind={what} />
      <div>
        <a href={linkTo("keys", new TextEncoder().encode(key))}>{visible(object)}</a>
        <span class="muted">
          {namespace && ` in ${visible(namespace)}`}
          {manager && ` by ${visible(manager)}`}
        </span>
        {lines.length > 0 && <pre>{lines.join("\n")}</pre>}
      </div>
      {onRestore && what !== "created" && (
        <button
          type="button"
          onClick={() => onRestore({ object, namespace, before: revision + 1, ...rollBack })}
        >
          {rollBack ? "Roll back…" : "Restore…"}
        </button>
      )}
    </li>
  );
}
