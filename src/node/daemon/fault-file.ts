import { join } from "node:path";
import { Worker } from "node:worker_threads";
import type { Capture } from "../recorder/capture.ts";
import { encodeCapture } from "../recorder/capture-file.ts";

/** The data directory has two such files, so that failed starts do not overwrite the capture of the first fault. */
export const FAULT_FILES = { running: "fault.capture", starting: "fault-at-start.capture" } as const;

const STARTING_SECONDS = 60;
const WAIT_MS_MAX = 1000;

const WRITER = `
const fs = require("node:fs");
const { directory, path, bytes, signal } = require("node:worker_threads").workerData;
try {
  const { bavail, bsize, frsize = bsize } = fs.statfsSync(directory);
  if (bavail * frsize >= 4 * bytes.length) {
    fs.writeFileSync(path + ".part", bytes, { mode: 0o600 });
    fs.renameSync(path + ".part", path);
  }
} finally {
  Atomics.store(signal, 0, 1);
  Atomics.notify(signal, 0);
}`;

/**
 * Saves the recording before the process exits, if it fits in a quarter of the free space. The disk may be hung, so all access
 * to it runs in another thread, for at most a second. The calling thread blocks, and therefore sends nothing more. Never throws.
 */
export function leaveCapture(directory: string, capture: () => Capture): void {
  const path = join(directory, FAULT_FILES[process.uptime() < STARTING_SECONDS ? "starting" : "running"]);
  try {
    const signal = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
    const workerData = { directory, path, bytes: encodeCapture(capture()), signal };
    new Worker(WRITER, { eval: true, execArgv: [], workerData }).unref();
    Atomics.wait(signal, 0, 0, WAIT_MS_MAX);
  } catch {
    // The process must exit even if no memory or thread is available for this.
  }
}
