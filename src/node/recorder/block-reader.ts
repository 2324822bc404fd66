import { copyBytes } from "../../core/base/bytes.ts";
import { EMPTY_LIST, PathMemory, TAG } from "./block-format.ts";

/** Creates a placeholder for bytes that were not recorded. */
export type StandIn = (length: number, fingerprint: number) => unknown;

const decoder = new TextDecoder();

/** Reads the records of one block. Throws a RangeError if the block is malformed. */
export class BlockReader {
  readonly #block: Uint8Array;
  readonly #view: DataView;
  readonly #standIn: StandIn;
  readonly #texts: string[] = [];
  #at = 0;
  /** The number of values remaining in the current unchanged run. */
  #unchanged = 0;

  constructor(block: Uint8Array, standIn: StandIn) {
    this.#block = block;
    this.#view = new DataView(block.buffer, block.byteOffset, block.length);
    this.#standIn = standIn;
  }

  *records(): Generator<unknown> {
    const root = new PathMemory();
    while (this.#at < this.#block.length) yield this.#value(root);
  }

  #value(path: PathMemory): unknown {
    if (this.#skips(TAG.object)) return this.#object(path);
    if (this.#skips(TAG.list)) return this.#list(path);
    if (this.#skips(TAG.bytes)) return copyBytes(this.#content());
    if (this.#skips(TAG.omittedBytes)) return this.#standIn(this.#count(), this.#count());
    if (this.#unchanged > 0) this.#unchanged--;
    else path.last = this.#scalar(path.last);
    return path.last;
  }

  #object(path: PathMemory): object {
    const object: Record<string, unknown> = {};
    let before: PathMemory | undefined;
    while (!this.#skips(TAG.end)) {
      if (this.#skips(TAG.name)) path.expect(String(this.#scalar(undefined)), before);
      const field = before === undefined ? path.first : before.next;
      if (field === undefined) throw new RangeError("a field has no name");
      object[field.name] = this.#value(field);
      before = field;
    }
    return object;
  }

  #list(path: PathMemory): readonly unknown[] {
    const list: unknown[] = [];
    while (!this.#skips(TAG.end)) list.push(this.#value(path));
    return list;
  }

  #scalar(last: unknown): unknown {
    const tag = this.#view.getUint8(this.#take(1));
    if (tag > TAG.unchangedMax) return Number(last) + (tag - TAG.deltaZero);
    if (tag >= TAG.unchanged) {
      this.#unchanged = tag - TAG.unchanged;
      return last;
    }
    switch (tag) {
      case TAG.undefined:
        return undefined;
      case TAG.false:
      case TAG.true:
        return tag === TAG.true;
      case TAG.emptyList:
        return EMPTY_LIST;
      case TAG.uint32:
        return this.#view.getUint32(this.#take(4), true);
      case TAG.float64:
        return this.#view.getFloat64(this.#take(8), true);
      case TAG.newText:
        this.#texts.push(decoder.decode(this.#content()));
        return this.#texts.at(-1);
      case TAG.knownText:
        return this.#texts[this.#count()];
      default:
        throw new RangeError(`unknown value tag ${tag}`);
    }
  }

  #count(): number {
    return Number(this.#scalar(0)) >>> 0;
  }

  #content(): Uint8Array {
    return this.#block.subarray(this.#take(this.#count()), this.#at);
  }

  /** Consumes the tag if it comes next, and returns whether it did. */
  #skips(tag: number): boolean {
    if (this.#unchanged > 0 || this.#block[this.#at] !== tag) return false;
    this.#at++;
    return true;
  }

  #take(count: number): number {
    this.#at += count;
    if (this.#at > this.#block.length) throw new RangeError("a block has a truncated record");
    return this.#at - count;
  }
}
