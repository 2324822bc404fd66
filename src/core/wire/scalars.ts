import type protobuf from "protobufjs/minimal.js";
import { EMPTY_BYTES } from "../base/bytes.ts";

/** One protobuf field. As in proto3, an empty value is not sent. */
export interface Scalar<Value = unknown> {
  /** The protobuf wire type: 0 for varint, 1 for 64-bit, 2 for length-delimited. */
  readonly wireType: 0 | 1 | 2;
  /** A second wire type that the decoder accepts. */
  readonly otherWireType?: 0 | 1 | 2;
  readonly empty: Value;
  /** `tag` contains the field number and wire type. */
  write(writer: protobuf.Writer, tag: number, value: Value): void;
  /** `before` is the value from an earlier occurrence of the field in the message. */
  read(reader: protobuf.Reader, before: Value, wireType: number): Value;
}

export const BYTES: Scalar<Uint8Array> = {
  wireType: 2,
  empty: EMPTY_BYTES,
  write: (writer, tag, value) => {
    if (value.length > 0) writer.uint32(tag).bytes(value);
  },
  read: (reader) => reader.bytes(),
};

export const DOUBLE: Scalar<number> = {
  wireType: 1,
  empty: 0,
  write: (writer, tag, value) => {
    if (!Object.is(value, 0)) writer.uint32(tag).double(value);
  },
  read: (reader) => reader.double(),
};

export const UINT32: Scalar<number> = {
  wireType: 0,
  empty: 0,
  write: (writer, tag, value) => {
    if (value !== 0) writer.uint32(tag).uint32(value);
  },
  read: (reader) => reader.uint32(),
};

export const BOOL: Scalar<boolean> = {
  wireType: 0,
  empty: false,
  write: (writer, tag, value) => {
    if (value) writer.uint32(tag).bool(value);
  },
  read: (reader) => reader.bool(),
};

export const TEXT: Scalar<string> = {
  wireType: 2,
  empty: "",
  write: (writer, tag, value) => {
    if (value !== "") writer.uint32(tag).string(value);
  },
  read: (reader) => reader.stringVerify(),
};

export const MANY_BYTES: Scalar<readonly Uint8Array[]> = {
  wireType: 2,
  empty: [],
  write: (writer, tag, values) => {
    for (const value of values) writer.uint32(tag).bytes(value);
  },
  read: (reader, before) => added(before, reader.bytes()),
};

export const DOUBLES: Scalar<readonly number[]> = {
  wireType: 2,
  otherWireType: 1,
  empty: [],
  write: (writer, tag, values) => {
    if (values.length > 0) writer.uint32(tag).doubles(values as number[]);
  },
  read: (reader, before, wireType) =>
    wireType === 1 ? added(before, reader.double()) : reader.doubles(added(before)),
};

/** The part of a generated type that a nested message needs. */
interface Inner<Properties> {
  encode(message: Properties, writer: protobuf.Writer): protobuf.Writer;
  decode(
    reader: protobuf.Reader,
    length: number,
    end: undefined,
    depth: number,
    target?: Properties,
  ): Properties;
}

/** An optional nested message. If it occurs twice, the two are merged. */
export function message<Properties>(body: Inner<Properties>): Scalar<Properties | undefined> {
  return {
    wireType: 2,
    empty: undefined,
    write: (writer, tag, value) => {
      if (value !== undefined) body.encode(value, writer.uint32(tag).fork()).ldelim();
    },
    read: (reader, before) => body.decode(reader, reader.size(), undefined, 1, before),
  };
}

export function messages<Properties>(body: Inner<Properties>): Scalar<readonly Properties[]> {
  return {
    wireType: 2,
    empty: [],
    write: (writer, tag, values) => {
      for (const value of values) body.encode(value, writer.uint32(tag).fork()).ldelim();
    },
    read: (reader, before) => added(before, body.decode(reader, reader.size(), undefined, 1)),
  };
}

/** Appends to the list in place. An empty list is replaced instead, because all messages share it. */
function added<Value>(list: readonly Value[], ...values: readonly Value[]): Value[] {
  const own = list.length === 0 ? [] : (list as Value[]);
  own.push(...values);
  return own;
}
