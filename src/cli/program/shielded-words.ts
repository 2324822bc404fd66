const MARK = "\u0001";

/**
 * A command line in which the words that stand for themselves are hidden from the option parser: all that
 * follow a `--`, a lone `-`, which would be taken for an option without a name, and those at the places `literal`.
 */
export class ShieldedWords {
  /** What the parser is given. */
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

  /** The word behind one that the parser gave back. */
  reveal(word: string): string {
    if (!word.startsWith(MARK)) return word;
    return this.#argv[Number(word.slice(MARK.length))] ?? word;
  }
}
