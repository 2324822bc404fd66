import { z } from "zod";
import { fromHex, toHex } from "../base/bytes.ts";
import { VERIFIER_BYTES } from "../base/limits.ts";
import { ROLES } from "../kv/access/principal.ts";
import type { CopiedPrincipals } from "../node/access/known-principals.ts";

const FORMAT = 1;

const bytes = () =>
  z.string().transform((text, context) => {
    const read = fromHex(text);
    if (read !== undefined) return read;
    context.addIssue("hexadecimal digits are needed");
    return z.NEVER;
  });

const schema = z.strictObject({
  format: z.literal(FORMAT),
  principals: z.array(
    z.strictObject({
      id: z.string(),
      role: z.enum(ROLES),
      prefix: bytes(),
      verifier: bytes().refine(
        ({ length }) => length === VERIFIER_BYTES,
        `${VERIFIER_BYTES} bytes are needed`,
      ),
    }),
  ),
});

/** The text of the copy in a data directory. */
export function formatPrincipals(principals: CopiedPrincipals): string {
  const rows = [...principals].map(([id, { role, prefix, verifier }]) => {
    return { id, role, prefix: toHex(prefix), verifier: toHex(verifier) };
  });
  return `${JSON.stringify({ format: FORMAT, principals: rows })}\n`;
}

/** Throws an Error that says what is wrong with the text. */
export function parsePrincipals(text: string): CopiedPrincipals {
  const parsed = schema.safeParse(JSON.parse(text));
  if (!parsed.success) {
    const issue = parsed.error.issues[0];
    throw new Error(
      `${issue?.path.join(".") || "the file"}: ${issue?.message ?? "not a table of principals"}`,
    );
  }
  return new Map(parsed.data.principals.map(({ id, ...principal }) => [id, principal]));
}
