import type { ExitCode } from "./exit-codes.ts";

export type Json = Readonly<Record<string, unknown>>;

/** Pieces of output, printed in order. A `note` goes to stderr. */
export type Text = string | Uint8Array | { readonly note: string } | readonly Text[];

/** Expensive output, such as a large value, may be given as a function, which is called only if it is printed. */
type Lazy<Form> = Form | (() => Form);

/** A command's result in every output format. `printResult` picks the one that was asked for. */
export interface Result {
  /** The `kind` field of the JSON object. If undefined, `json` is printed without `kind` and `v`. */
  readonly kind: string | undefined;
  readonly json: Lazy<Json | readonly Json[]>;
  /** For `-o jsonl`, if it differs from `json`: one line for each item. */
  readonly items?: Lazy<Text>;
  /** Human-readable output, for `-o table`. */
  readonly text: Lazy<Text>;
  /** For `-o value` and `-o raw`. Defaults to `text`. */
  readonly value?: Text;
  /** The default output format. Defaults to `table`. */
  readonly byDefault?: OutputFormat;
  /** Set when stdout carries other data, such as a snapshot. */
  readonly toStderr?: boolean;
  /** The exit code. Defaults to 0. */
  readonly status?: ExitCode;
}

/** The selectable formats. `jsonl` prints one item per line; `raw` prints exact bytes even on a terminal. */
export const OUTPUT_FORMATS = ["table", "json", "jsonl", "value", "raw"] as const;
/** The formats that most commands distinguish. */
export type OutputFormat = "table" | "json" | "value";
