import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { visible } from "../../../../tools/kube/objects/object-text.ts";
import { KUBERNETES_KEYS } from "../../api.ts";
import { covers } from "../../key-ranges.ts";
import type { TimelineRow } from "../../reports.ts";
import { type Field, Filter } from "../filter.tsx";
import { ListEnd, usePages } from "../keys/paging.tsx";
import { linkTo, type Route } from "../route.ts";
import { useViewer } from "../viewer.ts";
import { ObjectDialog } from "./object-dialog.tsx";
import { SINCE, Timeline } from "./timeline.tsx";

const NAMESPACES = 30;
const FIELDS: readonly Field[] = [
  { kind: "text", name: "namespace", label: "Namespace", example: "all namespaces" },
  { kind: "text", name: "object", label: "Kind or object", example: "deployment/web" },
  { kind: "text", name: "since", label: "Since", example: SINCE },
  { kind: "flag", name: "all", label: "Every write" },
];

/** User changes to Kubernetes objects, newest first, with undo buttons. */
export function KubeView({ route }: { readonly route: Route }): VNode {
  const { writable } = useViewer();
  const [chosen, setChosen] = useState<TimelineRow>();
  const [identity, setIdentity] = useState<string>();
  const [generation, setGeneration] = useState(0);
  // The namespace deletions seen so far, keyed by name. They persist across filter changes.
  const [deleted, setDeleted] = useState<ReadonlyMap<string, TimelineRow>>(new Map());
  const note = (rows: readonly TimelineRow[]): void => {
    const found = rows.filter(
      ({ object, remedy }) => object.startsWith("namespace/") && remedy === "restore",
    );
    setDeleted(
      (known) =>
        new Map([
          ...found.toReversed().map((row) => [row.object.slice("namespace/".length), row] as const),
          ...known,
        ]),
    );
  };
  const lists = {
    settings: route.settings,
    onChoose: covers(writable, KUBERNETES_KEYS) ? setChosen : undefined,
  };
  const close = (hasWritten: boolean): void => {
    setChosen(undefined);
    if (!hasWritten) return;
    setDeleted(new Map());
    setGeneration(generation + 1);
  };
  return (
    <section class="card stack">
      <Filter route={route} fields={FIELDS}>
        {(key) => (
          <div key={`${key} ${generation}`} class="kube">
            <Namespaces {...lists} deleted={deleted} />
            <Timeline {...lists} key={identity} identity={identity} onIdentity={setIdentity} onRows={note} />
          </div>
        )}
      </Filter>
      {chosen && <ObjectDialog row={chosen} identity={identity} onClose={close} />}
    </section>
  );
}

interface NamespacesProps {
  readonly settings: Route["settings"];
  readonly deleted: ReadonlyMap<string, TimelineRow>;
  /** Undefined if the viewer may not write. */
  readonly onChoose: ((row: TimelineRow) => void) | undefined;
}

function Namespaces({ settings, deleted, onChoose }: NamespacesProps): VNode {
  const { api } = useViewer();
  const living = usePages(() => api.namespaces(), NAMESPACES, undefined);
  return (
    <nav aria-label="Namespaces">
      <ul>
        {[...new Set(["", ...deleted.keys(), ...(living.items ?? [])])].map((namespace) => {
          const deletion = deleted.get(namespace);
          return (
            <li key={namespace} class={deletion && "deleted"}>
              <a
                class="entry"
                href={linkTo("kubernetes", undefined, { ...settings, namespace })}
                aria-current={namespace === (settings["namespace"] ?? "")}
              >
                {deletion ? <del>{visible(namespace)}</del> : visible(namespace) || "all namespaces"}
              </a>
              {onChoose && deletion && (
                <button type="button" class="primary" onClick={() => onChoose(deletion)}>
                  Restore…
                </button>
              )}
            </li>
          );
        })}
      </ul>
      <ListEnd paged={living} empty="Kubernetes has no namespaces below /registry/." />
    </nav>
  );
}
