import { setTimeout as sleep } from "node:timers/promises";

const POLL_MS = 50;
const WAIT_MS_MAX = 120_000;

/** Polls until it finds a value, and returns it. Throws after `waitMsMax`, by default two minutes. */
export async function until<Found>(
  what: string,
  look: () => Promise<Found | false | undefined>,
  waitMsMax = WAIT_MS_MAX,
): Promise<Found> {
  const untilMs = performance.now() + waitMsMax;
  for (;;) {
    const found = await look();
    if (found !== undefined && found !== false) return found;
    if (performance.now() > untilMs) throw new Error(`timed out: ${what}`);
    await sleep(POLL_MS);
  }
}
