/**
 * An online linearizability checker for a counter that starts at 0. No two increments may return the same value, and
 * each result must lie between the highest result seen before its request and the number of increments started. Once
 * all increments complete, a read must therefore return exactly their count. Both methods reject with a message that
 * names the violated guarantee.
 */
export class Counter {
  readonly key: string;
  #begun = 0;
  #highest = 0;
  /** Increments have returned every value up to this one, and the values in `#ahead`. */
  #gapless = 0;
  readonly #ahead = new Set<number>();

  constructor(key: string) {
    this.key = key;
  }

  async increment(request: () => Promise<number>): Promise<void> {
    this.#begun++;
    const value = await this.#answer("an increment", request, this.#highest + 1);
    if (value <= this.#gapless || this.#ahead.has(value))
      throw new Error(`two increments of ${this.key} returned ${value}: an acknowledged write was lost`);
    this.#ahead.add(value);
    while (this.#ahead.delete(this.#gapless + 1)) this.#gapless++;
  }

  async read(request: () => Promise<number>): Promise<void> {
    await this.#answer("a read", request, this.#highest);
  }

  async #answer(what: string, request: () => Promise<number>, valueMin: number): Promise<number> {
    const value = await request();
    const gave = `${what} of ${this.key} gave ${value}`;
    if (!(value >= valueMin))
      throw new Error(`${gave}, not ${valueMin} or more: a write was lost, or a read was stale`);
    if (value > this.#begun)
      throw new Error(`${gave} after ${this.#begun} increments: a write was applied twice`);
    this.#highest = Math.max(this.#highest, value);
    return value;
  }
}
