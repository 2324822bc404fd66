import { usageError } from "../../core/base/program-error.ts";
import { protocolLines, requestLines } from "../../lab/capture/part-lines.ts";
import type { Capture } from "../../node/recorder/capture.ts";
import { isCaptureOrBundle, readCapture } from "../../node/recorder/capture-file.ts";
import { type HeaderLine, TRACE_VERSION } from "../../node/recorder/trace-line.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { printable } from "../../system/text/key-text.ts";
import { beginMs } from "../shared/capture/coverage.ts";
import { groupOf, withGroup } from "../shared/capture/group-option.ts";
import type { Run } from "../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../shared/program/exit-codes.ts";
import { formatOf } from "../shared/program/output.ts";
import { type AlignedLine, type LineSource, mergedLines, TraceReader } from "./trace-reader.ts";
import { stretchOf, WHOLE_RUN } from "./transcript-options.ts";

export const TRACE_FILES = {
  files: {
    type: "string",
    describe: "files written by kvadm trace capture, kvd start --trace or kvlab replay --trace",
  },
} as const;

/**
 * Reads several traces as one: a joint header, then the lines between `--from` and `--to`, timed from the
 * beginning of the earliest trace. Reports unreadable lines on stderr and in the exit code.
 */
export async function readTraces(
  run: Run,
  files: readonly string[],
  onLine: (line: AlignedLine) => void,
): Promise<ExitCode> {
  const { fromMs, toMs } = stretchOf(run) ?? WHOLE_RUN;
  const isJson = formatOf(run, "table") === "json";
  let isDamaged = false;
  const complain = (message: string): void => {
    isDamaged = true;
    const text = isJson ? JSON.stringify({ error: { code: "trace", message } }) : `kvlab: ${message}`;
    run.terminal.err(`${printable(text)}\n`);
  };
  const twice = files.find((path, index) => files.indexOf(path) !== index);
  if (twice !== undefined) throw usageError(`'${twice}' is specified twice`);
  const readers: TraceReader[] = [];
  const captures: Capture[] = [];
  let group = groupOf(run);
  for (const path of files) {
    if (await isCaptureOrBundle(path)) captures.push(withGroup(await readCapture(path), group));
    else readers.push(new TraceReader(path, complain));
    group ??= captures[0]?.group;
  }
  const sources = [...readers, ...captureSources(captures)];
  try {
    const headers = await Promise.all(sources.map((source) => source.open()));
    const startMs = Math.min(...headers.map(({ at }) => at));
    const isReal = headers.some(({ wallMs }) => wallMs !== undefined);
    onLine(jointHeader(headers, membersOf(headers), isReal ? startMs : undefined));
    for await (const line of mergedLines(sources)) {
      const at = Math.round((line.at - startMs) * 1000) / 1000;
      if (at > toMs) break;
      if (at >= fromMs && (line.type !== "step" || line.group === (group ?? 0)))
        onLine(restartOf({ ...line, at }));
    }
  } finally {
    for (const reader of readers) reader.close();
  }
  return isDamaged ? EXIT_CODES.local : EXIT_CODES.done;
}

/** All members, sorted by ID. Throws a usage error when two traces come from different clusters. */
function membersOf(headers: readonly HeaderLine[]): Readonly<Record<string, string>> {
  const members: Record<string, string> = {};
  for (const header of headers) {
    for (const [id, name] of Object.entries(header.members)) {
      const known = members[id] ?? name;
      if (known !== name)
        throw usageError(`the traces come from two clusters: node ${id} is ${known} and ${name}`);
      members[id] = name;
    }
  }
  return members;
}

function jointHeader(
  headers: readonly HeaderLine[],
  members: HeaderLine["members"],
  wallMs: number | undefined,
): HeaderLine {
  const { version, writer, seed } = headers[0] as HeaderLine;
  const origin = {
    ...(seed === undefined || headers.length > 1 ? {} : { seed }),
    ...(wallMs === undefined ? {} : { wallMs }),
  };
  return { type: "trace", version, writer, members, at: 0, ...origin };
}

/** Any further header in a file was written after a node restart. */
function restartOf(line: AlignedLine): AlignedLine {
  if (line.type !== "trace" || line.node === undefined) return line;
  return { type: "event", at: line.at, who: line.node, kind: "started", detail: line.writer };
}

/** Converts each captured tape to a trace. Throws a usage error if they overlap. */
function captureSources(captures: readonly Capture[]): readonly LineSource[] {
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
    ({ node: who, reason: detail }): AlignedLine => ({ type: "event", at, who, kind: "uncaptured", detail }),
  );
  return capture.parts.flatMap((part, index) => {
    const { writer, members } = part.head;
    const header: HeaderLine = { type: "trace", version: TRACE_VERSION, writer, members, at, wallMs: at };
    const tapes: Iterator<AlignedLine>[] = [
      protocolLines(capture, part, crypto),
      requestLines(capture, part),
    ];
    if (index === 0) tapes.push(missing.values());
    return tapes.map((lines) => ({ open: async () => header, next: async () => lines.next().value }));
  });
}
