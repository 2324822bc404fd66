import { badRequest } from "../http/http-error.ts";
import { formText, isForm, JsonFields, jsonBody, mediaType } from "../http/json-fields.ts";
import { type Parameter, Parameters } from "../http/parameters.ts";
import type { Input } from "../http/route.ts";

/** Whether the query has one of these parameters, as text or in base64. */
export function namesAny({ query }: Pick<Input, "query">, declared: readonly Parameter[]): boolean {
  return query.names.some((name) => declared.some((one) => one.name === name.replace(/_b64$/, "")));
}

/**
 * The fields of a request: from its query, or from a body that is a form or a JSON object. Throws a 400 when
 * both have some.
 */
export function requestFields(input: Input, declared: readonly Parameter[]): Parameters | JsonFields {
  const { query, headers, body } = input;
  if (body.length === 0) return query;
  if (namesAny(input, declared))
    throw badRequest("the operation is in the query and in the body; give it in one");
  if (isForm(mediaType(headers["content-type"]), body)) return new Parameters(formText(body), declared);
  return new JsonFields(
    jsonBody(body),
    declared.map(({ name }) => name),
  );
}
