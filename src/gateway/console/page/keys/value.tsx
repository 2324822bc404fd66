import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { changeLines, storedText } from "../../../../tools/kube/objects/object-text.ts";
import { isSecret, readStored, type Stored } from "../../../../tools/kube/objects/stored-object.ts";
import { valueText } from "../../bytes-text.ts";
import { difference, type Stretch } from "../../difference.ts";
import { counted } from "../../format.ts";
import { indentedJson } from "../../indented-json.ts";

/** A browser takes seconds to lay out a megabyte, so longer texts need a click. */
const CHARACTERS_MAX = 20_000;
const TAGS = { added: "ins", removed: "del", same: "span", skipped: "em" } as const;

/** Renders a value as text, with a note if it differs from the stored bytes. */
export function Value({ bytes }: { readonly bytes: Uint8Array }): VNode {
  const stored = useMemo(() => readStored(bytes), [bytes]);
  return stored === undefined ? <Bytes bytes={bytes} /> : <KubeObject stored={stored} bytes={bytes} />;
}

function KubeObject({ stored, bytes }: { readonly stored: Stored; readonly bytes: Uint8Array }): VNode {
  // Mask the value again when it changes.
  const [revealed, reveal] = useState<Stored>();
  const isRevealed = revealed === stored;
  const hasSecrets = isSecret(stored.object);
  const yaml = useMemo(() => storedText(stored, { showsSecrets: isRevealed }), [stored, isRevealed]);
  return (
    <>
      {isRevealed && !hasSecrets ? (
        <Bytes bytes={bytes} />
      ) : (
        <pre class="value">
          <Clipped text={yaml} />
        </pre>
      )}
      <label class="check muted">
        <input
          type="checkbox"
          checked={isRevealed}
          onChange={() => reveal(isRevealed ? undefined : stored)}
        />
        {hasSecrets ? "Show the Secret's data" : "Show the stored bytes"}
      </label>
    </>
  );
}

function Bytes({ bytes }: { readonly bytes: Uint8Array }): VNode {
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
  const stretches = useMemo(() => stretchesOf(before, after), [before, after]);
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

function stretchesOf(before: Uint8Array | undefined, after: Uint8Array | undefined): readonly Stretch[] {
  const fields = changeLines(before, after, { isFull: true });
  if (fields !== undefined) return [{ kind: "same", text: fields.join("\n") }];
  const [old, next] = [before, after].map((value) => {
    const stored = readStored(value);
    return stored === undefined ? value : new TextEncoder().encode(storedText(stored, {}));
  });
  return difference(old, next);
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
