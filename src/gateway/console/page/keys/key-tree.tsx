import type { VNode } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { equalBytes } from "../../../../core/base/bytes.ts";
import { entryOf, type FolderItem, startsWith } from "../../api.ts";
import { escaped, keyLabel } from "../../bytes-text.ts";
import { below, covers } from "../../key-ranges.ts";
import { ownShortcut } from "../keyboard.ts";
import { staleIf, useAnswer } from "../polling.ts";
import { linkTo } from "../route.ts";
import { useViewer } from "../viewer.ts";
import { EditingContext } from "./editing.ts";
import { ListEnd, usePages } from "./paging.tsx";

const ROWS = 100;

interface Selection {
  readonly selected: Uint8Array | undefined;
}

interface RowProps extends Selection {
  readonly name: Uint8Array;
  readonly label: string;
}

/** One level of the tree. A folder loads its own level when it is opened. */
export function Children({ prefix, selected }: Selection & { readonly prefix: Uint8Array }): VNode {
  const { api } = useViewer();
  const { generation } = useContext(EditingContext);
  const paged = usePages(() => api.children(prefix), ROWS, generation);
  const rowOf = ({ key, isFolder }: FolderItem): VNode => {
    const Row = isFolder ? Folder : Leaf;
    const label = keyLabel(key.subarray(prefix.length)) || keyLabel(key);
    return <Row key={escaped(key)} name={key} label={label} selected={selected} />;
  };
  // A link may lead to a key beyond the loaded rows, or to one that is newer than they are.
  const linked = selected && startsWith(selected, prefix) ? entryOf(selected, prefix) : undefined;
  const isUnlisted = linked && paged.items?.every(({ key }) => !equalBytes(key, linked.key));
  const sought = isUnlisted ? selected : undefined;
  const { value: exists } = useAnswer(
    async () => sought !== undefined && (await api.get(sought)) !== undefined,
    sought && `${generation} ${escaped(sought)}`,
  );
  return (
    <div class="level">
      <ul class={staleIf(paged.problem)}>{paged.items?.map(rowOf)}</ul>
      <ListEnd paged={paged} empty="There are no keys here." />
      {exists && linked && <ul>{rowOf(linked)}</ul>}
    </div>
  );
}

export function Matches({ text, selected }: Selection & { readonly text: string }): VNode {
  const { api, treeRoot } = useViewer();
  const paged = usePages(() => api.search(treeRoot, text), ROWS, useContext(EditingContext).generation);
  return (
    <>
      <ul class={staleIf(paged.problem)} aria-label="Matches">
        {paged.items?.map((key) => (
          <Leaf key={escaped(key)} name={key} label={keyLabel(key)} selected={selected} />
        ))}
      </ul>
      <ListEnd paged={paged} empty="No key contains this text." more="Search further" />
    </>
  );
}

function Leaf({ name, label, selected }: RowProps): VNode {
  const link = useRef<HTMLAnchorElement>(null);
  const isSelected = selected !== undefined && equalBytes(name, selected);
  useEffect(() => {
    if (isSelected) link.current?.scrollIntoView({ block: "nearest" });
  }, [isSelected]);
  return (
    <li>
      <a ref={link} class="entry" href={linkTo("keys", name)} aria-current={isSelected}>
        {label}
      </a>
    </li>
  );
}

function Folder({ name, label, selected }: RowProps): VNode {
  const { begin } = useContext(EditingContext);
  const { readable, writable } = useViewer();
  const [mayRead, mayWrite] = [readable, writable].map((ranges) => covers(ranges, below(name)));
  const holdsSelected = selected !== undefined && startsWith(selected, name);
  const [isOpen, setOpen] = useState(holdsSelected);
  useEffect(() => {
    if (holdsSelected) setOpen(true);
  }, [selected]);
  const reviewDeletion = (): void => begin({ kind: "count", prefix: name });
  return (
    <li>
      <div class="folder">
        <button
          type="button"
          class="entry"
          onKeyDown={ownShortcut("d", () => mayWrite && reviewDeletion())}
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          {label}
        </button>
        {isOpen && mayRead && (
          <span>
            <a class="action" href={linkTo("changes", name)} aria-label={`Watch ${keyLabel(name)}`}>
              Watch
            </a>
            <a class="action" href={linkTo("past", name)} aria-label={`The past of ${keyLabel(name)}`}>
              Past
            </a>
            {mayWrite && (
              <button
                type="button"
                class="action"
                aria-label={`Delete ${keyLabel(name)}`}
                onClick={reviewDeletion}
              >
                Delete
              </button>
            )}
          </span>
        )}
      </div>
      {isOpen && <Children prefix={name} selected={selected} />}
    </li>
  );
}
