import type { VNode } from "preact";
import { useContext, useMemo, useState } from "preact/hooks";
import { isSecret, objectIn } from "../../../../tools/kube/objects/stored-object.ts";
import type { ShownChange, Stored } from "../../api.ts";
import { keyLabel } from "../../bytes-text.ts";
import { counted, formatNumber } from "../../format.ts";
import { covers, only } from "../../key-ranges.ts";
import { valueExcerpt } from "../../value-excerpt.ts";
import { ChangeKind, kindOf } from "../change-kind.tsx";
import { Facts } from "../facts.tsx";
import { Notice } from "../notice.tsx";
import { staleIf, usePoll } from "../polling.ts";
import { linkTo } from "../route.ts";
import { By, Timestamp } from "../stamp.tsx";
import { useViewer } from "../viewer.ts";
import { EditingContext } from "./editing.ts";
import { ListEnd, usePages } from "./paging.tsx";
import { Difference, Value } from "./value.tsx";

const POLL_MS = 1_000;
const CHANGES = 10;

interface Seen {
  /** Undefined if the key does not exist. */
  readonly seen: Stored | undefined;
}

/** A key's value and history, both updated live. */
export function KeyDetail({ name: key }: { readonly name: Uint8Array }): VNode {
  const { api, writable } = useViewer();
  const { begin, generation } = useContext(EditingContext);
  const { value: loaded, problem } = usePoll<Seen>(
    async (last) => ({ seen: await api.get(key, last?.seen) }),
    POLL_MS,
    generation,
  );
  const seen = loaded?.seen;
  // The editor would show the data of a Secret.
  const isEditable = useMemo(() => !isSecret(objectIn(seen)), [seen?.value]);
  return (
    <div class="stack">
      <a class="narrow-only" href={linkTo("keys")}>
        ← All keys
      </a>
      <section class="card stack" aria-label="Record">
        <div class="bar">
          <h1 class="grow key" tabIndex={-1}>
            {keyLabel(key)}
          </h1>
          {seen && covers(writable, only(key)) && (
            <>
              {isEditable && (
                <button
                  type="button"
                  aria-keyshortcuts="e"
                  onClick={() => begin({ kind: "edit", key, seen })}
                >
                  Edit
                </button>
              )}
              <button
                type="button"
                class="title critical"
                aria-keyshortcuts="d"
                onClick={() => begin({ kind: "review", write: { kind: "delete", key, seen } })}
              >
                Delete
              </button>
            </>
          )}
        </div>
        <Notice text={problem?.detail} />
        <div class={`stack ${staleIf(problem)}`}>
          {seen && <Facts facts={factsOf(seen)} />}
          {seen ? <Value bytes={seen.value} /> : loaded && <p class="hint">This key does not exist.</p>}
        </div>
      </section>
      {loaded && <History name={key} seen={seen} />}
    </div>
  );
}

function factsOf({ revision, createRevision, version, value, lease, ttlMs }: Stored): Record<string, string> {
  return {
    Revision: `${revision}`,
    Created: `${createRevision}`,
    Version: `${version}`,
    Size: counted(value.length, "byte"),
    ...(lease !== undefined && { Lease: `${lease}` }),
    ...(ttlMs !== undefined && { "Expires in": formatNumber(Math.ceil(ttlMs / 1_000), "s") }),
  };
}

function History({ name, seen }: Seen & { readonly name: Uint8Array }): VNode {
  const { api } = useViewer();
  const { generation } = useContext(EditingContext);
  const paged = usePages(() => api.history(name), CHANGES, `${generation} ${seen?.revision}`);
  const [chosen, choose] = useState<number>();
  const changes = paged.items ?? [];
  const excerpts = useMemo(
    () => changes.map(({ value }, index) => value && valueExcerpt(value, changes[index + 1]?.value)),
    [paged],
  );
  const open = chosen ?? changes[0]?.revision;
  return (
    <section class="card stack history" aria-label="History">
      <h2>History</h2>
      <ul class={staleIf(paged.problem)}>
        {changes.map((change, index) => (
          <li key={change.revision}>
            <button
              type="button"
              class="entry"
              aria-expanded={change.revision === open}
              onClick={() => choose(change.revision === open ? 0 : change.revision)}
            >
              <span>{change.revision}</span>
              <ChangeKind kind={kindOf(change)} />
              <span class="excerpt grow muted">{excerpts[index]}</span>
              <By author={change.author} />
              <Timestamp timeMs={change.timeMs} />
            </button>
            {change.revision === open && <Step change={change} earlier={changes[index + 1]} seen={seen} />}
          </li>
        ))}
      </ul>
      <ListEnd paged={paged} empty="The cluster retains no changes of this key." more="Show older changes" />
    </section>
  );
}

/** Shows the effect of one change. If the change before it is not available, it shows only the value. */
function Step({
  change,
  earlier,
  seen,
}: Seen & { readonly change: ShownChange; readonly earlier: ShownChange | undefined }): VNode {
  const { begin } = useContext(EditingContext);
  const { writable } = useViewer();
  const { key, value, revision, isCreation } = change;
  return (
    <div class="stack step">
      {earlier !== undefined || isCreation ? (
        <Difference before={earlier?.value} after={value} />
      ) : (
        value && <Value bytes={value} />
      )}
      {value && revision !== seen?.revision && covers(writable, only(key)) && (
        <button
          type="button"
          onClick={() => begin({ kind: "review", write: { kind: "put", key, seen, value, ttl: "" } })}
        >
          Restore this value
        </button>
      )}
    </div>
  );
}
