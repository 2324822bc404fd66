/** Code is looked up by its page, since a symbol file has tens of thousands of lines. */
const PAGE_BYTES = 4096;
const LINE = /^(?:0x)?([0-9a-f]+) ([0-9a-f]+) (.+)$/gm;

interface Code {
  readonly start: number;
  readonly end: number;
  readonly name: string;
}

/**
 * The names in V8's symbol file. V8 reuses the memory of dead code and only appends to the file, so the last line for an
 * address is the right one. perf takes any of them, and would blame functions that ran only at the start.
 */
export class SymbolTable {
  readonly #pages = new Map<number, Code[]>();

  constructor(text: string) {
    for (const [, address = "", size = "", name = ""] of text.matchAll(LINE)) {
      const start = Number.parseInt(address, 16);
      const code = { start, end: start + Number.parseInt(size, 16), name };
      for (let page = pageOf(start); page <= pageOf(code.end - 1); page++) {
        if (this.#pages.get(page)?.push(code) === undefined) this.#pages.set(page, [code]);
      }
    }
  }

  nameAt(address: number): string | undefined {
    return this.#pages.get(pageOf(address))?.findLast(({ start, end }) => start <= address && address < end)
      ?.name;
  }
}

function pageOf(address: number): number {
  return Math.floor(address / PAGE_BYTES);
}
