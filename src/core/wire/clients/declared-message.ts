import { encodeShape, type Shape } from "../../base/shape.ts";
import { amountField, countField, positiveField, slotField, textField } from "../fields.ts";
import { NAME_CHARACTERS_MAX } from "../leader-hint.ts";
import { shapeField } from "./shard-codec.ts";

// kvd.proto says where each field lies, and the generated code reads and writes it. A declaration adds a check for each
// field of kvd's own type, and the compiler asks for all of them. The messages of gets, ranges and changes spell their
// fields out instead, which is faster.

/** Makes one field from the message's field of the same name, or from its whole `body`. Throws MalformedError. */
export interface Check<Sent, Value, Body = unknown> {
  (sent: Sent, body: Body): Value;
  /** The message's fields for this value. By default it is sent as it is. */
  write?(value: NonNullable<Value>, name: string): object;
}

/** The decoder gives an absent field its empty value. Only a nested message may be null. */
export type Decoded<Body> = {
  readonly [Name in keyof Body]-?: NonNullable<Body[Name]> extends
    | number
    | string
    | boolean
    | ArrayLike<unknown>
    ? NonNullable<Body[Name]>
    : Body[Name];
};

/** If a check returns undefined, its field is left out. */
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
        if (value !== undefined) made[name] = value;
      }
      return made as Made;
    },
    write(made: Made): Body {
      const body: Record<string, unknown> = {};
      for (const [name, check] of fields) {
        const value = made[name as keyof Made];
        if (check.write === undefined) body[name] = value;
        else if (value !== undefined && value !== null) Object.assign(body, check.write(value, name));
      }
      return body as Body;
    },
  };
}

// Each `title` names the field in the reason for a refusal.

export const unchecked = <Value>(value: Value): Value => value;
export const count = (title: string) => (value: number) => countField(value, title);
export const positive = (title: string) => (value: number) => positiveField(value, title);
export const amount = (title: string) => (value: number) => amountField(value, title);
export const slot = (title: string) => (value: number) => slotField(value, title);

export function text(title: string, charactersMax = NAME_CHARACTERS_MAX): Check<string, string> {
  return (value) => textField(value, charactersMax, title);
}

/** A field that travels as bytes, in the encoding of its shape. */
export function shaped<Value extends object>(shape: Shape<Value>): Check<Uint8Array, Value> {
  const write = (value: Value, name: string) => ({ [name]: encodeShape(shape, value) });
  return Object.assign((bytes: Uint8Array) => shapeField(shape, bytes), { write });
}

/** A field that has another name or form in the message. `read` gets the whole message. */
export function converted<Body, Value>(
  read: (body: Body) => Value,
  write: (value: NonNullable<Value>) => object,
): Check<unknown, Value, Body> {
  return Object.assign((_sent: unknown, body: Body) => read(body), { write });
}
