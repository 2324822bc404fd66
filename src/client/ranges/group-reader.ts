// A list or count takes many requests, and shows one state of each group: the first answer of a group pins its revision, and
// every later request names it. A group refuses a revision from before its shards arrived, so a shard move can fail a list,
// but never mixes it.

import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { locate } from "../../core/kv/shards/location.ts";
import type { RangeItem } from "../../core/wire/reply-messages.ts";
import type { RequestOf } from "../../core/wire/request-messages.ts";
import { answeredAs, consistencyOf, continuedFrom, readTarget } from "../arguments/freshness.ts";
import { type Rule, revisionOf } from "../arguments/misuse.ts";
import { atOf } from "../arguments/past.ts";
import type { Caller } from "../calls/caller.ts";
import type { Share } from "../calls/sections.ts";
import type { RangeOptions, RequestOptions } from "../options.ts";
import type { Answered, FreshAnswer } from "../replies.ts";
import { nextKeyOf } from "./next-key.ts";

const MOVED = "some of these keys moved to another group while they were being read; read them again";

/** What to read of each share. */
export type Extent = Pick<RequestOf<"range">, "limit" | "bytesMax" | "keysOnly" | "counts" | "queue">;

/** One group's keys below `nextKey`, which is undefined at the end of its share. */
export interface Part {
  readonly items: readonly RangeItem[];
  readonly count: number;
  readonly nextKey: Uint8Array | undefined;
  readonly answered: Answered & FreshAnswer;
}

/** Sends the requests of one list or count. */
export class GroupReader {
  /** The revision of each group that has answered. */
  readonly pins: Record<number, number>;
  readonly #caller: Caller;
  readonly #options: RangeOptions;
  readonly #names: Readonly<Record<string, Rule>>;
  readonly #past: { readonly revision?: number; readonly atMs?: number };

  /** Throws `bad_request` unless the options have these `names`. */
  constructor(caller: Caller, options: RangeOptions, names: Readonly<Record<string, Rule>>) {
    consistencyOf(options, names);
    this.pins = typeof options.pins === "number" ? { [ROOT_GROUP]: options.pins } : { ...options.pins };
    this.#caller = caller;
    this.#options = options;
    this.#names = names;
    this.#past = { ...revisionOf(options), ...atOf(options, "revision") };
  }

  /** False if the caller chose a revision or a time, which needs no pins. */
  get isCurrent(): boolean {
    return this.#past.revision === undefined && this.#past.atMs === undefined;
  }

  /** Whether to ask the root group alone. It explains why keys of several tags have no common revision. */
  isForRoot(interval: KeyInterval): boolean {
    const { kind } = locate(this.#caller.map.prefixes, interval);
    const { revision, minRevision = 0 } = this.#options;
    return kind === "home" || (kind === "spread" && (revision !== undefined || minRevision > 0));
  }

  /** Reads the shares of a section at once. `isBegun` says that the result already has keys of that section. */
  async read(
    shares: readonly Share[],
    extent: Extent,
    isBegun: boolean,
    how: RequestOptions,
  ): Promise<Part[]> {
    const { isCurrent } = this;
    if (isCurrent && isBegun && shares.some(({ group }) => this.pins[group] === undefined))
      throw new KvdError(failure("compacted", "not_applied", MOVED));
    const parts = await Promise.all(shares.map((share) => this.#read(share, extent, how))).catch(
      (error: unknown) => {
        // Until the caller has seen a part of the result, the read can start again, as it does after a move.
        const mayRestart = isCurrent && this.#options.pins === undefined && hasCode(error, "compacted");
        throw mayRestart ? new KvdError(failure("moved", "not_applied", MOVED)) : error;
      },
    );
    for (const [index, { group }] of isCurrent ? shares.entries() : [])
      this.pins[group] ??= parts[index]?.answered.revision ?? 0;
    return parts;
  }

  async #read(share: Share, extent: Extent, how: RequestOptions): Promise<Part> {
    const pin = this.pins[share.group];
    const past = pin ? ({ revision: pin, since: 0, recordsOnly: true, pinned: true } as const) : this.#past;
    const reply = await this.#ask(share, { ...extent, ...past }, how, pin);
    const page = reply.body;
    const { items, counted } = page;
    const isChosen = this.#options.revision !== undefined;
    const revision = pin ?? (isChosen ? undefined : counted?.revision) ?? reply.revision;
    const answered = { ...answeredAs(reply, this.#options), revision };
    // Revision 0 is the empty store, which a request cannot name.
    if (pin === 0) return { items: [], count: 0, nextKey: undefined, answered };
    return { items, count: counted?.keys ?? 0, nextKey: nextKeyOf(page), answered };
  }

  #ask({ start, end, ...routing }: Share, asked: Extent, how: RequestOptions, minRevision = 0) {
    const consistency = consistencyOf(continuedFrom(this.#options, minRevision), this.#names);
    const question = { kind: "range", start, end, ...asked, consistency } as const;
    return this.#caller.ask({ ...readTarget(this.#options), ...routing }, question, how);
  }
}
