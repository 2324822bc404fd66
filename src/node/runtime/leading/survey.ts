// To tell who should lead, a leader must know the paths between its followers, which no write uses. So every member times
// an exchange with every other, in *rounds*. Question and answer wait in the same queues as an Accept and its answer, and
// each carries its sender's measurements. So every member knows those of all.
//
// Rounds are rare, because each wakes the other members. They come often only after a surprising result, and while a
// leader is considering a leadership transfer. A cluster without writes or linearizable reads has none, unless its operator
// prefers some leaders.

import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import type { NodeId } from "../../../core/base/ids.ts";
import type { LeaderPolicy } from "../../../core/base/leader-policy.ts";
import { isMuchMore } from "../../../core/paxos/leader/best-leader.ts";
import type { CostReport, PathCost } from "../../../core/paxos/leader/write-cost.ts";
import type { LinkId, TransportService } from "../../../core/transport/service.ts";
import { encodeSurvey, type SurveyMessage, type Traffic } from "../../../core/wire/members/leading-codec.ts";
import type { NodeDeps } from "../base/node-deps.ts";
import type { Roster } from "../base/roster.ts";
import { type Timed, TrafficMeter } from "./traffic-meter.ts";

const ROUND_MS = 3_000;
const HURRIED_ROUND_MS = 250;
/** A regular round starts only within this time after a commit, or after a request at any member. */
const ACTIVE_MS = 400;
/** One call of `hurry` lasts this long. */
const HURRY_MS = 1_500;
/** The timeout of an exchange. One that times out is recorded with this duration. */
const EXCHANGE_MS_MAX = 1_500;
/** A normal probe fits in one packet. When a transfer is being considered it spans several, like a typical batch. */
const PADDING = { ordinary: new Uint8Array(800), hurried: new Uint8Array(4_000) };
const SAMPLES = 8;
/** A disk latency measurement expires after this long without a commit. */
const DISK_AGE_MS_MAX = 15_000;
/** A process with a smaller CPU share than this is short of CPU. */
const BUSY_SHARE = 0.25;

interface SurveyContext extends Pick<NodeDeps, "clock" | "processorMs"> {
  readonly self: NodeId;
  readonly homeState: { readonly machine: { readonly leaderPolicy: LeaderPolicy } };
  readonly roster: Pick<Roster, "members">;
  readonly transport: Pick<TransportService, "sendMessage" | "stats">;
  readonly peers: { linkTo(node: NodeId): LinkId | undefined };
}

interface Path {
  readonly exchanges: Samples;
  question?: { readonly round: number; readonly sentMs: number } | undefined;
  /** Reported by the peer. */
  report?: CostReport;
  traffic?: readonly Traffic[];
}

/** Measures local disk latency and network latency to the other members, and collects their measurements. */
export class Survey {
  readonly traffic = new TrafficMeter();
  readonly #context: SurveyContext;
  readonly #paths = new Map<NodeId, Path>();
  #commits = new Samples();
  readonly #lateness = new Samples();
  /** Activity since the start of the last round. */
  #period = newPeriod(Number.NEGATIVE_INFINITY, 0);
  #lastCommit = { endedMs: 0, tookMs: 0 };
  #requestMs = 0;
  #isBusy = false;
  #round = 0;
  /** When frequent rounds end, as requested by this node and by any member. */
  #hurryingUntilMs = 0;
  #hurriedUntilMs = 0;

  constructor(context: SurveyContext) {
    this.#context = context;
  }

  /** Incremented with each of this node's rounds. */
  get round(): number {
    return this.#round;
  }

  /**
   * The measurements of this node, and of the members to which it has a link. `worst` also includes this node's single latest
   * samples.
   */
  reports(metric: "typical" | "worst" = "typical"): ReadonlyMap<NodeId, CostReport> {
    const reports = new Map([[this.#context.self, this.#report(metric)]]);
    for (const [id, { report }] of this.#paths) if (report !== undefined) reports.set(id, report);
    return reports;
  }

  /** This node's measurements for display, which ignore transient delays. Undefined if there was no round lately. */
  lastingCosts(): CostReport | undefined {
    if (this.#context.clock.nowMs() - this.#period.startMs > 2 * ROUND_MS) return undefined;
    const paths = this.#report("typical").paths.map((path) =>
      this.#pathTo(path.to).exchanges.isFull ? path : { ...path, exchangeMs: path.distanceMs },
    );
    return { diskMs: this.#commits.lasting, lateMs: this.#lateness.lasting, isBusy: this.#isBusy, paths };
  }

  hurry(): void {
    this.#hurryingUntilMs = this.#context.clock.nowMs() + HURRY_MS;
    this.#hurriedUntilMs = this.#hurryingUntilMs;
  }

  onCommit(tookMs: number): void {
    const period = this.#period;
    period.commits++;
    period.commitsMs += tookMs;
    period.fastestCommitMs = Math.min(period.fastestCommitMs, tookMs);
    this.#lastCommit = { endedMs: this.#context.clock.nowMs(), tookMs };
  }

  /** Call when a client's write or linearizable read is answered. */
  onAnswered({ kind, sinceMs, bytes }: Timed, tookMs: number, hasFailed: boolean): void {
    this.#requestMs = sinceMs + tookMs;
    this.traffic.add(kind, tookMs, bytes, hasFailed);
  }

  onMessage(
    from: NodeId,
    link: LinkId,
    { round, isAnswer, isHurried, traffic, padding: _, ...report }: SurveyMessage,
  ): void {
    const [path, nowMs] = [this.#pathTo(from), this.#context.clock.nowMs()];
    if (path.report === undefined) this.#period.hasSurprise = true;
    if (traffic.some(({ count }, kind) => count !== path.traffic?.[kind]?.count)) this.#requestMs = nowMs;
    path.report = report;
    path.traffic = traffic;
    if (isHurried) this.#hurriedUntilMs = nowMs + HURRY_MS;
    if (!isAnswer) this.#send(link, round, true);
    else if (path.question?.round === round) this.#endExchange(path, nowMs - path.question.sentMs);
  }

  /** `lateMs` is how late this tick fired. */
  tick(nowMs: number, lateMs: number): void {
    const period = this.#period;
    period.lateMs = Math.max(period.lateMs, lateMs);
    const isHurried = period.hasSurprise || nowMs < this.#hurriedUntilMs;
    const isIdle = nowMs - Math.max(this.#lastCommit.endedMs, this.#requestMs) > ACTIVE_MS;
    if (isIdle && !isHurried && !this.#hasPreferredMember()) return;
    if (nowMs - period.startMs >= (isHurried ? HURRIED_ROUND_MS : ROUND_MS)) this.beginRound();
  }

  /** The setting keeps the name of a removed member, for its replacement. */
  #hasPreferredMember(): boolean {
    const { homeState, roster } = this.#context;
    return roster.members.some(({ name }) => homeState.machine.leaderPolicy.preferred.includes(name));
  }

  beginRound(): void {
    const nowMs = this.#context.clock.nowMs();
    this.#closePeriod(nowMs);
    this.#round++;
    const totals = new Map([...this.#paths].map(([id, { traffic = [] }]) => [id, traffic]));
    const own = this.traffic.own.map((total) => ({ ...total }));
    this.traffic.onRound(nowMs, totals.set(this.#context.self, own));
    for (const id of this.#paths.keys())
      if (this.#context.peers.linkTo(id) === undefined) this.#paths.delete(id);
    for (const { id } of this.#context.roster.members) {
      const link = this.#context.peers.linkTo(id);
      if (link === undefined) continue;
      const path = this.#pathTo(id);
      if (nowMs - (path.question?.sentMs ?? nowMs) >= EXCHANGE_MS_MAX)
        this.#endExchange(path, EXCHANGE_MS_MAX);
      // With one probe at a time, a single pause spoils only one sample.
      if (path.question !== undefined) continue;
      path.question = { round: this.#round, sentMs: nowMs };
      this.#send(link, this.#round, false);
    }
  }

  #closePeriod(nowMs: number): void {
    const { startMs, processorMs, commits, commitsMs, fastestCommitMs, lateMs } = this.#period;
    this.#period = newPeriod(nowMs, this.#context.processorMs?.() ?? 0);
    this.#isBusy = this.#period.processorMs - processorMs > BUSY_SHARE * (nowMs - startMs);
    this.#lateness.add(lateMs);
    if (nowMs - this.#lastCommit.endedMs > DISK_AGE_MS_MAX) this.#commits = new Samples();
    // A busy process is slow to notice that a commit has completed.
    else if (commits > 0)
      this.#period.hasSurprise = this.#commits.add(this.#isBusy ? fastestCommitMs : commitsMs / commits);
  }

  #endExchange(path: Path, tookMs: number): void {
    path.question = undefined;
    if (path.exchanges.add(Math.min(tookMs, EXCHANGE_MS_MAX))) this.#period.hasSurprise = true;
  }

  #pathTo(member: NodeId): Path {
    const path = this.#paths.get(member) ?? { exchanges: new Samples() };
    this.#paths.set(member, path);
    return path;
  }

  #send(link: LinkId, round: number, isAnswer: boolean): void {
    const { clock, transport } = this.#context;
    const padding = clock.nowMs() < this.#hurriedUntilMs ? PADDING.hurried : PADDING.ordinary;
    const head = {
      round,
      isAnswer,
      isHurried: clock.nowMs() < this.#hurryingUntilMs,
      traffic: this.traffic.own,
    };
    transport.sendMessage(
      link,
      encodeSurvey({ ...head, ...this.#report("typical"), padding: isAnswer ? EMPTY_BYTES : padding }),
    );
  }

  #report(metric: "typical" | "worst"): CostReport {
    const paths = [...this.#paths].flatMap(([to, { exchanges }]): PathCost[] => {
      const link = this.#context.peers.linkTo(to);
      const [stats, exchangeMs] = [
        link === undefined ? undefined : this.#context.transport.stats(link),
        exchanges[metric],
      ];
      return stats && exchangeMs !== undefined
        ? [{ to, exchangeMs, distanceMs: stats.smallestRttMs, loss: stats.loss }]
        : [];
    });
    const diskMs = Math.max(this.#commits.typical ?? 0, metric === "worst" ? this.#lastCommit.tookMs : 0);
    return {
      diskMs,
      lateMs: this.#lateness.typical ?? 0,
      isBusy: this.#isBusy && metric === "typical",
      paths,
    };
  }
}

function newPeriod(startMs: number, processorMs: number) {
  return {
    startMs,
    processorMs,
    commits: 0,
    commitsMs: 0,
    fastestCommitMs: Number.POSITIVE_INFINITY,
    lateMs: 0,
    hasSurprise: false,
  };
}

/** The latest samples of one duration. */
class Samples {
  readonly #all: number[] = [];

  /** The mean without the worst sample. A median would hide packet loss that affects every third exchange. */
  get typical(): number | undefined {
    const all = this.#all;
    return all.length < 2
      ? undefined
      : Math.max(0, all.reduce((sum, ms) => sum + ms) - Math.max(...all)) / (all.length - 1);
  }

  /** The typical duration, or the latest one if that is longer. */
  get worst(): number | undefined {
    const latest = this.#all.at(-1);
    return latest === undefined ? undefined : Math.max(latest, this.typical ?? 0);
  }

  get isFull(): boolean {
    return this.#all.length === SAMPLES;
  }

  /** The duration that more than half of `SAMPLES` have reached; 0 while there are too few. */
  get lasting(): number {
    return this.#all.toSorted((one, other) => other - one)[SAMPLES / 2] ?? 0;
  }

  /** Returns whether the sample is unexpected. */
  add(ms: number): boolean {
    if (this.#all.push(ms) > SAMPLES) this.#all.shift();
    const { typical } = this;
    return typical === undefined || isMuchMore(ms, typical) || isMuchMore(typical, ms);
  }
}
