/**
 * Long-running work that yields, so that the node can keep voting. It checks `MustPause` after each small step. Pause
 * points differ between nodes, so they must never affect the result. A flush may complete during a pause, so no state
 * cursor may be held open across one.
 */
export type Pausable<Result> = Generator<undefined, Result>;

export type MustPause = () => boolean;

export const NEVER: MustPause = () => false;

export function runToEnd<Result>(work: Pausable<Result>): Result {
  for (;;) {
    const next = work.next();
    if (next.done === true) return next.value;
  }
}
