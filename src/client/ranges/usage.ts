import { present } from "../../core/base/assert.ts";
import { USAGE_DEPTH_MAX, USAGE_LIMIT_MAX } from "../../core/base/limits.ts";
import type { Question } from "../../core/calls/question.ts";
import type { Folding, UsageCursor } from "../../core/kv/history/usage.ts";
import { answeredAs, consistencyOf, readTarget } from "../arguments/freshness.ts";
import { bytesOf, intervalOf } from "../arguments/key-bytes.ts";
import { misuse, wholeNumber } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import { ownCopy } from "../arguments/own-copy.ts";
import type { Caller } from "../calls/caller.ts";
import { type Share, sectionsOf, sharesOf } from "../calls/sections.ts";
import type { UsageOptions } from "../options.ts";
import type { Answered, FreshAnswer, UsageReply } from "../replies.ts";
import { throughMoves, together } from "./ranges.ts";
import { UsageTree } from "./usage-tree.ts";

const DEPTH = 2;
const LIMIT = 10;
/** This bounds the client's memory to about 10 MB, plus the names. */
const BRANCHES_MAX = 20_000;
const PAGE = { limit: 1, bytesMax: 1, keysOnly: true, counts: true } as const;

interface Reading {
  readonly caller: Caller;
  readonly options: UsageOptions;
  readonly folding: Folding;
  readonly tree: UsageTree;
}

/** Measures space usage under a prefix, by folder. Restarts if a shard moves during the scan. */
export async function measureUsage(caller: Caller, options: UsageOptions): Promise<UsageReply> {
  consistencyOf(options, READ_NAMES.usage);
  const { start: prefix } = intervalOf(options);
  const folding = foldingOf(prefix, options);
  const { limit = LIMIT } = options;
  if (limit > USAGE_LIMIT_MAX) throw misuse(`limit is ${limit}; expected at most ${USAGE_LIMIT_MAX}`);
  const own = ownCopy({ ...options });
  return throughMoves(caller, options, () => {
    const tree = new UsageTree(prefix, folding.separator, BRANCHES_MAX);
    return readLargest({ caller, options: own, folding, tree }, limit);
  });
}

function foldingOf(prefix: Uint8Array, options: UsageOptions): Folding {
  const [separator, ...more] = bytesOf(options.separator ?? "/");
  if (separator === undefined || more.length > 0)
    throw misuse("the separator must be one byte, such as / or :");
  const depth = wholeNumber(options.depth ?? DEPTH, "depth");
  if (depth > USAGE_DEPTH_MAX) throw misuse(`depth is ${depth}; expected at most ${USAGE_DEPTH_MAX}`);
  return { prefixBytes: prefix.length, separator, depth, listsKeys: options.keys ?? false };
}

async function readLargest(reading: Reading, limit: number): Promise<UsageReply> {
  const { tree } = reading;
  const answered = await readAll(reading);
  const largest = tree.largest(limit);
  if (largest !== undefined) return { ...largest, ...answered };
  tree.fix();
  const again = await readAll(reading);
  return { ...present(tree.largest(limit), "a fixed tree is exact"), ...again };
}

/** Reads the groups sequentially, so that the scan loads only one node at a time. */
async function readAll(reading: Reading): Promise<Answered & FreshAnswer> {
  const { map } = reading.caller;
  const shares = sectionsOf(map.prefixes, intervalOf(reading.options)).flatMap((one) => sharesOf(map, one));
  const answers: (Answered & FreshAnswer)[] = [];
  for (const share of shares) answers.push(await readShare(reading, share));
  return answers.reduce(together);
}

async function readShare(
  { caller, options, folding, tree }: Reading,
  { start, end, ...routing }: Share,
): Promise<Answered & FreshAnswer> {
  const consistency = consistencyOf(options, READ_NAMES.usage);
  let answered: (Answered & FreshAnswer) | undefined;
  for (let cursor: UsageCursor = { kind: "keys", from: start }; ;) {
    const question: Question<"range"> = {
      kind: "range",
      start,
      end,
      ...PAGE,
      usage: { ...folding, cursor },
      consistency,
    };
    const reply = await caller.ask({ ...readTarget(options), ...routing }, question, options);
    const usage = present(reply.body.usage, "a node sums when it is asked to");
    const { bytes } = tree;
    for (const sum of usage.sums) tree.add(sum.name, sum);
    if (tree.bytes > bytes) caller.keep(tree.bytes - bytes);
    options.onProgress?.(tree.total);
    answered = together(answered ?? answeredAs(reply, options), answeredAs(reply, options));
    if (usage.next === undefined) return answered;
    cursor = usage.next;
  }
}
