export type Json = string | number | boolean | null | readonly Json[] | JsonObject;
export interface JsonObject {
  readonly [field: string]: Json;
}

/** Incremented whenever a format change would make older readers misread a file. */
export const TRACE_VERSION = 1;

/** The first line that a process writes. A file has one header for each process that appended to it. */
export interface HeaderLine {
  readonly type: "trace";
  readonly version: number;
  /** Program and version. */
  readonly writer: string;
  /** The node whose steps follow. Absent if the trace covers several nodes. */
  readonly node?: string;
  /** The seed of a simulated run. */
  readonly seed?: number;
  /** Member names by number. */
  readonly members: Readonly<Record<string, string>>;
  readonly at: number;
  /** Wall time at `at`, ms since 1970; absent in a simulated run. */
  readonly wallMs?: number;
}

/** The wall-clock time at `at`, written periodically to align traces from different machines. */
export interface ClockLine {
  readonly type: "clock";
  readonly at: number;
  readonly wallMs: number;
}

/** One step of one group's replica. `docs/internals/FORMATS.md` lists the fields of each part. */
export interface StepLine {
  readonly type: "step";
  readonly at: number;
  readonly node: string;
  readonly group: number;
  readonly input: JsonObject;
  /** Empty effects are omitted. */
  readonly effects: JsonObject;
  readonly view: JsonObject;
}

/** Any other event: a log line, or a simulator action on the node. */
export interface EventLine {
  readonly type: "event";
  readonly at: number;
  /** A node, a client, or `lab`, `net`, `ops`. */
  readonly who: string;
  readonly kind: string;
  readonly detail: string;
}

/** Marks lines that were dropped because the disk could not keep up. */
export interface DroppedLine {
  readonly type: "dropped";
  readonly at: number;
  readonly count: number;
}

/** One line of a trace. `at` is in ms on a monotonic clock: the node's own, or virtual time. */
export type TraceLine = HeaderLine | ClockLine | StepLine | EventLine | DroppedLine;

/** A longer line is encoded again with shorter lists. */
export const TRACE_LINE_BYTES_MAX = 64 * 1024;

/** Encodes a line, including its newline. */
export function encodeTraceLine(line: TraceLine): string {
  return `${JSON.stringify(line)}\n`;
}

/** Why a text is not a valid trace line. Invalid JSON may be a truncated line. */
export interface UnreadLine {
  readonly reason: string;
  readonly kind: "no-json" | "unknown-type" | "wrong";
}

/** Parses a line without its newline, or returns the reason that it is invalid. */
export function parseTraceLine(text: string): TraceLine | UnreadLine {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return { reason: "it is not JSON", kind: "no-json" };
  }
  if (typeof value !== "object" || value === null) return { reason: "it is not an object", kind: "wrong" };
  const type: unknown = new Map<string, unknown>(Object.entries(value)).get("type");
  if (typeof type === "string" && !Object.hasOwn(FIELDS, type))
    return { reason: `its type '${type}' is unknown`, kind: "unknown-type" };
  const wrong = wrongField(value);
  return wrong === undefined ? (value as TraceLine) : { reason: wrong, kind: "wrong" };
}

type FieldType = "number" | "string" | "object";

/** The fields that readers rely on. */
const FIELDS: Readonly<Record<TraceLine["type"], Readonly<Record<string, FieldType>>>> = {
  trace: { version: "number", writer: "string", members: "object", at: "number" },
  clock: { at: "number", wallMs: "number" },
  step: { at: "number", node: "string", group: "number", input: "object", effects: "object", view: "object" },
  event: { at: "number", who: "string", kind: "string", detail: "string" },
  dropped: { at: "number", count: "number" },
};

function wrongField(line: object): string | undefined {
  const fields = new Map<string, unknown>(Object.entries(line));
  const type = fields.get("type");
  const wanted = Object.entries(FIELDS).find(([known]) => known === type)?.[1];
  if (wanted === undefined) return "its type is not a string";
  for (const [name, fieldType] of Object.entries(wanted)) {
    const value = fields.get(name);
    if (typeof value !== fieldType || value === null) return `its ${name} is not of type ${fieldType}`;
  }
  if (type === "trace" && fields.get("version") !== TRACE_VERSION) {
    return `the trace has version ${String(fields.get("version"))}, but this kvd reads version ${TRACE_VERSION}`;
  }
  return undefined;
}
