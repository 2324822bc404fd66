/** After a check finds no reads, checks pause for this long, because each takes several microseconds. */
const QUIET_MS = 20;

/** Returns a function that says whether this process has had to read from the disk since it last asked the system. */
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
