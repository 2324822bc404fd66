import { stringify } from "yaml";
import { z } from "zod";
import { parseYaml } from "../../../system/files/yaml-file.ts";

/** A named set of endpoints and a key file. */
export interface Context {
  readonly name: string;
  /** In the syntax of `--endpoints`. */
  readonly endpoints: string;
  /** An absolute path; undefined for an unencrypted cluster. */
  readonly keyFile: string | undefined;
  /** An absolute path, for `https://` endpoints. */
  readonly caFile?: string | undefined;
}

export interface Contexts {
  /** The context to use when neither flags nor the environment select a cluster. */
  readonly current: string | undefined;
  readonly all: readonly Context[];
}

const SCHEMA = z.strictObject({
  current: z.string().optional(),
  contexts: z
    .array(
      z.strictObject({
        name: z.string(),
        endpoints: z.string(),
        key_file: z.string().optional(),
        ca_file: z.string().optional(),
      }),
    )
    .optional(),
});

/** Parses `contexts.yaml`. Throws a descriptive error if it is invalid. */
export function parseContexts(text: string): Contexts {
  const { current, contexts = [] } = parseYaml(text, SCHEMA, "contexts of kvadm");
  const all = contexts.map(({ name, endpoints, key_file: keyFile, ca_file: caFile }) => ({
    name,
    endpoints,
    keyFile,
    caFile,
  }));
  return { current, all };
}

/** The inverse of `parseContexts`. */
export function formatContexts({ current, all }: Contexts): string {
  const contexts = all.map(({ name, endpoints, keyFile, caFile }) => ({
    name,
    endpoints,
    ...(keyFile !== undefined && { key_file: keyFile }),
    ...(caFile !== undefined && { ca_file: caFile }),
  }));
  return stringify({ ...(current !== undefined && { current }), contexts }, { lineWidth: 0 });
}
