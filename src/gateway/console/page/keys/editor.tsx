import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { EMPTY_BYTES } from "../../../../core/base/bytes.ts";
import { TTL_MS_MAX, TTL_MS_MIN } from "../../../../core/base/limits.ts";
import { DURATION_FORMS, durationMs } from "../../../../core/base/text/duration.ts";
import type { Stored, Write } from "../../api.ts";
import { editableText, escaped, unescaped, valueBytes } from "../../bytes-text.ts";
import { problemOf } from "../../problem.ts";
import { Notice } from "../notice.tsx";
import { useUnsaved } from "../unsaved.ts";
import { useViewer } from "../viewer.ts";

/** Keeps the browser from correcting or remembering what is typed. */
const VERBATIM = { spellcheck: false, autocomplete: "off", autocapitalize: "off" } as const;

interface EditorProps {
  readonly name: Uint8Array;
  /** Undefined for a new key. */
  readonly seen: Stored | undefined;
  readonly onReady: (write: Write) => void;
  readonly onCancel: () => void;
}

/** The form for a put. It reads the key again at the end, so the review compares with what is stored then. */
export function Editor({ name, seen, onReady, onCancel }: EditorProps): VNode {
  const { api } = useViewer();
  const initial = useMemo(() => editableText(seen?.value ?? EMPTY_BYTES), [seen]);
  const [reason, setReason] = useState<string>();
  const [hasTyped, setHasTyped] = useState(false);
  useUnsaved(hasTyped);
  const isNew = seen === undefined;
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.target as HTMLFormElement);
    const key = unescaped(`${form.get("key")}`);
    const value = valueBytes({ text: `${form.get("value")}`, isEscaped: form.has("escapes") });
    const ttl = `${form.get("ttl")}`.trim();
    const flaw = ttl === "" ? undefined : ttlFlaw(ttl);
    if (flaw !== undefined) return setReason(flaw);
    try {
      onReady({ kind: "put", key, value, ttl, seen: await api.get(key) });
      setReason(undefined);
    } catch (error) {
      setReason(problemOf(error).detail);
    }
  };
  return (
    <form class="stack" onSubmit={submit} onInput={() => setHasTyped(true)}>
      <h2>{isNew ? "New key" : "Edit the value"}</h2>
      <label>
        Key
        <input
          type="text"
          name="key"
          required
          readOnly={!isNew}
          autofocus={isNew}
          defaultValue={escaped(name)}
          {...VERBATIM}
        />
      </label>
      <label>
        Value
        <textarea name="value" rows={10} autofocus={!isNew} defaultValue={initial.text} {...VERBATIM} />
      </label>
      <label class="check">
        <input type="checkbox" name="escapes" defaultChecked={initial.isEscaped} />
        Read \xHH as a byte
      </label>
      <label>
        Expires after
        <input
          type="text"
          name="ttl"
          placeholder={`30s, 12h; empty: ${isNew ? "never" : "as before"}`}
          {...VERBATIM}
        />
      </label>
      <Notice text={reason} />
      <div class="bar buttons">
        <button type="button" onClick={onCancel}>
          Cancel
        </button>
        <button type="submit" class="primary">
          Review
        </button>
      </div>
    </form>
  );
}

function ttlFlaw(ttl: string): string | undefined {
  const ms = durationMs(ttl);
  if (ms === undefined) return `'${ttl}' is not a duration; write it as ${DURATION_FORMS}`;
  if (ms >= TTL_MS_MIN && ms <= TTL_MS_MAX) return undefined;
  return `a key cannot expire after ${ttl}; enter ${TTL_MS_MIN}ms to ten years, or leave the field empty`;
}
