import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { escaped } from "../../bytes-text.ts";
import { coversAll, rangesText } from "../../key-ranges.ts";
import { moveInTree } from "../keyboard.ts";
import { useViewer } from "../viewer.ts";
import { EditingContext, type Intent } from "./editing.ts";
import { KeyDetail } from "./key-detail.tsx";
import { Children, Matches } from "./key-tree.tsx";
import { WriteDialog } from "./write-dialog.tsx";

/** A search begins when the viewer has stopped typing for this long. */
const TYPING_MS = 200;

/** The tree or the matches of a search, beside the selected key. A phone shows one of the two. */
export function KeysView({ selected }: { readonly selected: Uint8Array | undefined }): VNode {
  const {
    treeRoot,
    readable,
    writable: [firstWritable],
  } = useViewer();
  const [typed, setTyped] = useState("");
  const [wanted, setWanted] = useState("");
  const [intent, setIntent] = useState<Intent>();
  const [generation, setGeneration] = useState(0);
  const editing = useMemo(() => ({ begin: setIntent, generation }), [generation]);
  useEffect(() => {
    const timer = setTimeout(() => setWanted(typed), TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  const reload = (): void => {
    setIntent(undefined);
    setGeneration(generation + 1);
  };
  return (
    <EditingContext.Provider value={editing}>
      <div class={selected === undefined ? "keys" : "keys selected"}>
        <nav class="card stack browser" aria-label="Keys" onKeyDown={moveInTree}>
          <div class="bar">
            <input
              type="search"
              class="grow"
              aria-label="Search keys"
              placeholder="Search keys"
              aria-keyshortcuts="/"
              value={typed}
              onInput={(event) => setTyped(event.currentTarget.value)}
            />
            <button type="button" aria-label="Reload" title="Reload" aria-keyshortcuts="r" onClick={reload}>
              ↻
            </button>
            {firstWritable && (
              <button
                type="button"
                class="primary"
                aria-keyshortcuts="n"
                onClick={() => setIntent({ kind: "edit", key: firstWritable.start, seen: undefined })}
              >
                New key
              </button>
            )}
          </div>
          {readable.length > 0 && !coversAll(readable) && (
            <p class="muted">Your token may read {rangesText(readable)}</p>
          )}
          <div class="tree" tabIndex={-1}>
            {wanted === "" ? (
              <Children prefix={treeRoot} selected={selected} />
            ) : (
              <Matches key={wanted} text={wanted} selected={selected} />
            )}
          </div>
        </nav>
        {selected === undefined ? (
          <p class="card hint wide-only">Select a key to see its value and its history.</p>
        ) : (
          <KeyDetail key={escaped(selected)} name={selected} />
        )}
      </div>
      {intent !== undefined && <WriteDialog intent={intent} onClose={reload} />}
    </EditingContext.Provider>
  );
}
