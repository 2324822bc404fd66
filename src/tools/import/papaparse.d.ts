/** The part of `papaparse` 5.7.2 that is used here; the package ships no types. */
declare module "papaparse" {
  interface ParseError {
    readonly message: string;
    /** Zero-based. */
    readonly row?: number;
  }

  interface ParseResult {
    readonly data: readonly (readonly string[])[];
    readonly errors: readonly ParseError[];
  }

  interface ParseOptions {
    readonly delimiter: string;
    readonly newline: string;
    /** The maximum number of rows to parse. */
    readonly preview?: number;
  }

  const Papa: { parse(text: string, options: ParseOptions): ParseResult };
  export = Papa;
}
