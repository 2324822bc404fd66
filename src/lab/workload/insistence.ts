import { type Failure, KvdError } from "../../base/errors.ts";
import type { Client } from "../../client/client.ts";
import type { ChangeOptions } from "../../client/options.ts";
import { parseRequestId } from "../../client/request-id.ts";
import type { Program } from "./program.ts";

export const TIMEOUT_MS = 4000;
/** Shorter than an election: such a request often ends with an unknown outcome. */
const SHORT_TIMEOUT_MS = 200;
/** About as long as an answer takes. */
const HASTY_TIMEOUT_MS_MAX = 20;
const REPEATS_MAX = 4;
const CHANCE = { short: 0.2, repeat: 0.6, elsewhere: 0.4 } as const;

/** The outcome of a change: it was executed, it surely was not, or that is unknown. */
export type ChangeOutcome<Answer> =
  | { readonly kind: "answered"; readonly answer: Answer }
  | { readonly kind: "refused"; readonly failure: Failure }
  | { readonly kind: "unknown" };

/**
 * Requests a change, and often retries it under the same request id, also through other members, until its outcome is
 * known. `ask` sends the request through the given client.
 */
export async function insist<Answer>(
  program: Program,
  ask: (client: Client, options: ChangeOptions) => Promise<Answer>,
): Promise<ChangeOutcome<Answer>> {
  const { random, workload } = program.deps;
  const isImpatient = random.isLucky(workload.impatientChance);
  const repeats = isImpatient || random.isLucky(CHANCE.repeat) ? REPEATS_MAX : 0;
  const usualMs = random.isLucky(CHANCE.short) ? SHORT_TIMEOUT_MS : TIMEOUT_MS;
  const timeoutMs = isImpatient ? random.between(1, HASTY_TIMEOUT_MS_MAX) : usualMs;
  let refusal: KvdError;
  try {
    return { kind: "answered", answer: await ask(program.client, { timeoutMs }) };
  } catch (thrown) {
    refusal = asRefusal(thrown);
  }
  for (let repeat = 0; repeat < repeats && refusal.failure.outcome === "unknown"; repeat++) {
    const requestId = parseRequestId(refusal.requestId ?? "");
    if (requestId === undefined) break;
    const options = { timeoutMs: TIMEOUT_MS, requestId };
    try {
      const isHere = !random.isLucky(CHANCE.elsewhere);
      const answer = isHere ? ask(program.client, options) : program.briefly((other) => ask(other, options));
      return { kind: "answered", answer: await answer };
    } catch (thrown) {
      const { failure } = asRefusal(thrown);
      if (isFinalRefusal(failure)) return { kind: "refused", failure };
    }
  }
  const { failure } = refusal;
  return failure.outcome === "unknown" ? { kind: "unknown" } : { kind: "refused", failure };
}

/** Returns the refusal that was thrown. Anything else is a bug, and is thrown again. */
export function asRefusal(thrown: unknown): KvdError {
  if (thrown instanceof KvdError) return thrown;
  throw thrown;
}

/** Whether the log itself gave this refusal of a repeat. Any other refusal is about the repeat only. */
function isFinalRefusal({ code, outcome }: Failure): boolean {
  switch (code) {
    case "expired":
      return outcome === "not_applied";
    case "condition_failed":
    case "bad_value":
    case "lease_not_found":
    case "lease_exists":
    case "principal_exists":
    case "principal_not_found":
      return true;
    default:
      return false;
  }
}
