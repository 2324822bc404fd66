import { createContext } from "preact";
import type { Stored, Write } from "../../api.ts";

/** The write that the viewer has begun. It opens the dialog at the step of this name. */
export type Intent =
  /** Without `seen` it creates a key, and `key` is only a suggestion. */
  | { readonly kind: "edit"; readonly key: Uint8Array; readonly seen: Stored | undefined }
  | { readonly kind: "count"; readonly prefix: Uint8Array }
  | { readonly kind: "review"; readonly write: Write };

export interface Editing {
  /** Undefined for a viewer who may not write. */
  readonly begin: ((intent: Intent) => void) | undefined;
  /** Incremented whenever the displayed keys should be reloaded. */
  readonly generation: number;
}

export const EditingContext = createContext<Editing>({ begin: undefined, generation: 0 });
