import type protobuf from "protobufjs/minimal.js";
import { assert } from "../../base/assert.ts";
import type { Fields } from "../../kv/arguments/fields.ts";
import { limitFields } from "../fields.ts";
import type { Scalar } from "../scalars.ts";
import { CODECS, type Codec } from "./field-codecs.ts";

interface Placed {
  readonly name: string;
  readonly title: string;
  readonly number: number;
  readonly codec: Codec<unknown>;
  readonly isOptional: boolean;
}

/** Encodes and decodes a message's declared fields, in field number order. */
export class DeclaredFields {
  readonly #fields: readonly Placed[];
  /** Indexed by field number, with gaps. */
  readonly #scalars: (Scalar | undefined)[] = [];
  readonly #empty: unknown[] = [];
  readonly #countMax: number;

  /** The fields in `options` may be absent from the message. */
  constructor(fields: Fields, options: Fields = {}) {
    this.#fields = Object.entries({ ...fields, ...options }).map(([name, { type, number, title }]) => {
      const codec = CODECS[type] as Codec<unknown>;
      for (const [index, scalar] of codec.scalars.entries()) {
        assert(this.#scalars[number + index] === undefined, `number ${number + index} has two fields`);
        this.#scalars[number + index] = scalar;
        this.#empty[number + index] = scalar.empty;
      }
      return { name, title, number, codec, isOptional: name in options };
    });
    this.#countMax = Math.max(0, ...this.#fields.map(({ codec }) => codec.fieldsMax ?? 0));
  }

  encode(message: object, writer: protobuf.Writer): protobuf.Writer {
    const values = message as Readonly<Record<string, unknown>>;
    const sent = this.#empty.slice();
    for (const { name, number, codec } of this.#fields) {
      const value = values[name];
      if (value === undefined) continue;
      const scalars = codec.toScalars(value);
      for (let index = 0; index < scalars.length; index++) sent[number + index] = scalars[index];
    }
    for (let number = 1; number < sent.length; number++) {
      const scalar = this.#scalars[number];
      if (scalar !== undefined) scalar.write(writer, number * 8 + scalar.wireType, sent[number]);
    }
    return writer;
  }

  /** Decodes the fields into `made` and returns it. Throws MalformedError for invalid input. */
  decode(reader: protobuf.Reader, made: Record<string, unknown>): object {
    if (this.#countMax > 0) limitFields(reader, this.#countMax);
    return this.take(this.receive(reader), made);
  }

  /** Reads the last value of each field number. Skips unknown fields, which a later version may have added. */
  receive(reader: protobuf.Reader): readonly unknown[] {
    const received = this.#empty.slice();
    while (reader.pos < reader.len) {
      const tag = reader.tag();
      const [number, wireType] = [tag >>> 3, tag & 7];
      const scalar = this.#scalars[number];
      if (scalar !== undefined && (scalar.wireType === wireType || scalar.otherWireType === wireType))
        received[number] = scalar.read(reader, received[number], wireType);
      else reader.skipType(wireType, 0, number);
    }
    return received;
  }

  /** Adds the declared fields to `made`. `received` may hold other fields as well. */
  take(received: readonly unknown[], made: Record<string, unknown>): object {
    for (const { name, title, number, codec, isOptional } of this.#fields) {
      const { length } = codec.scalars;
      const scalars = length === 1 ? [received[number]] : received.slice(number, number + length);
      const value = codec.fromScalars(scalars, title);
      if (value !== undefined || !isOptional) made[name] = value;
    }
    return made;
  }
}
