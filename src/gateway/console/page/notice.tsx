import type { VNode } from "preact";
import { withLocalTimes } from "../format.ts";

/** Announces a problem, if there is one. */
export function Notice({ text }: { readonly text: string | undefined }): VNode | null {
  return text === undefined ? null : (
    <p class="notice critical" role="alert">
      {withLocalTimes(text)}
    </p>
  );
}
