import type { VNode } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import { EMPTY_BYTES } from "../../../../core/base/bytes.ts";
import { TTL_MS_MAX, TTL_MS_MIN } from "../../../../core/base/limits.ts";
import { DURATION_FORMS, durationMs } from "../../../../core/base/text/duration.ts";
import type { Stored, Write } from "../../api.ts";
import { editableText, keyLabel, valueBytes } from "../../bytes-text.ts";
import { demand, only } from "../../key-ranges.ts";
import { withLineEnds } from "../../line-ends.ts";
import { problemOf } from "../../problem.ts";
import { KeyField, VERBATIM } from "../key-field.tsx";
import { Notice } from "../notice.tsx";
import { useUnsaved } from "../unsaved.ts";
import { useViewer } from "../viewer.ts";

interface EditorProps {
  readonly name: Uint8Array;
  /** Undefined for a new key. */
  readonly seen: Stored | undefined;
  readonly onReady: (write: Write) => void;
  readonly onCancel: () => void;
}

/** The form for a put. It reads the key again at the end, so the review compares with what is stored then. */
export function Editor({ name, seen, onReady, onCancel }: EditorProps): VNode {
  const { api, writable } = useViewer();
  const initial = useMemo(() => editableText(seen?.value ?? EMPTY_BYTES), [seen]);
  const [reason, setReason] = useState<string>();
  const [hasTyped, setHasTyped] = useState(false);
  useUnsaved(hasTyped);
  const [key, setKey] = useState(name);
  const edits = useRef(0);
  const noteEdit = (): void => {
    edits.current += 1;
    setHasTyped(true);
  };
  const isNew = seen === undefined;
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.target as HTMLFormElement);
    const typed = `${form.get("value")}`;
    const text = form.has("ends") ? withLineEnds(typed, initial.text) : typed;
    const value = valueBytes({ text, isEscaped: form.has("escapes") });
    const ttl = `${form.get("ttl")}`.trim();
    const flaw = ttl === "" ? undefined : ttlFlaw(ttl);
    if (flaw !== undefined) return setReason(flaw);
    try {
      demand("write", writable, only(key));
      const submitted = edits.current;
      const stored = await api.get(key);
      // The review must not leave out what was typed during a slow read.
      if (edits.current === submitted) onReady({ kind: "put", key, value, ttl, seen: stored });
      setReason(undefined);
    } catch (error) {
      setReason(problemOf(error).detail);
    }
  };
  return (
    <form class="stack" onSubmit={submit} onInput={noteEdit}>
      <h2>{isNew ? "New key" : "Edit the value"}</h2>
      {isNew ? (
        <KeyField
          label="Key"
          value={key}
          onValue={setKey}
          input={{ name: "key", required: true, autofocus: true }}
        />
      ) : (
        <p class="key">{keyLabel(key)}</p>
      )}
      <label>
        <span class="muted">Value</span>
        <textarea name="value" rows={10} autofocus={!isNew} defaultValue={initial.text} {...VERBATIM} />
      </label>
      <label class="check">
        <input type="checkbox" name="escapes" defaultChecked={initial.isEscaped} />
        Read \xHH as a byte
      </label>
      {initial.text.includes("\r") && (
        <label class="check">
          <input type="checkbox" name="ends" defaultChecked />
          Keep the carriage returns at the ends of lines
        </label>
      )}
      <label>
        <span class="muted">Expires after</span>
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
