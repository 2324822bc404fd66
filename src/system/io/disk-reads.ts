/** Backoff after a check that finds no reads, because each check takes several microseconds. */
const QUIET_MS = 20;

/** Returns a function that reports whether this process has read from disk since the last check. */
export function watchDiskReads(): () => boolean {
  let blocks = 0;
  let quietUntilMs = 0;
  return () => {
    const nowMs = performance.now();
    if (nowMs < quietUntilMs) return false;
    const before = blocks;
    blocks = process.resourceUsage().fsRead;
    if (blocks === before) quietUntilMs = nowMs + QUIET_MS;
    return blocks > before;
  };
}
