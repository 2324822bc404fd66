/** A message field in etcd.proto. `Name` is the union of all message names. */
export type Field<Name> = {
  /** The property's name in TypeScript, which JSON requests may use too. */
  readonly name: string;
  /** The name in etcd.proto, which JSON responses use. */
  readonly wireName: string;
  readonly id: number;
  readonly isRepeated: boolean;
  /** At most one field of a oneof is set, and it is sent even when it holds the default. */
  readonly oneof?: string;
} & (
  | { readonly kind: "bool" | "bytes" | "string" }
  /** JSON encodes 32-bit integers as numbers, and larger ones as strings. */
  | { readonly kind: "number" | "bigint"; readonly isSigned: boolean; readonly is32Bits?: true }
  /** `names` is indexed by the number on the wire. */
  | { readonly kind: "enum"; readonly names: readonly string[] }
  | { readonly kind: "message"; readonly type: Name }
);

export interface Method<Name> {
  readonly service: string;
  readonly name: string;
  /** The gRPC path, such as `/etcdserverpb.KV/Range`. */
  readonly path: string;
  /** The paths in the JSON gateway, below `/v3`. */
  readonly jsonPaths: readonly string[];
  readonly request: Name;
  readonly response: Name;
  readonly streams: "none" | "responses" | "both";
}

/** An outgoing message. Omitted fields, at any depth, take their default values. */
export type Sparse<Value> = Value extends Uint8Array | string | number | bigint | boolean | undefined
  ? Value
  : Value extends readonly (infer Item)[]
    ? readonly Sparse<Item>[]
    : { readonly [Key in keyof Value]?: Sparse<Value[Key]> | undefined };
