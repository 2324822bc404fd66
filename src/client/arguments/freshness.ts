import type { Slot } from "../../core/base/ids.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import type { Consistency } from "../../core/wire/request-messages.ts";
import { LINEARIZABLE } from "../../core/wire/request-messages.ts";
import type { ReadOptions } from "../options.ts";
import type { Answered, FreshAnswer } from "../replies.ts";
import { misuse, type Rule, validateOptions, wholeNumber } from "./misuse.ts";
import { READ_NAMES } from "./option-names.ts";

/** Throws `bad_request` for invalid options. A sequential read gets its token when it is sent. */
export function consistencyOf(
  options: ReadOptions,
  names: Readonly<Record<string, Rule>> = READ_NAMES.get,
): Consistency {
  validateOptions("option", options, names);
  const { consistency: level = "linearizable", maxStalenessMs, minRevision = 0 } = options;
  if (maxStalenessMs !== undefined && level !== "stale")
    throw misuse(`maxStalenessMs requires consistency stale, not ${level}`);
  const floor = minRevision === 0 ? {} : { minRevision: wholeNumber(minRevision, "minRevision") };
  switch (level) {
    case "linearizable":
      return minRevision === 0 ? LINEARIZABLE : { level, ...floor };
    case "sequential":
      return { level, token: 0 as Slot, ...floor };
    case "stale": {
      const bound =
        maxStalenessMs === undefined ? {} : { maxStalenessMs: wholeNumber(maxStalenessMs, "maxStalenessMs") };
      return { level, ...bound, ...floor };
    }
    default:
      // JavaScript callers can pass anything.
      throw misuse(
        `consistency is '${String(level satisfies never)}'; expected linearizable, sequential or stale`,
      );
  }
}

/** The options for continuing a read that has shown this revision. A stale read may continue at a replica that lacks it. */
export function continuedFrom<Options extends ReadOptions>(options: Options, revision: number): Options {
  if (options.consistency !== "stale") return options;
  return { ...options, minRevision: Math.max(options.minRevision ?? 0, revision) };
}

/** Linearizable reads go to the leader, weaker ones to any replica. */
export function readTarget({ consistency = "linearizable" }: ReadOptions): {
  readonly kind: "leader" | "replica";
} {
  return consistency === "linearizable" ? { kind: "leader" } : { kind: "replica" };
}

/** Extracts the metadata from a read response. */
export function answeredAs(reply: Reply, options: ReadOptions): Answered & FreshAnswer {
  const { revision, servedBy, freshness } = reply;
  const level = freshness?.level ?? options.consistency ?? "linearizable";
  return { revision, servedBy, level, stalenessMs: freshness?.ageMs };
}
