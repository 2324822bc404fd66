import { SystemCrypto } from "../../io/system-crypto.ts";
import { protocolLines, requestLines } from "../../lab/capture/part-lines.ts";
import type { Capture } from "../../recorder/capture.ts";
import { type HeaderLine, TRACE_VERSION } from "../../recorder/trace-line.ts";
import { beginMs } from "../shared/capture/coverage.ts";
import { usageError } from "../shared/program/program-error.ts";
import type { LineSource, PlacedLine } from "./trace-reader.ts";

/** The tapes of some captures, each as a trace. Throws a usage error if they would show a step twice. */
export function captureSources(captures: readonly Capture[]): readonly LineSource[] {
  const processes = captures.flatMap(({ parts }) =>
    parts.map(({ head }) => `start ${head.startCount} of ${head.node}`),
  );
  const twice = processes.find((one, index) => processes.indexOf(one) !== index);
  if (twice !== undefined) throw usageError(`two of the captures hold ${twice}: open them one at a time`);
  return captures.flatMap(sourcesOf);
}

function sourcesOf(whole: Capture): readonly LineSource[] {
  const at = beginMs(whole);
  const capture = { ...whole, fromMs: at };
  const crypto = new SystemCrypto();
  const missing = capture.missing.map(
    ({ node: who, reason: detail }): PlacedLine => ({ type: "event", at, who, kind: "uncaptured", detail }),
  );
  return capture.parts.flatMap((part, index) => {
    const { writer, members } = part.head;
    const header: HeaderLine = { type: "trace", version: TRACE_VERSION, writer, members, at, wallMs: at };
    const tapes: Iterator<PlacedLine>[] = [protocolLines(capture, part, crypto), requestLines(capture, part)];
    if (index === 0) tapes.push(missing.values());
    return tapes.map((lines) => ({ open: async () => header, next: async () => lines.next().value }));
  });
}
