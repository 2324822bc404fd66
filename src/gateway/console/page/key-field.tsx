import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { equalBytes } from "../../../core/base/bytes.ts";
import { keyBytes, keyText, type ValueText } from "../bytes-text.ts";

/** Keeps the browser from correcting or remembering what is typed. */
export const VERBATIM = { spellcheck: false, autocomplete: "off", autocapitalize: "off" } as const;

interface KeyFieldProps {
  readonly label: string;
  readonly value: Uint8Array;
  readonly onValue: (value: Uint8Array) => void;
  readonly input: Readonly<
    Partial<Record<"name" | "placeholder" | "aria-keyshortcuts", string | undefined>>
  > &
    Readonly<Partial<Record<"required" | "autofocus", boolean>>>;
}

/** A field for a key or a prefix. A backslash means itself, unless the user turns escapes on or the key needs them. */
export function KeyField({ label, value, onValue, input }: KeyFieldProps): VNode {
  const [last, setLast] = useState(() => keyText(value));
  const typed = equalBytes(keyBytes(last), value) ? last : keyText(value);
  const change = (next: ValueText): void => {
    setLast(next);
    onValue(keyBytes(next));
  };
  return (
    <>
      <label class="wide">
        <span class="muted">{label}</span>
        <input
          type="text"
          value={typed.text}
          onInput={(event) => change({ ...typed, text: event.currentTarget.value })}
          {...VERBATIM}
          {...input}
        />
      </label>
      {(typed.isEscaped || typed.text.includes("\\")) && (
        <label class="check">
          <input
            type="checkbox"
            checked={typed.isEscaped}
            onChange={() => change({ ...typed, isEscaped: !typed.isEscaped })}
          />
          Read \xHH in this name as a byte
        </label>
      )}
    </>
  );
}
