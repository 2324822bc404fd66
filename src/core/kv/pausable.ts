/**
 * Long work that can pause, so that a node continues voting meanwhile. It asks `MustPause` after each small piece, and yields
 * if the answer is yes. Each node pauses by its own clock, so a pause must never change a result. A flush may end during a
 * pause, so the work must hold no open range of the state then.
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
