/**
 * Checks the answers about one counter that starts at 0, as they arrive. They are linearizable if no increment gives a
 * value twice, and every answer lies between the highest one before the request and the number of increments begun.
 * Once all increments are answered, the next read must therefore give their number exactly. Both methods reject
 * with a sentence that names the broken promise.
 */
export class Counter {
  readonly key: string;
  #begun = 0;
  #highest = 0;
  /** Increments have given every value up to this one, and those in `#ahead`. */
  #gapless = 0;
  readonly #ahead = new Set<number>();

  constructor(key: string) {
    this.key = key;
  }

  async increment(request: () => Promise<number>): Promise<void> {
    this.#begun++;
    const value = await this.#answer("an increment", request, this.#highest + 1);
    if (value <= this.#gapless || this.#ahead.has(value))
      throw new Error(`two increments of ${this.key} gave ${value}: an acknowledged write was lost`);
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
