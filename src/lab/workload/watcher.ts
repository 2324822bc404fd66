import type { Watch } from "../../client/watches/watch.ts";
import { KvdError } from "../../core/base/errors.ts";
import type { WatchTrack } from "../oracles/watch-log.ts";
import type { SeededRandom } from "../world/seeded-random.ts";
import type { Program } from "./program.ts";

const TIMEOUT_MS = 4000;
/** The retry delay when no node responds. */
const PAUSE_MS = 300;
const CHANCE = { again: 0.02, slow: 0.02, fromNow: 0.1 } as const;
/** The longest pause of an occasionally slow reader. */
const SLOW_MS_MAX = 2000;

/**
 * An application's long-running watch. The client resumes it on any node that responds, and this class occasionally closes it
 * and opens a new one at the same position. The machine's next process resumes there too.
 */
export class Watcher {
  readonly #program: Program;
  readonly #random: SeededRandom;
  readonly #mayBeSlow: () => boolean;
  #present: Watch | undefined;

  constructor(program: Program, mayBeSlow: () => boolean) {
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

  /** Closes the current watch. The next one resumes from its position. */
  interrupt(): void {
    this.#present?.close();
  }

  async #watch(): Promise<void> {
    const random = this.#random;
    const program = this.#program;
    const { watching, calls, host } = program.context;
    const { prefix } = watching;
    const from = random.isLucky(CHANCE.fromNow) ? undefined : watching.track?.next;
    const track = watching.begin({ name: program.name, prefix, from, revisionFloor: calls.revisionMax });
    const options = { prefix, previous: true, progress: true, timeoutMs: TIMEOUT_MS };
    try {
      const watch = program.client.watch(from === undefined ? options : { ...options, from });
      this.#present = watch;
      await this.#follow(watch, track);
    } catch (thrown) {
      if (!(thrown instanceof KvdError)) throw thrown;
      program.context.count(`watch:${thrown.failure.code}`);
      track.onRefused(thrown.failure);
      if (thrown.failure.code === "compacted") watching.forget();
      await host.sleep(PAUSE_MS);
    }
  }

  async #follow(watch: Watch, track: WatchTrack): Promise<void> {
    const random = this.#random;
    const events = watch[Symbol.asyncIterator]();
    for (;;) {
      const event = await this.#program.wait(events.next());
      if (event.done === true) return;
      track.onEvent(event.value);
      this.#program.context.count(`watch:${event.value.kind}`);
      if (this.#mayBeSlow() && random.isLucky(CHANCE.slow))
        await this.#program.context.host.sleep(random.below(SLOW_MS_MAX));
      if (random.isLucky(CHANCE.again)) return watch.close();
    }
  }
}
