import type protobuf from "protobufjs/minimal.js";
import { encodeShape, type Shape } from "../base/shape.ts";
import {
  amountField,
  ballotField,
  countField,
  nodeField,
  positiveField,
  shapeField,
  sizedField,
  slotField,
  textField,
  usedBallotField,
  wordField,
  wordNumber,
} from "./fields.ts";
import { NAME_CHARACTERS_MAX } from "./leader-hint.ts";
import { type Body, encodePayload, type PayloadCodec } from "./payload.ts";

// kvd.proto defines the layout, and the generated code reads and writes it. A declaration adds a check for each
// field of kvd's own type, and the compiler asks for all of them. README.md says which messages are written by hand.

/** Decodes one field from the message field of the same name, or from the entire `body`. Throws MalformedError. */
export interface Check<Sent, Value, Body = unknown> {
  (sent: Sent, body: Body): Value;
  /** Converts the value to message fields. By default it is sent unchanged. */
  write?(value: Value, name: string): object | undefined;
  readonly isOptional?: true;
}

/** Absent fields decode to their zero value. Only a nested message may be null. */
export type Decoded<Body> = {
  readonly [Name in keyof Body]-?: NonNullable<Body[Name]> extends
    | number
    | string
    | boolean
    | ArrayLike<unknown>
    ? NonNullable<Body[Name]>
    : Body[Name];
};

export type Checks<Body, Made> = {
  readonly [Name in keyof Made]-?: Check<
    Name extends keyof Body ? Decoded<Body>[Name] : unknown,
    Made[Name],
    Decoded<Body>
  >;
};

/** Converts between a generated message and kvd's own type. */
export function declaredMessage<Body extends object, Made extends object>(checks: Checks<Body, Made>) {
  const fields = Object.entries(checks as Record<string, Check<unknown, unknown>>);
  return {
    /** `body` must come from the generated decoder. */
    read(body: Body): Made {
      const made: Record<string, unknown> = {};
      for (const [name, check] of fields) {
        const value = check(body[name as keyof Body], body);
        if (value !== undefined || !check.isOptional) made[name] = value;
      }
      return made as Made;
    },
    write(made: Made): Body {
      const body: Record<string, unknown> = {};
      for (const [name, check] of fields) {
        const value = made[name as keyof Made];
        if (check.write === undefined) body[name] = value;
        else Object.assign(body, check.write(value, name));
      }
      return body as Body;
    },
  };
}

/** A generated message type. */
export type Generated<Properties> = Body<Properties> & {
  decode(reader: protobuf.Reader): NoInfer<Properties>;
};

/** Declares a whole payload. `type` is its first byte, and `read` reads what follows. */
export function declaredPayload<Made extends object, Properties extends object>(
  type: number,
  message: Generated<Properties>,
  checks: NoInfer<Checks<Properties, Made>>,
): PayloadCodec<Made> {
  const { read, write } = declaredMessage<Properties, Made>(checks);
  return {
    type,
    encode: (made) => encodePayload(type, message, write(made)),
    read: (reader) => read(message.decode(reader)),
  };
}

// `title` is the field name used in error messages.

export const unchecked = <Value>(value: Value): Value => value;
export const count = (title: string) => (value: number) => countField(value, title);
export const positive = (title: string) => (value: number) => positiveField(value, title);
export const amount = (title: string) => (value: number) => amountField(value, title);
export const slot = (title: string) => (value: number) => slotField(value, title);
export const ballot = (title: string) => (value: number) => ballotField(value, title);
export const usedBallot = (title: string) => (value: number) => usedBallotField(value, title);
export const nodeId = (title: string) => (value: number) => nodeField(value, title);
export const sized = (title: string, length: number) => (value: Uint8Array) =>
  sizedField(value, length, title);

export function text(title: string, charactersMax = NAME_CHARACTERS_MAX): Check<string, string> {
  return (value) => textField(value, charactersMax, title);
}

/** One of `words`, encoded as a number. */
export function word<Word extends string>(title: string, words: readonly Word[]): Check<number, Word> {
  return mapped(
    (value) => wordField(words, value, title),
    (value) => wordNumber(words, value),
  );
}

/** A bytes field encoded with the given shape. */
export function shaped<Value extends object>(shape: Shape<Value>): Check<Uint8Array, Value> {
  return mapped(
    (bytes) => shapeField(shape, bytes),
    (value) => encodeShape(shape, value),
  );
}

/** A list of nested messages. */
export function each<Sent, Value>(item: {
  read(sent: Sent): Value;
  write(value: Value): Sent;
}): Check<readonly Sent[], readonly Value[]> {
  return mapped(
    (list) => list.map(item.read),
    (list) => list.map(item.write),
  );
}

/** A field with a different representation on the wire. */
export function mapped<Sent, Value>(
  read: (sent: Sent) => Value,
  write: (value: Value) => NoInfer<Sent>,
): Check<Sent, Value> {
  return Object.assign((sent: Sent) => read(sent), {
    write: (value: Value, name: string) => ({ [name]: write(value) }),
  });
}

/** A field that has a different name on the wire, or spans several fields. `read` receives the whole message. */
export function converted<Body, Value>(
  read: (body: Body) => Value,
  write: (value: Value) => object | undefined,
): Check<unknown, Value, Body> {
  return Object.assign((_sent: unknown, body: Body) => read(body), { write });
}

/** A field that is omitted if it is empty or if `check` returns undefined. */
export function optional<Sent, Value, Body>(
  check: Check<Sent, Value, Body>,
): Check<Sent | null | undefined, Value | undefined, Body> {
  const { write } = check;
  return Object.assign(
    (sent: Sent | null | undefined, body: Body) => (isEmpty(sent) ? undefined : check(sent as Sent, body)),
    { isOptional: true } as const,
    write && {
      write: (value: Value | undefined, name: string) =>
        value === undefined ? undefined : write(value, name),
    },
  );
}

function isEmpty(sent: unknown): boolean {
  return (
    sent === null || sent === 0 || sent === false || (sent as ArrayLike<unknown> | undefined)?.length === 0
  );
}

/** A boolean that is either true or omitted. */
export const FLAG = optional((_sent: boolean) => true as const);
