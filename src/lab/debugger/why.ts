import type { Cause } from "./execution.ts";
import type { Timeline } from "./timeline.ts";

/** Longer chains are truncated. The user can continue from the last cause. */
const CHAIN_LENGTH_MAX = 40;

export interface Explanation {
  /** Each main cause is followed by the other causes of the same effect, and then by its own main cause. */
  readonly causes: readonly (Cause & { readonly isMain: boolean })[];
  /** The last main cause, or the event itself if it has none. */
  readonly root: number;
  readonly isCut: boolean;
}

/** Traces an event back through its main causes. */
export function explain(timeline: Timeline, index: number): Explanation {
  const causes: Explanation["causes"][number][] = [];
  let root = index;
  for (let length = 0; ; length++) {
    const [main, ...others] = timeline.moment(root).causes;
    if (main === undefined || length === CHAIN_LENGTH_MAX) return { causes, root, isCut: main !== undefined };
    causes.push({ ...main, isMain: true }, ...others.map((other) => ({ ...other, isMain: false })));
    root = main.moment;
    if (main.endsChain === true) return { causes, root, isCut: false };
  }
}
