const MARK = "\u0001";

/**
 * Hides literal words from the option parser: everything after `--`, a lone `-` (which it would read as a nameless
 * option), and the words at the indexes in `literal`.
 */
export class ShieldedWords {
  /** The words to give to the parser. */
  readonly words: readonly string[];
  readonly #argv: readonly string[];

  constructor(argv: readonly string[], literal: ReadonlySet<number> = new Set()) {
    this.#argv = argv;
    const end = argv.indexOf("--");
    this.words = argv.flatMap((word, index) => {
      if (index === end) return [];
      const isBehindEnd = end !== -1 && index > end;
      const isLiteral = word === "-" || word.startsWith(MARK) || isBehindEnd || literal.has(index);
      return [isLiteral ? `${MARK}${index}` : word];
    });
  }

  /** Maps a word from the parser back to the original. */
  reveal(word: string): string {
    if (!word.startsWith(MARK)) return word;
    return this.#argv[Number(word.slice(MARK.length))] ?? word;
  }
}
