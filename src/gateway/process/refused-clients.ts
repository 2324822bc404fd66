import type { Clock } from "../../core/base/seams.ts";
import type { Api } from "../../core/wire/health-messages.ts";
import type { Log } from "../../node/runtime/base/log.ts";
import type { OnRefused } from "../http-api/access/connection-refusal.ts";

const PERIOD_MS = 60_000;
/** Lines per period. One address cannot use them all, so a noisy client does not hide the others. */
const LINES_MAX = 100;
const LINES_PER_ADDRESS_MAX = 10;
const REASON_CHARACTERS_MAX = 300;

/** Logs a listener's refused clients, each address and reason once per period. The next line counts those left out. */
export function refusedClientLog(api: Api, clock: Pick<Clock, "nowMs">, log: Log): OnRefused {
  let logged: { readonly address: string; readonly reason: string }[] = [];
  let endMs = Number.NEGATIVE_INFINITY;
  let unlogged = 0;
  return (address = "unknown", text) => {
    if (clock.nowMs() >= endMs) [logged, endMs] = [[], clock.nowMs() + PERIOD_MS];
    const reason = text.slice(0, REASON_CHARACTERS_MAX);
    const own = logged.filter((line) => line.address === address);
    const isOverLimit = logged.length >= LINES_MAX || own.length >= LINES_PER_ADDRESS_MAX;
    if (isOverLimit || own.some((line) => line.reason === reason)) return void unlogged++;
    logged.push({ address, reason });
    log("warning", `${api}_client_refused`, { address, reason, ...(unlogged > 0 && { unlogged }) });
    unlogged = 0;
  };
}
