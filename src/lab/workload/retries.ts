import type { Client } from "../../client/client.ts";
import type { ChangeOptions } from "../../client/options.ts";
import { type Failure, KvdError } from "../../core/base/errors.ts";
import { parseRequestId } from "../../core/calls/request-id.ts";
import type { Program } from "./program.ts";

export const TIMEOUT_MS = 4000;
/** Shorter than an election: such a request often ends with an unknown outcome. */
const SHORT_TIMEOUT_MS = 200;
/** Roughly the latency of one request. */
const HASTY_TIMEOUT_MS_MAX = 20;
const REPEATS_MAX = 4;
const CHANCE = { short: 0.2, repeat: 0.6, elsewhere: 0.4, hastyRepeat: 0.3 } as const;

/** The outcome of a write: executed, definitely not executed, or unknown. */
export type ChangeOutcome<Answer> =
  | { readonly kind: "answered"; readonly answer: Answer }
  | { readonly kind: "refused"; readonly failure: Failure }
  | { readonly kind: "unknown" };

/**
 * Submits a write. It often retries under the same request id, also through other members, until the outcome is known.
 * It trusts every `not_applied`. `ask` sends the request through the given client.
 */
export async function requestWithRetries<Answer>(
  program: Program,
  ask: (client: Client, options: ChangeOptions) => Promise<Answer>,
): Promise<ChangeOutcome<Answer>> {
  const { random, workload, count } = program.context;
  const isImpatient = random.isLucky(workload.impatientChance);
  const repeats = isImpatient || random.isLucky(CHANCE.repeat) ? REPEATS_MAX : 0;
  let refusal: KvdError;
  try {
    return { kind: "answered", answer: await ask(program.client, timeoutOf(program, isImpatient)) };
  } catch (thrown) {
    refusal = asRefusal(thrown);
  }
  const requestId = parseRequestId(refusal.requestId ?? "");
  for (let left = repeats; left > 0 && requestId && refusal.failure.outcome === "unknown"; left--) {
    // A retry with a short timeout on a new client may end before it sends anything.
    const isHasty = random.isLucky(CHANCE.hastyRepeat);
    const options = { ...timeoutOf(program, isHasty), requestId };
    count("situation:repeat-under-its-id");
    try {
      const isHere = !isHasty && !random.isLucky(CHANCE.elsewhere);
      const answer = isHere ? ask(program.client, options) : program.briefly((other) => ask(other, options));
      return { kind: "answered", answer: await answer };
    } catch (thrown) {
      refusal = asRefusal(thrown);
    }
  }
  const { failure } = refusal;
  return failure.outcome === "unknown" ? { kind: "unknown" } : { kind: "refused", failure };
}

/** The request timeout. An impatient caller aborts the request, because a client checks its timeouts only periodically. */
function timeoutOf({ context: { random, host } }: Program, isHasty: boolean): ChangeOptions {
  if (!isHasty) return { timeoutMs: random.isLucky(CHANCE.short) ? SHORT_TIMEOUT_MS : TIMEOUT_MS };
  const caller = new AbortController();
  host.after(HASTY_TIMEOUT_MS_MAX * random.fraction() ** 3, () => caller.abort("too late"));
  return { timeoutMs: HASTY_TIMEOUT_MS_MAX, signal: caller.signal };
}

/** Returns the thrown request error. Any other error is a bug, and is rethrown. */
export function asRefusal(thrown: unknown): KvdError {
  if (thrown instanceof KvdError) return thrown;
  throw thrown;
}
