import type { Options } from "yargs";
import { usageError } from "../../core/base/program-error.ts";
import type { Run } from "../shared/program/command.ts";

const WIDTH_MIN = 40;
const WIDTH_MAX = 1000;
/** Column width when the output is not a terminal. */
const WIDE = 40;

/** The part of a run to show. */
export const STRETCH_OPTIONS: Readonly<Record<string, Options>> = {
  from: { type: "string", describe: "start time, in ms" },
  to: { type: "string", describe: "end time, in ms" },
};

export const WHOLE_RUN = { fromMs: 0, toMs: Number.POSITIVE_INFINITY } as const;

/** The part of a run that a transcript shows, and its layout. */
export const TRANSCRIPT_OPTIONS: Readonly<Record<string, Options>> = {
  ...STRETCH_OPTIONS,
  width: { type: "string", describe: "the output width [terminal width; 40 per node when piped]" },
};

const MS_MAX = 1e12;

/** `--from` and `--to` in ms; undefined when neither is given. */
export function stretchOf({ args }: Run): { readonly fromMs: number; readonly toMs: number } | undefined {
  const fromMs = args.integer("from", 0, MS_MAX);
  const toMs = args.integer("to", 0, MS_MAX);
  if (fromMs === undefined && toMs === undefined) return undefined;
  const stretch = { fromMs: fromMs ?? 0, toMs: toMs ?? Number.POSITIVE_INFINITY };
  if (stretch.fromMs <= stretch.toMs) return stretch;
  throw usageError(`--to: ${stretch.toMs} is before --from: ${stretch.fromMs}`);
}

/** Computes the transcript width from the number of nodes. */
export function widthOf({ args, terminal }: Run): (nodes: number) => number {
  const width = args.integer("width", WIDTH_MIN, WIDTH_MAX);
  if (width !== undefined) return () => width;
  if (terminal.isOutputTty) return () => terminal.outputColumns();
  return (nodes) => WIDE * (nodes + 1);
}
