// Converts YAML to JSON. The parser decides what each scalar is, but its text stays as written: a YAML loader would turn `1.10`
// into 1.1, and `007` into 7.
import {
  type Alias,
  Composer,
  type CST,
  type Document,
  isAlias,
  isMap,
  isPair,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  type Node,
  Parser,
  type Scalar,
  visit,
  type YAMLError,
  type YAMLMap,
} from "yaml";
import { usageError } from "../../core/base/program-error.ts";
import { DEPTH_MAX } from "../../core/kv/arguments/json-grammar.ts";

const CHARACTERS_MAX = 4 * 1024 * 1024;
/** The parser needs up to 300 bytes for each token. A line such as `  name: value` has eight. */
const TOKENS_MAX = 1_000_000;
/** A few lines of aliases can stand for billions of values. Each value counts with its JSON text, and with `NODE_WEIGHT`. */
const EXPANDED_BYTES_MAX = 16 * CHARACTERS_MAX;
const NODE_WEIGHT = 28;
/** With a tag such as `!vault`, the text is not the value. */
const TAG_CODES = ["TAG_RESOLVE_FAILED", "BAD_COLLECTION_TYPE"];
/** These messages quote the input, which may be a secret. */
const QUOTING_CODES = ["BAD_DIRECTIVE", "BAD_DQ_ESCAPE", "BAD_SCALAR_START", "UNEXPECTED_TOKEN"];
const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

/** Null stands for an omitted key or value. */
type Part = Node | null;
type Report = (source: unknown, code: string, message: string, isWarning?: boolean) => void;

/** Throws a usage error that names the line. */
export function jsonOfYaml(text: string, splitsLists: boolean): Buffer {
  if (text.length > CHARACTERS_MAX)
    throw usageError(
      `the input exceeds ${CHARACTERS_MAX} characters, the limit for YAML: convert it to JSON`,
    );
  const lines = new LineCounter();
  const refusal = (offset: number, reason: string): Error =>
    usageError(`line ${lines.linePos(offset).line}: ${reason}`);
  // The parser's own duplicate key check takes quadratic time.
  const composer = new Composer({ merge: true, uniqueKeys: false });
  // It cannot stop at an error, and would keep millions. So it gets only the first of each kind.
  const kinds = new Set<string>();
  const isFirst = (kind: string): boolean => kinds.size < kinds.add(kind).size;
  const report: Report = composer["onError"];
  composer["onError"] = (...error: Parameters<Report>) =>
    isFirst(`${error[1]} ${error[3]}`) && report(...error);
  const syntax = syntaxOf(text, lines, refusal).filter(({ type }) => type !== "error" || isFirst(type));
  const [first, second] = composer.compose(syntax).filter(({ contents, errors, warnings }) => {
    const error = errors[0] ?? warnings.find(({ code }) => TAG_CODES.includes(code));
    if (error !== undefined) throw refusal(error.pos[0], reasonOf(error));
    return !isOmitted(contents);
  });
  if (second !== undefined)
    throw refusal(
      second.range[0],
      "a second document begins here: to store the file whole, apply its directory; or split it, and pass the parts that you need as layers",
    );
  if (first === undefined) return Buffer.from("{}");
  return new Converter(first, splitsLists, (node, reason) => refusal(node?.range?.[0] ?? 0, reason)).json;
}

/** Checks the limits as it reads, because the parser itself would run out of memory or stack. */
function* syntaxOf(
  text: string,
  lines: LineCounter,
  refusal: (offset: number, reason: string) => Error,
): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  let count = 0;
  for (const token of new Lexer().lex(text)) {
    yield* parser.next(token);
    if (++count > TOKENS_MAX)
      throw refusal(
        parser.offset,
        `the input exceeds ${TOKENS_MAX} tokens, the limit for YAML: convert it to JSON`,
      );
    // The stack also has the document and a scalar.
    if (parser.stack.length > DEPTH_MAX + 2)
      throw refusal(parser.offset, `the nesting exceeds ${DEPTH_MAX} levels`);
  }
  yield* parser.end();
}

function reasonOf({ code, message }: YAMLError): string {
  if (TAG_CODES.includes(code)) return "this tag is not supported: if the ! is text, put the value in quotes";
  const problem = QUOTING_CODES.includes(code) ? "Unexpected text or escape" : message;
  return `${problem}; check the indentation and quotes of this line and its neighbors`;
}

function isOmitted(node: Part): boolean {
  return node === null || (isScalar(node) && node.type === "PLAIN" && node.source === "");
}

class Converter {
  /** The parser's own lookup reads the whole document for each alias. */
  readonly #targets = new Map<Alias, Exclude<Node, Alias>>();
  readonly #refusal: (node: Part, reason: string) => Error;
  readonly #splitsLists: boolean;
  /** Outside the heap, which the document can fill. Only the pages that are written take memory. */
  readonly #bytes = Buffer.allocUnsafe(EXPANDED_BYTES_MAX);
  #length = 0;
  #nodes = 0;

  constructor(document: Document, splitsLists: boolean, refusal: (node: Part, reason: string) => Error) {
    this.#splitsLists = splitsLists;
    this.#refusal = refusal;
    const anchors = new Map<string, Exclude<Node, Alias>>();
    visit(document, {
      Node: (_, node) => {
        if (isAlias(node)) {
          const target = anchors.get(node.source);
          if (target === undefined)
            throw refusal(node, "this alias has no anchor: if it is text, put it in quotes");
          this.#targets.set(node, target);
        } else if (isSeq(node) && node.items.some(isPair))
          throw refusal(node, "a list of pairs is not supported: write a map");
        else if (node.anchor !== undefined && isOmitted(node))
          throw refusal(node, "this anchor has no value: if the & is text, put the value in quotes");
        else if (node.anchor !== undefined) anchors.set(node.anchor, node);
      },
    });
    this.#convert(document.contents, 0, false);
  }

  get json(): Buffer {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Inside a value that is stored as JSON text, `False` has to become `false`. */
  #convert(part: Part, depth: number, isInJson: boolean): void {
    const node = this.#resolved(part, depth);
    if (node === null || isScalar(node))
      return this.#write(node ? jsonOfScalar(node, isInJson) : "null", part);
    this.#write(isMap(node) ? "{" : "[", part);
    let comma = "";
    for (const [name, value] of isMap(node) ? this.#membersOf(node, depth) : node.items.entries()) {
      this.#write(isMap(node) ? `${comma}${JSON.stringify(name)}:` : comma, part);
      this.#convert(value as Part, depth + 1, isMap(node) ? isInJson : !this.#splitsLists);
      comma = ",";
    }
    this.#write(isMap(node) ? "}" : "]", part);
  }

  #write(text: string, part: Part): void {
    if (this.#length + Buffer.byteLength(text) + this.#nodes * NODE_WEIGHT > EXPANDED_BYTES_MAX)
      throw this.#refusal(part, "the aliases expand to too much data: use fewer, or write the values out");
    this.#length += this.#bytes.write(text, this.#length);
  }

  /** A map's own members override those that it merges with `<<`, and an earlier merge overrides a later one. */
  #membersOf({ items }: YAMLMap, depth: number): ReadonlyMap<string, Part> {
    const members = new Map<string, Part>();
    const merged: Part[] = [];
    for (const { key: part, value } of items as { key: Part; value: Part }[]) {
      const key = this.#resolved(part, depth);
      if (!isScalar(key))
        throw this.#refusal(part, "a name must be text: if {{ }} is part of a value, put it in quotes");
      if (typeof key.value === "symbol") merged.push(value);
      else if (members.has(textOf(key)))
        throw this.#refusal(part, `${textOf(key)} is given twice: remove one`);
      else members.set(textOf(key), value);
    }
    for (const part of merged) {
      const node = this.#resolved(part, depth + 1);
      for (const one of node === null || isScalar(node) || isMap(node) ? [node] : node.items) {
        const map = this.#resolved(one as Part, depth + 1);
        if (!isMap(map)) throw this.#refusal(part, "<< can merge only maps");
        for (const [name, value] of this.#membersOf(map, depth + 1))
          if (!members.has(name)) members.set(name, value);
      }
    }
    return members;
  }

  #resolved(part: Part, depth: number): Exclude<Part, Alias> {
    const node = isAlias(part) ? (this.#targets.get(part) ?? null) : part;
    this.#nodes++;
    // A merge visits nodes without writing any.
    this.#write("", part);
    if (depth >= DEPTH_MAX)
      throw this.#refusal(part, `the nesting exceeds ${DEPTH_MAX} levels, or an alias refers to itself`);
    return node;
  }
}

function jsonOfScalar(scalar: Scalar, isInJson: boolean): string {
  const { value } = scalar;
  if (value === null || (typeof value === "boolean" && isInJson)) return `${value}`;
  if (value instanceof Uint8Array) return JSON.stringify({ value_b64: value.toBase64() });
  const text = textOf(scalar);
  return typeof value === "number" && JSON_NUMBER.test(text) ? text : JSON.stringify(text);
}

function textOf({ source = "" }: Scalar): string {
  return source;
}
