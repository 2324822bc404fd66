/** Numbers the changes of one surface from 1, so that a table can name their revisions. */
export class Revisions {
  readonly #taken: number[] = [];

  /** Records the revision of a change, and returns its number. */
  take(revision: number): number {
    if (!this.#taken.includes(revision)) this.#taken.push(revision);
    return this.numberOf(revision);
  }

  /** The revision of the recorded change with this number. */
  at(number: number): number {
    const revision = this.#taken[number - 1];
    if (revision === undefined) throw new Error(`no change has the number ${number} yet`);
    return revision;
  }

  /** Returns 0 for no revision, and -1 for a revision that belongs to no change of this surface. */
  numberOf(revision: number): number {
    if (revision === 0) return 0;
    const index = this.#taken.indexOf(revision);
    return index === -1 ? -1 : index + 1;
  }
}
