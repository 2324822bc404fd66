import { badRequest } from "../http/http-error.ts";
import { JsonFields } from "../http/json-fields.ts";
import { type Parameter, Parameters } from "../http/parameters.ts";
import type { Input } from "../http/route.ts";

/** Whether the query has one of these parameters, as text or in base64. */
export function namesAny({ query }: Pick<Input, "query">, declared: readonly Parameter[]): boolean {
  return query.names.some((name) => declared.some((one) => one.name === name.replace(/_b64$/, "")));
}

/** Reads request fields from the query, or from a form or JSON body. Throws a 400 if both contain fields. */
export async function requestFields(
  input: Input,
  declared: readonly Parameter[],
): Promise<Parameters | JsonFields> {
  const { query, body } = input;
  if (body.bytes.length === 0) return query;
  if (namesAny(input, declared))
    throw badRequest("the operation is in both the query and the body; specify it only once");
  if (body.isForm()) return new Parameters(await body.form(), declared);
  return new JsonFields(
    await body.json(),
    declared.map(({ name }) => name),
  );
}
