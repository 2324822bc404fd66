import { closeSync, constants, fdatasyncSync, openSync, unlinkSync, writeSync } from "node:fs";
import { join } from "node:path";
import type { Finding } from "../../shared/monitor/findings.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { ProgramError } from "../../shared/program/program-error.ts";

const WRITES = 50;
const WRITE_BYTES = 4096;
/** The threshold that a leader applies to its own writes. */
const SLOW_MS = 75;
const DULL_MS = 25;

/** Times syncs of a temporary file in the directory. Returns ms in ascending order. */
export function measureDisk(directory: string, nowMs: () => number): readonly number[] {
  const path = join(directory, `doctor-${process.pid}.tmp`);
  try {
    const file = openSync(path, constants.O_CREAT | constants.O_EXCL | constants.O_WRONLY, 0o600);
    try {
      const page = new Uint8Array(WRITE_BYTES);
      return Array.from({ length: WRITES }, () => {
        const startMs = nowMs();
        writeSync(file, page);
        fdatasyncSync(file);
        return nowMs() - startMs;
      }).sort((left, right) => left - right);
    } finally {
      closeSync(file);
      unlinkSync(path);
    }
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? "unknown error";
    throw new ProgramError(`cannot measure the disk of ${directory}: ${code}`, {
      exitCode: EXIT_CODES.local,
      code: "disk",
      cause: error,
    });
  }
}

/** Returns no finding if the disk is fast. */
export function diskFindings(directory: string, times: readonly number[]): readonly Finding[] {
  const p99 = times[Math.ceil(0.99 * times.length) - 1] ?? 0;
  if (p99 <= DULL_MS) return [];
  const p50 = times[Math.ceil(0.5 * times.length) - 1] ?? 0;
  return [
    {
      severity: p99 > SLOW_MS ? "warning" : "advice",
      subject: "this host",
      evidence: `${directory}: ${times.length} syncs took ${p50.toFixed(1)} ms at p50 and ${p99.toFixed(1)} ms at p99`,
      consequence: "every promise and every write waits for a sync",
      remedy:
        "run iostat -x 1 to find other load on the disk; a disk with a power-protected cache syncs in under 1 ms",
    },
  ];
}
