import type { SymbolTable } from "./symbol-table.ts";

export const GRAINS = ["folder", "file", "function"] as const;
export type Grain = (typeof GRAINS)[number];

/** One sample of a running thread. */
export interface Sample {
  readonly pid: number;
  readonly isMainThread: boolean;
  readonly isInKernel: boolean;
  /** Symbols, the innermost first. */
  readonly frames: readonly string[];
}

const OWN_FRAME =
  /^\w+:[*~^+]?(.*?) ?(?:file:\/\/)?\/\S*\/build\/(?:src\/(?:core\/|system\/)?|(?=bench\/))(\S+)\.js:/;
const COLLECTOR = /Scaveng|CollectGarbage|ConcurrentMarking|IncrementalMarking|MarkCompact|Sweep|Evacuat/;
const COMPILER = /v8::internal::(?:compiler::|maglev::|baseline::|Compiler::|Deoptimizer)/;
const DISK = /mdb_|sys_(?:fdatasync|fsync|msync|pwrite)|ext4_|xfs_/;

/** Parses the output of `perf script -F pid,tid,ip,sym`: a paragraph for each sample. `symbols` are by pid. */
export function parseSamples(
  script: string,
  symbols: ReadonlyMap<number, SymbolTable> = new Map(),
): readonly Sample[] {
  return script.split("\n\n").flatMap((paragraph) => {
    const [head = "", ...lines] = paragraph.trim().split(/\s*\n\s*/);
    const [pid, thread] = head.split("/").map((id) => Number.parseInt(id, 10));
    if (pid === undefined || thread === undefined) return [];
    const frames = lines.map(
      (line) => symbols.get(pid)?.nameAt(Number.parseInt(line, 16)) ?? line.slice(line.indexOf(" ") + 1),
    );
    return [{ pid, isMainThread: pid === thread, isInKernel: /^ffff\w{12} /.test(lines[0] ?? ""), frames }];
  });
}

/**
 * Names the stage of a sample after the innermost source file on its stack. Libraries, system calls and the
 * helpers of src/core/base count for their caller. Each file of src/system/io is a stage, since
 * each is another device.
 */
export function stageOf({ frames, isMainThread }: Sample, grain: Grain): string {
  const has = (pattern: RegExp): boolean => frames.some((frame) => pattern.test(frame));
  const onThread = (stage: string): string => (isMainThread ? stage : `other threads: ${stage}`);
  if (has(COMPILER)) return onThread("compiler");
  if (has(COLLECTOR)) return onThread("garbage collector");
  for (const frame of frames) {
    const [, name, file] = OWN_FRAME.exec(frame) ?? [];
    if (file === undefined || (grain === "folder" && file.startsWith("base/"))) continue;
    if (grain === "function") return onThread(`${file} ${name || "(anonymous)"}`);
    return onThread(grain === "file" || file.startsWith("io/") ? file : file.slice(0, file.lastIndexOf("/")));
  }
  if (has(DISK) || has(/\/lmdb\//)) return onThread("LMDB and disk");
  if (has(/sys_(?:send|recv)/)) return onThread("sockets");
  if (has(/sys_(?:epoll|futex)/)) return onThread("sleeping and waking");
  return isMainThread ? "event loop and promises" : onThread("unnamed native code");
}
