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

interface ZodSchema<Value> {
  safeParseAsync(input: unknown): Promise<{ readonly data: Value; readonly error?: Validation<Value> }>;
}

const ISSUES_MAX = 5;
const HIDDEN = "the reason may quote a value, so it needs showValues: true";

/**
 * The function that applies a schema. Unless `showsValues`, its errors have nothing that the schema wrote, because validators
 * quote their input. Throws `bad_request` if the argument is no schema.
 */
export function parserOf<Value>(
  schema: Schema<Value>,
  showsValues: boolean,
): (input: unknown) => Promise<Value> {
  const validate = validatorOf(schema);
  return async (input) => {
    const result = await Promise.try(validate, input).catch((error: unknown) => {
      throw showsValues ? error : new Error(`the schema threw an error; ${HIDDEN}`);
    });
    if (result.issues === undefined) return result.value;
    const issues = result.issues.slice(0, ISSUES_MAX);
    if (!showsValues)
      throw new Error(
        `the schema rejects ${issues.map((issue) => nameIn(issue) || "it").join(", ")}; ${HIDDEN}`,
      );
    const texts = issues.map((issue) => [nameIn(issue), issue.message].filter(Boolean).join(": "));
    throw new Error(texts.join("; "), { cause: result.issues });
  };
}

function validatorOf<Value>(schema: Schema<Value>): StandardSchema<Value>["~standard"]["validate"] {
  // An ArkType schema is also a function, but one that returns its errors.
  const standard = (schema as Partial<StandardSchema<Value>> | undefined)?.["~standard"];
  if (standard === undefined) {
    if (typeof schema === "function") return async (input) => ({ value: await schema(input) });
    throw misuse(`schema is ${shown(schema)}; expected a Standard Schema, such as one of zod, or a function`);
  }
  if (!("safeParseAsync" in schema)) return (input) => standard.validate(input);
  // The `validate` of zod 4.0 to 4.6 abandons the promise of an async check, whose rejection then ends the process.
  return async (input) => {
    const { data, error } = await (schema as ZodSchema<Value>).safeParseAsync(input);
    return error ?? { value: data };
  };
}

function nameIn({ path = [] }: SchemaIssue): string {
  return Array.from(path, (part) => String(typeof part === "object" ? part.key : part)).join("/");
}
