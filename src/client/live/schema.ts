import { misuse, shown } from "../arguments/misuse.ts";

/** The part of the Standard Schema interface that kvd uses. zod, valibot and ArkType implement it. */
export interface StandardSchema<Value> {
  readonly "~standard": {
    readonly validate: (input: unknown) => Validation<Value> | Promise<Validation<Value>>;
    readonly types?: { readonly output: Value } | undefined;
  };
}

export type Validation<Value> =
  { readonly value: Value; readonly issues?: undefined } | { readonly issues: readonly SchemaIssue[] };

export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** A Standard Schema, or a function that returns the value to use, and throws if its input is invalid. */
export type Schema<Value> = StandardSchema<Value> | ((input: unknown) => Value | Promise<Value>);

const ISSUES_MAX = 5;

/** The function that applies a schema. Throws `bad_request` if the argument is no schema. */
export function parserOf<Value>(schema: Schema<Value>): (input: unknown) => Value | Promise<Value> {
  // An ArkType schema is also a function, but one that returns its errors.
  const standard = (schema as Partial<StandardSchema<Value>> | undefined)?.["~standard"];
  if (standard === undefined) {
    if (typeof schema === "function") return schema;
    throw misuse(`schema is ${shown(schema)}; expected a Standard Schema, such as one of zod, or a function`);
  }
  return async (input) => {
    const result = await standard.validate(input);
    if (result.issues === undefined) return result.value;
    throw new Error(result.issues.slice(0, ISSUES_MAX).map(issueText).join("; "), { cause: result.issues });
  };
}

function issueText({ message, path = [] }: SchemaIssue): string {
  const names = Array.from(path, (part) => String(typeof part === "object" ? part.key : part));
  return names.length === 0 ? message : `${names.join("/")}: ${message}`;
}
