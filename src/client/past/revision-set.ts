import { ROOT_GROUP } from "../../core/base/ids.ts";
import { misuse, shown } from "../arguments/misuse.ts";

/** More spans than this might not fit on a command line. */
const SPANS_MAX = 2_000;
const SPAN = /^(?:(\d{1,9})=)?(\d{1,16})(?:-(\d{1,16}))?$/;

interface Span {
  readonly group: number;
  readonly first: number;
  readonly last: number;
}

/** A set of revisions across groups. Formatted as `42-45,47`; `2=611` denotes revision 611 of group 2. */
export class RevisionSet {
  #spans: readonly Span[] = [];

  /** Throws `bad_request` if the text is malformed. */
  static parse(text: string): RevisionSet {
    const set = new RevisionSet();
    set.#spans = String(text)
      .split(",")
      .map((part) => {
        const [, group = ROOT_GROUP, first, last = first] = SPAN.exec(part.trim()) ?? [];
        const span = { group: Number(group), first: Number(first), last: Number(last) };
        if (span.first <= span.last) return span;
        throw misuse(`only is ${shown(text)}; expected revisions such as 42-45,47`);
      });
    return set;
  }

  has(group: number, revision: number): boolean {
    return this.#spans.some(
      (span) => span.group === group && span.first <= revision && revision <= span.last,
    );
  }

  add(group: number, revision: number): void {
    if (this.#spans.length > SPANS_MAX) return;
    const touches = (span: Span): boolean =>
      span.group === group && span.first <= revision + 1 && revision - 1 <= span.last;
    const ends = [revision, ...this.#spans.filter(touches).flatMap(({ first, last }) => [first, last])];
    const joined = { group, first: Math.min(...ends), last: Math.max(...ends) };
    this.#spans = [...this.#spans.filter((span) => !touches(span)), joined];
  }

  /** Undefined if the set is empty or too fragmented to track. */
  get text(): string | undefined {
    if (this.#spans.length === 0 || this.#spans.length > SPANS_MAX) return undefined;
    const textOf = ({ group, first, last }: Span): string =>
      `${group === ROOT_GROUP ? "" : `${group}=`}${first}${last === first ? "" : `-${last}`}`;
    return this.#spans.map(textOf).join(",");
  }
}
