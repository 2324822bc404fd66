/**
 * The client's estimate of cluster time: the last sample from a node plus the monotonic time since. A
 * leader's sample always replaces the estimate. A follower may lag, so its sample only moves the estimate
 * forward.
 */
export class ClusterTime {
  #sampleMs = 0;
  #sampledAtMs = -1;

  get isKnown(): boolean {
    return this.#sampledAtMs >= 0;
  }

  /** The age of the last sample on the caller's monotonic clock; infinite without one. */
  ageMs(nowMs: number): number {
    return this.isKnown ? nowMs - this.#sampledAtMs : Number.POSITIVE_INFINITY;
  }

  learn(timeMs: number, nowMs: number, fromLeader: boolean): void {
    if (this.isKnown && !fromLeader && timeMs < this.at(nowMs)) return;
    this.#sampleMs = timeMs;
    this.#sampledAtMs = nowMs;
  }

  forget(): void {
    this.#sampledAtMs = -1;
  }

  /** Whole ms of cluster time; 0 while unknown. */
  at(nowMs: number): number {
    return this.isKnown ? Math.round(this.#sampleMs + (nowMs - this.#sampledAtMs)) : 0;
  }
}
