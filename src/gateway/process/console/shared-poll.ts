import type { Client } from "../../../client/client.ts";
import type { Clock, Timer, Timers } from "../../../core/base/seams.ts";
import { answeredOf } from "../../../tools/monitor/findings.ts";
import type { GroupPoll } from "../../../tools/monitor/group-poll.ts";
import { pollGroups } from "../../../tools/monitor/group-poll.ts";
import { withReports } from "../../../tools/monitor/health-poll.ts";
import { askMembers, NODE_TIMEOUT_MS, type PolledMember, pollAgain } from "../../../tools/monitor/poll.ts";

/** A poll that began less than this long ago also serves the next viewer. */
const FRESH_MS = 400;
/** Every poll waits this long for a dead member. The page must show the failure within two seconds. */
const ANSWER_MS = 600;
/** Including the request that follows. */
const HANDSHAKE_ROUND_TRIPS = 3;
/** A client learns the members only when it connects, so it is replaced at this age. */
const CLIENT_AGE_MS_MAX = 10_000;
/** This long after the last poll, the client is closed and its token forgotten. */
const IDLE_MS = 3_000;
/** Rates are averaged over this many polls. */
const POLLS_KEPT = 6;

export interface PollPair {
  /** A few seconds old, or the same as `later` if no viewer has looked lately. */
  readonly earlier: readonly PolledMember[];
  readonly later: readonly PolledMember[];
  /** As of `later`; absent when there is only the root group, or when the map is unavailable. */
  readonly groups?: GroupPoll | undefined;
}

export interface SharedPollOptions {
  readonly open: (token: string | undefined) => Promise<Client>;
  readonly clock: Pick<Clock, "nowMs">;
  readonly timers: Timers;
}

/** Polls the members on demand. Any number of viewers share one client and one poll at a time. */
export class SharedPoll {
  readonly #options: SharedPollOptions;
  #opened: { readonly client: Client; readonly token: string | undefined; readonly atMs: number } | undefined;
  #polls: readonly (readonly PolledMember[])[] = [];
  #latest: Promise<PollPair> | undefined;
  #freshUntilMs = 0;
  #idle: Timer | undefined;

  constructor(options: SharedPollOptions) {
    this.#options = options;
  }

  /** Rejects with a KvdError if the local node does not answer. */
  latest(token: string | undefined): Promise<PollPair> {
    const { clock, timers } = this.#options;
    const nowMs = clock.nowMs();
    if (this.#latest !== undefined && nowMs < this.#freshUntilMs) return this.#latest;
    this.#idle?.cancel();
    this.#freshUntilMs = Number.POSITIVE_INFINITY;
    this.#latest = this.#poll(token).finally(() => {
      this.#freshUntilMs = nowMs + FRESH_MS;
      this.#idle = timers.after(IDLE_MS, () => this.close());
    });
    return this.#latest;
  }

  close(): void {
    this.#idle?.cancel();
    this.#disconnect();
    this.#polls = [];
    this.#latest = undefined;
  }

  async #poll(token: string | undefined): Promise<PollPair> {
    const client = await this.#clientFor(token);
    if (client.members.length === 0) await client.ping(undefined, { timeoutMs: NODE_TIMEOUT_MS });
    const previous = answeredOf(this.#polls.at(-1) ?? []);
    const distanceMs = Math.max(
      0,
      ...previous.flatMap(({ status }) => status.peers.map(({ path }) => path?.smallestRttMs ?? 0)),
    );
    const asked = await askMembers(client, ANSWER_MS + HANDSHAKE_ROUND_TRIPS * distanceMs);
    // While the poll waited for a dead leader, the others have probably elected a new one.
    const isComplete = asked.every(({ status }) => status !== undefined);
    const polled = isComplete ? asked : await pollAgain(client, asked);
    // Show a new failure at once, instead of waiting for the tests of that member's links to time out.
    const later = answeredOf(polled).length < previous.length ? polled : await withReports(client, polled);
    this.#polls = [...this.#polls, later].slice(-POLLS_KEPT);
    return {
      earlier: this.#polls[0] ?? later,
      later,
      groups: await pollGroups(client, later, { timeoutMs: ANSWER_MS }),
    };
  }

  /** Never uses another viewer's token, which may have been revoked since. */
  async #clientFor(token: string | undefined): Promise<Client> {
    const atMs = this.#options.clock.nowMs();
    if (this.#opened?.token !== token || atMs - (this.#opened?.atMs ?? atMs) > CLIENT_AGE_MS_MAX)
      this.#disconnect();
    this.#opened ??= { client: await this.#options.open(token), token, atMs };
    return this.#opened.client;
  }

  #disconnect(): void {
    this.#opened?.client.close();
    this.#opened = undefined;
  }
}
