import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { valueText } from "../../bytes-text.ts";
import { difference } from "../../difference.ts";
import { counted } from "../../figures.ts";
import { indentedJson } from "../../indented-json.ts";

/** A browser takes seconds to lay out a megabyte, so longer texts need a click. */
const CHARACTERS_MAX = 20_000;
const TAGS = { added: "ins", removed: "del", same: "span", skipped: "em" } as const;

/** A value as text. It says so when the text is not exactly what is stored. */
export function Value({ bytes }: { readonly bytes: Uint8Array }): VNode {
  const { text, isEscaped } = useMemo(() => valueText(bytes), [bytes]);
  const indented = useMemo(() => indentedJson(text), [text]);
  const [isIndented, setIndented] = useState(true);
  if (text === "") return <p class="hint">The value is empty.</p>;
  return (
    <>
      <pre class="value">
        <Clipped text={isIndented ? indented : text} />
      </pre>
      {isEscaped && <p class="muted">Bytes that are not printable are shown as \xHH.</p>}
      {indented !== text && (
        <label class="check muted">
          <input type="checkbox" checked={isIndented} onChange={() => setIndented(!isIndented)} />
          Indent JSON
        </label>
      )}
    </>
  );
}

export function Difference({
  before,
  after,
}: Readonly<Record<"before" | "after", Uint8Array | undefined>>): VNode {
  const stretches = useMemo(() => difference(before, after), [before, after]);
  return (
    <pre class="difference">
      {stretches.map(({ kind, text }, index) => {
        const Tag = TAGS[kind];
        return (
          <Tag key={index}>
            <Clipped text={`${text}\n`} />
          </Tag>
        );
      })}
    </pre>
  );
}

function Clipped({ text }: { readonly text: string }): VNode {
  const [isWhole, setWhole] = useState(false);
  const hidden = isWhole ? 0 : text.length - CHARACTERS_MAX;
  return (
    <>
      {hidden > 0 ? `${text.slice(0, CHARACTERS_MAX)}\n` : text}
      {hidden > 0 && (
        <button type="button" onClick={() => setWhole(true)}>
          Show {counted(hidden, "more character")}
        </button>
      )}
    </>
  );
}
