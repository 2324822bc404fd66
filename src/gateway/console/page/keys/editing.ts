import { createContext } from "preact";
import type { Stored, Write } from "../../api.ts";

/** The write being edited. Its name selects the dialog's initial step. */
export type Intent =
  /** Without `seen` it creates a key, and `key` is only a suggestion. */
  | { readonly kind: "edit"; readonly key: Uint8Array; readonly seen: Stored | undefined }
  | { readonly kind: "count"; readonly prefix: Uint8Array }
  | { readonly kind: "review"; readonly write: Write };

export interface Editing {
  readonly begin: (intent: Intent) => void;
  /** Incremented whenever the displayed keys should be reloaded. */
  readonly generation: number;
}

export const EditingContext = createContext<Editing>({ begin: () => undefined, generation: 0 });
