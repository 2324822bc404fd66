import { z } from "zod";
import { fromHex } from "../../core/base/bytes.ts";
import { VERIFIER_BYTES } from "../../core/base/limits.ts";
import { ROLES } from "../../core/kv/access/principal.ts";
import type { Log } from "../runtime/base/log.ts";
import type { CopiedPrincipals, PrincipalsFile } from "../runtime/base/node-deps.ts";
import { readPrincipals, writePrincipals } from "../storage/directory/text-files.ts";

const FORMAT = 1;

const bytes = () =>
  z.string().transform((text, context) => {
    const read = fromHex(text);
    if (read !== undefined) return read;
    context.addIssue("must be hexadecimal");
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
        `${VERIFIER_BYTES} bytes are required`,
      ),
      serial: z.number().exactOptional(),
    }),
  ),
});

/** The copy of the principals in a data directory. Errors are logged, and never fatal. */
export function principalsFile(directory: string, log: Log): PrincipalsFile {
  const warn = (event: string, error: unknown): void =>
    log("warning", event, { reason: error instanceof Error ? error.message : String(error) });
  return {
    read: () => {
      try {
        const text = readPrincipals(directory);
        return text === undefined ? new Map() : parsePrincipals(text);
      } catch (error) {
        warn("principals_unreadable", error);
        return new Map();
      }
    },
    write: (principals) => {
      try {
        writePrincipals(directory, formatPrincipals(principals));
        return true;
      } catch (error) {
        warn("principals_not_written", error);
        return false;
      }
    },
  };
}

/** Serializes the local copy of the principals. */
function formatPrincipals(principals: CopiedPrincipals): string {
  const rows = [...principals].map(([id, { role, prefix, verifier, serial }]) => {
    return { id, role, prefix: prefix.toHex(), verifier: verifier.toHex(), serial };
  });
  return `${JSON.stringify({ format: FORMAT, principals: rows })}\n`;
}

/** Throws a descriptive Error if the text is invalid. */
function parsePrincipals(text: string): CopiedPrincipals {
  const parsed = schema.safeParse(JSON.parse(text));
  if (!parsed.success) {
    const issue = parsed.error.issues[0];
    throw new Error(
      `${issue?.path.join(".") || "the file"}: ${issue?.message ?? "not a table of principals"}`,
    );
  }
  return new Map(parsed.data.principals.map(({ id, ...principal }) => [id, principal]));
}
