/**
 * The client's estimate of cluster time: the last sample from a node plus the monotonic time since. A
 * leader's sample always replaces the estimate. A follower may lag, so its sample only moves the estimate
 * forward.
 */
export class ClusterTime {
  #sampleMs = 0;
  #sampledAtMs = Number.NEGATIVE_INFINITY;

  get isKnown(): boolean {
    return Number.isFinite(this.#sampledAtMs);
  }

  /** The age of the last sample on the caller's monotonic clock; infinite without one. */
  ageMs(nowMs: number): number {
    return nowMs - this.#sampledAtMs;
  }

  learn(timeMs: number, nowMs: number, fromLeader: boolean): void {
    if (this.isKnown && !fromLeader && timeMs < this.at(nowMs)) return;
    this.#sampleMs = timeMs;
    this.#sampledAtMs = nowMs;
  }

  /** Accounts for time that the monotonic clock missed. */
  skip(missedMs: number): void {
    this.#sampledAtMs -= missedMs;
  }

  forget(): void {
    this.#sampledAtMs = Number.NEGATIVE_INFINITY;
  }

  /** Cluster time in integer milliseconds, or 0 if unknown. */
  at(nowMs: number): number {
    return this.isKnown ? Math.round(this.#sampleMs + (nowMs - this.#sampledAtMs)) : 0;
  }
}
