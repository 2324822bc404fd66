import { stringify } from "yaml";
import { z } from "zod";
import { formatEndpoint, parseEndpoint } from "../../core/base/text/endpoint-text.ts";
import { parseYaml } from "../../system/files/yaml-file.ts";
import type { MovedMember } from "../runtime/base/roster.ts";

const endpoint = () =>
  z.string().transform((text, context) => {
    const address = parseEndpoint(text);
    if (address !== undefined) return address;
    context.addIssue(`'${text}' is not HOST:PORT`);
    return z.NEVER;
  });

const schema = z.strictObject({
  moved: z.array(z.strictObject({ name: z.string(), from: endpoint(), to: endpoint() })),
});

/** Serializes the file that `kvd move` writes to a data directory. */
export function formatMoved(moved: readonly MovedMember[]): string {
  const lines = moved.map(({ name, from, to }) => {
    return { name, from: formatEndpoint(from), to: formatEndpoint(to) };
  });
  return `# Written by kvd move: members whose addresses differ from those in the log.\n${stringify({ moved: lines })}`;
}

/** A missing file means that no address has changed. Throws an Error if the file is malformed. */
export function parseMoved(text: string | undefined): readonly MovedMember[] {
  if (text === undefined) return [];
  return parseYaml(text, schema, "a list of members that moved").moved;
}
