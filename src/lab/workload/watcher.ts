import type { WatchEvent } from "../../client/replies.ts";
import { KvdError } from "../../core/base/errors.ts";
import type { MachineWatches, WatchTrack } from "../oracles/watch-log.ts";
import type { SeededRandom } from "../world/seeded-random.ts";
import type { Program } from "./program.ts";

/** The retry delay when no node responds. */
const PAUSE_MS = 300;
const CHANCE = { again: 0.02, slow: 0.02, fromNow: 0.1 } as const;
/** The longest pause of an occasionally slow reader. */
const SLOW_MS_MAX = 2000;

/** How a watch is opened on one interface. Without `from`, its first event is progress. */
export interface WatchSource {
  readonly isEtcd: boolean;
  readonly open: (prefix: string, from: number | undefined) => AsyncIterable<WatchEvent>;
}

/**
 * An application's long-running watch. The client resumes it on any node that responds, and this class occasionally closes it
 * and opens a new one at the same position. The machine's next process resumes there too.
 */
export class Watcher {
  readonly #program: Program;
  readonly #random: SeededRandom;
  readonly #mayBeSlow: () => boolean;
  readonly #watching: MachineWatches;
  readonly #source: WatchSource;

  constructor(program: Program, watching: MachineWatches, source: WatchSource, mayBeSlow: () => boolean) {
    this.#watching = watching;
    this.#source = source;
    this.#mayBeSlow = mayBeSlow;
    this.#program = program;
    this.#random = program.context.random.fork();
  }

  /** Runs indefinitely. */
  async run(): Promise<never> {
    for (;;) {
      await this.#program.untilSilenceEnds();
      await this.#watch();
    }
  }

  async #watch(): Promise<void> {
    const random = this.#random;
    const program = this.#program;
    const { calls, host } = program.context;
    const [watching, { isEtcd, open }] = [this.#watching, this.#source];
    const { prefix } = watching;
    const from = random.isLucky(CHANCE.fromNow) ? undefined : watching.track?.next;
    const track = watching.begin({
      name: program.name,
      prefix,
      from,
      revisionFloor: calls.revisionMax,
      isEtcd,
    });
    try {
      await this.#follow(open(prefix, from), track);
    } catch (thrown) {
      if (!(thrown instanceof KvdError)) throw thrown;
      program.context.count(`watch:${thrown.failure.code}`);
      track.onRefused(thrown.failure);
      if (thrown.failure.code === "compacted") watching.forget();
      await host.sleep(PAUSE_MS);
    }
  }

  async #follow(watch: AsyncIterable<WatchEvent>, track: WatchTrack): Promise<void> {
    const random = this.#random;
    const events = watch[Symbol.asyncIterator]();
    for (;;) {
      const event = await this.#program.wait(events.next());
      if (event.done === true) return;
      track.onEvent(event.value);
      this.#program.context.count(`watch:${event.value.kind}`);
      if (this.#mayBeSlow() && random.isLucky(CHANCE.slow))
        await this.#program.context.host.sleep(random.below(SLOW_MS_MAX));
      if (random.isLucky(CHANCE.again)) return void (await events.return?.());
    }
  }
}
