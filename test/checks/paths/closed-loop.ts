import { quantile } from "../../framework/quantile.ts";

const OUTSTANDING = 64;

export interface Rate {
  readonly perSecond: number;
  /** Undefined if no request finished. */
  readonly p99Ms: number | undefined;
}

/** A time by the clock that all processes of this machine share. */
export interface Span {
  readonly sinceMs: number;
  readonly untilMs: number;
}

interface Done {
  readonly sentMs: number;
  readonly endMs: number;
}

/** Keeps a fixed number of requests outstanding until it is stopped. */
export class ClosedLoop {
  readonly #request: (count: number) => Promise<void>;
  readonly #done: Done[] = [];
  readonly #lanes: readonly Promise<void>[];
  #isOver = false;

  constructor(request: (count: number) => Promise<void>) {
    this.#request = request;
    this.#lanes = Array.from({ length: OUTSTANDING }, (_, lane) => this.#run(lane));
  }

  /** The rate of the requests that ended in this span. */
  rate({ sinceMs, untilMs }: Span): Rate {
    const counted = this.#done.filter(({ endMs }) => endMs >= sinceMs && endMs <= untilMs);
    const latenciesMs = counted.map(({ sentMs, endMs }) => endMs - sentMs);
    return {
      perSecond: (counted.length * 1000) / (untilMs - sinceMs),
      p99Ms: counted.length === 0 ? undefined : quantile(latenciesMs, 0.99),
    };
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#lanes);
  }

  async #run(lane: number): Promise<void> {
    for (let count = lane; !this.#isOver; count += OUTSTANDING) {
      const sentMs = Date.now();
      await this.#request(count);
      this.#done.push({ sentMs, endMs: Date.now() });
    }
  }
}
