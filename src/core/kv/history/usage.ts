import { BOOLEAN, BYTES, checked, listOf, optional, struct, variants, WHOLE } from "../../base/shape.ts";

/** Space used by a set of keys. Sizes cover keys and values, excluding storage overhead. */
export interface Usage {
  readonly keys: number;
  readonly bytes: number;
  /** Overwritten or deleted values still retained in the history. */
  readonly historyValues: number;
  readonly historyBytes: number;
}

export const NO_USAGE: Usage = { keys: 0, bytes: 0, historyValues: 0, historyBytes: 0 };

export function addUsage(left: Usage, right: Usage): Usage {
  return {
    keys: left.keys + right.keys,
    bytes: left.bytes + right.bytes,
    historyValues: left.historyValues + right.historyValues,
    historyBytes: left.historyBytes + right.historyBytes,
  };
}

/** How keys are grouped into folders. */
export interface Folding {
  /** Length of the common key prefix. Folders begin after it. */
  readonly prefixBytes: number;
  /** The folder separator byte. */
  readonly separator: number;
  /** Deeper folders are counted toward their parent. */
  readonly depth: number;
  /** Whether keys within that depth are listed individually, rather than counted toward their folder. */
  readonly listsKeys: boolean;
}

/** The resume position of a usage scan, which reads the keys first and then the history. */
export type UsageCursor =
  | { readonly kind: "keys"; readonly from: Uint8Array }
  | {
      readonly kind: "history";
      /** The history bounds at the time the scan reached the history. */
      readonly compacted: number;
      readonly last: number;
      /** The first `skip` changes of `revision` have been processed. */
      readonly revision: number;
      readonly skip: number;
    };

export interface UsageQuestion extends Folding {
  readonly cursor: UsageCursor;
}

/** One page of a usage scan. A name may occur again in later steps. */
export interface UsageStep {
  readonly sums: readonly (Usage & { readonly name: Uint8Array })[];
  /** Undefined after the last step. */
  readonly next: UsageCursor | undefined;
}

const CURSOR = variants<UsageCursor>({
  keys: { from: BYTES },
  history: { compacted: WHOLE, last: WHOLE, revision: WHOLE, skip: WHOLE },
});

export const USAGE_QUESTION = struct<UsageQuestion>({
  prefixBytes: WHOLE,
  separator: checked(WHOLE, (byte) => byte <= 0xff, "a separator"),
  depth: WHOLE,
  listsKeys: BOOLEAN,
  cursor: CURSOR,
});

export const USAGE_STEP = struct<UsageStep>({
  sums: listOf(struct({ name: BYTES, keys: WHOLE, bytes: WHOLE, historyValues: WHOLE, historyBytes: WHOLE })),
  next: optional(CURSOR),
});
