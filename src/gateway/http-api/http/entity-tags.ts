import type { WriteOptions } from "../../../client/options.ts";
import { badRequest, HttpError } from "./http-error.ts";
import type { Input } from "./route.ts";

/** The representation of a record. JSON also shows the time left, if the key expires. */
export type Form =
  { readonly kind: "raw" } | { readonly kind: "json"; readonly timeLeftMs?: number | undefined };

/**
 * The ETag for a record's representation: its modification revision, followed by anything else that affects the
 * response. Conditional writes compare only the revision.
 */
export function tagOf(revision: number, form: Form = { kind: "json" }): string {
  if (form.kind === "raw") return `"${revision}-raw"`;
  return form.timeLeftMs === undefined ? `"${revision}"` : `"${revision}-${form.timeLeftMs}ms"`;
}

/** A parsed `If-Match` or `If-None-Match` header: a wildcard or a list of revisions. */
export type NamedTags =
  | { readonly kind: "any" }
  /** Tags that this API never issues are omitted, because they cannot match. */
  | { readonly kind: "named"; readonly tags: readonly string[]; readonly revisions: readonly number[] };

/**
 * Reads a header of entity tags (RFC 9110). Throws a 400 that names `where`. `weak`: whether weak tags count.
 */
export function namedTags(text: string | undefined, where: string, weak: boolean): NamedTags | undefined {
  if (text === undefined) return undefined;
  if (text.trim() === "*") return { kind: "any" };
  const tags = text.match(/(?:W\/)?"[^"]*"/g) ?? [];
  const remainder = text.replaceAll(/(?:W\/)?"[^"]*"/g, "").replaceAll(/[\s,]/g, "");
  if (tags.length === 0 || remainder !== "")
    throw badRequest(`${where}: ${text.slice(0, 60)}: expected entity tags, such as "42", or *`);
  const usable = weak ? tags.map((tag) => tag.replace(/^W\//, "")) : tags;
  const revisions = usable.flatMap((tag) => {
    const revision = /^"(\d{1,16})(?:-raw|-\d+ms)?"$/.exec(tag)?.[1];
    return revision === undefined ? [] : [Number(revision)];
  });
  return { kind: "named", tags: usable, revisions };
}

/** A write precondition from the request headers. */
export type HeaderCondition =
  | { readonly kind: "none" }
  /** The key must exist, at any revision. */
  | { readonly kind: "present" }
  | { readonly kind: "options"; readonly options: Pick<WriteOptions, "ifAbsent" | "ifRevision"> };

/** Parses a write precondition. Throws a 400, or a 412 if the ETag cannot match any record. */
export function changeCondition({ headers }: Input): HeaderCondition {
  const match = namedTags(headers["if-match"], "If-Match", false);
  const noneMatch = namedTags(headers["if-none-match"], "If-None-Match", true);
  if (match !== undefined && noneMatch !== undefined)
    throw badRequest("If-Match and If-None-Match are mutually exclusive; specify one");
  if (noneMatch !== undefined) {
    if (noneMatch.kind === "any") return { kind: "options", options: { ifAbsent: true } };
    throw badRequest("If-None-Match: a write accepts only *, which requires that the key does not exist");
  }
  if (match === undefined) return { kind: "none" };
  if (match.kind === "any") return { kind: "present" };
  const [revision, ...others] = match.revisions;
  if (others.length > 0) throw badRequest("If-Match: a write accepts only one entity tag");
  if (revision === undefined || revision === 0) throw preconditionFailed("no record has this entity tag");
  return { kind: "options", options: { ifRevision: revision } };
}

export function preconditionFailed(
  message: string,
  headers: Readonly<Record<string, string>> = {},
): HttpError {
  return new HttpError(412, "condition_failed", message, { headers });
}

/** Rejects conditional headers that this method does not support. */
export function refuseConditions({ method, headers }: Input, instead: string): void {
  for (const name of ["if-match", "if-none-match"] as const) {
    if (headers[name] !== undefined) throw badRequest(`${method} does not support ${name} here; ${instead}`);
  }
}

/**
 * Whether the client's ETag is current, so that the response is 304 Not Modified. Throws a 412 if the If-Match
 * precondition fails.
 */
export function isUnchanged({ headers }: Input, revision: number, tag: string): boolean {
  const match = namedTags(headers["if-match"], "If-Match", false);
  if (match?.kind === "named" && !match.revisions.includes(revision))
    throw preconditionFailed(`the record has revision ${revision}`);
  const noneMatch = namedTags(headers["if-none-match"], "If-None-Match", true);
  if (noneMatch === undefined) return false;
  return noneMatch.kind === "any" || noneMatch.tags.includes(tag);
}
