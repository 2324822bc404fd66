const STEP_MS = 5 * 60_000;
/** One day of samples. */
const NOTES_MAX = (24 * 3_600_000) / STEP_MS + 1;

/** A free space sample. */
export interface PastSpace {
  readonly freeBytes: number;
  readonly ageMs: number;
}

interface Note {
  readonly freeBytes: number;
  readonly atMs: number;
}

/** Samples a disk's free space every five minutes for a day, to show how fast it is filling. */
export class FreeSpaceTrail {
  /** Oldest first. */
  readonly #notes: Note[] = [];

  /** Call whenever the free space is known; it keeps one sample every five minutes. */
  note(freeBytes: number, nowMs: number): void {
    const last = this.#notes.at(-1);
    if (last !== undefined && nowMs - last.atMs < STEP_MS) return;
    this.#notes.push({ freeBytes, atMs: nowMs });
    if (this.#notes.length > NOTES_MAX) this.#notes.shift();
  }

  /** The oldest sample that is not older than `ageMsMax`, if any. */
  within(ageMsMax: number, nowMs: number): PastSpace | undefined {
    const note = this.#notes.find(({ atMs }) => nowMs - atMs <= ageMsMax);
    return note && { freeBytes: note.freeBytes, ageMs: nowMs - note.atMs };
  }
}
