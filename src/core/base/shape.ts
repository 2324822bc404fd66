import { present } from "./assert.ts";
import { FieldReader, FieldWriter, LayoutError } from "./layout.ts";

/** The binary layout of a type, declared once for both directions. Readers throw LayoutError. */
export interface Shape<Value> {
  write(writer: FieldWriter, value: Value): void;
  read(reader: FieldReader): Value;
}

export type FieldShapes<Value> = { readonly [Name in keyof Value]-?: Shape<Value[Name]> };

/** A non-negative safe integer. */
export const WHOLE: Shape<number> = {
  write: (writer, value) => void writer.safeInteger(value),
  read: (reader) => reader.safeInteger(),
};

export const BOOLEAN: Shape<boolean> = {
  write: (writer, value) => void writer.u8(value ? 1 : 0),
  read: (reader) => reader.u8() === 1,
};

/** Read as a view of the encoded bytes. */
export const BYTES: Shape<Uint8Array> = {
  write: (writer, value) => void writer.bytes(value),
  read: (reader) => reader.bytes(),
};

export const TEXT: Shape<string> = {
  write: (writer, text) => void writer.text(text),
  read: (reader) => reader.text(),
};

/** An enum, stored as its index. Only append to the list. */
export function oneOf<Name>(names: readonly Name[]): Shape<Name> {
  return {
    write: (writer, name) => void writer.u8(names.indexOf(name)),
    read: (reader) => reader.choice(names),
  };
}

/** Narrows a shape to the values that pass a check. `what` names them in the error. */
export function checked<Value, Narrow extends Value = Value>(
  shape: Shape<Value>,
  isValid: (value: Value) => boolean,
  what: string,
): Shape<Narrow> {
  return {
    write: shape.write,
    read: (reader) => {
      const value = shape.read(reader);
      if (!isValid(value)) throw new LayoutError(`${what} is out of range`);
      return value as Narrow;
    },
  };
}

export function optional<Value>(shape: Shape<Value>): Shape<Value | undefined> {
  return {
    write: (writer, value) => {
      BOOLEAN.write(writer, value !== undefined);
      if (value !== undefined) shape.write(writer, value);
    },
    read: (reader) => (BOOLEAN.read(reader) ? shape.read(reader) : undefined),
  };
}

export function listOf<Item>(shape: Shape<Item>): Shape<readonly Item[]> {
  return {
    write: (writer, items) => {
      writer.u32(items.length);
      for (const item of items) shape.write(writer, item);
    },
    read: (reader) => {
      const items: Item[] = [];
      for (let count = reader.u32(); count > 0; count--) items.push(shape.read(reader));
      return items;
    },
  };
}

/** An object. The order of its fields is part of the layout. */
export function struct<Value extends object>(fields: FieldShapes<Value>): Shape<Value> {
  const names = Object.keys(fields) as (keyof Value)[];
  return {
    write: (writer, value) => {
      for (const name of names) fields[name].write(writer, value[name]);
    },
    read: (reader) => {
      const value = {} as Value;
      for (const name of names) value[name] = fields[name].read(reader);
      return value;
    },
  };
}

/** A union whose members differ by `kind`. The order of the kinds is part of the layout: append only. */
export function variants<Value extends { readonly kind: string }>(
  byKind: { readonly [One in Value as One["kind"]]: FieldShapes<Omit<One, "kind">> },
): Shape<Value> {
  const cases = Object.entries(byKind).map(([kind, fields]) => ({
    kind,
    shape: struct<object>(fields as object),
  }));
  return {
    write: (writer, value) => {
      const index = cases.findIndex(({ kind }) => kind === value.kind);
      present(cases[index], "every kind has a shape").shape.write(writer.u8(index), value);
    },
    read: (reader) => {
      const { kind, shape } = reader.choice(cases);
      return { kind, ...shape.read(reader) } as Value;
    },
  };
}

export function encodeShape<Value>(shape: Shape<Value>, value: Value): Uint8Array {
  const writer = new FieldWriter();
  shape.write(writer, value);
  return writer.finish();
}

/** Returns the decoded value or a decoding error. */
export function decodeShape<Value extends object>(shape: Shape<Value>, bytes: Uint8Array): Value | string {
  try {
    const reader = new FieldReader(bytes);
    const value = shape.read(reader);
    reader.finish();
    return value;
  } catch (error) {
    if (error instanceof LayoutError) return error.message;
    throw error;
  }
}
