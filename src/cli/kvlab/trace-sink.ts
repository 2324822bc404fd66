import { closeSync, openSync, writeSync } from "node:fs";
import { encodeTraceLine, type TraceLine } from "../../recorder/trace-line.ts";

interface TraceSink {
  add(line: TraceLine): void;
  close(): void;
}

const CHUNK_CHARACTERS = 1 << 20;

/** Writes every line to the file. Without a path it discards them. */
export function openTrace(path: string | undefined): TraceSink {
  if (path === undefined) return { add: () => undefined, close: () => undefined };
  const file = openSync(path, "w");
  let chunk = "";
  const flush = (): void => {
    writeSync(file, chunk);
    chunk = "";
  };
  return {
    add: (line) => {
      chunk += encodeTraceLine(line);
      if (chunk.length >= CHUNK_CHARACTERS) flush();
    },
    close: () => {
      flush();
      closeSync(file);
    },
  };
}
