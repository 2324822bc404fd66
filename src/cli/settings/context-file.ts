import { stringify } from "yaml";
import { z } from "zod";
import { parseYaml } from "../files/yaml-file.ts";

/** How a cluster is reached, under a name. */
export interface Context {
  readonly name: string;
  /** As `--endpoints` takes it. */
  readonly endpoints: string;
  /** The whole path of the file that holds the key; undefined for a plain cluster. */
  readonly keyFile: string | undefined;
}

export interface Contexts {
  /** The one that counts where neither flags nor the environment name a cluster. */
  readonly current: string | undefined;
  readonly all: readonly Context[];
}

const SCHEMA = z.strictObject({
  current: z.string().optional(),
  contexts: z
    .array(z.strictObject({ name: z.string(), endpoints: z.string(), key_file: z.string().optional() }))
    .optional(),
});

/** Reads the text of `contexts.yaml`. Throws an Error that says what is wrong with it. */
export function parseContexts(text: string): Contexts {
  const { current, contexts = [] } = parseYaml(text, SCHEMA, "contexts of kvadm");
  const all = contexts.map(({ name, endpoints, key_file: keyFile }) => ({ name, endpoints, keyFile }));
  return { current, all };
}

/** The text that `parseContexts` reads. */
export function formatContexts({ current, all }: Contexts): string {
  const contexts = all.map(({ name, endpoints, keyFile }) => ({
    name,
    endpoints,
    ...(keyFile !== undefined && { key_file: keyFile }),
  }));
  return stringify({ ...(current !== undefined && { current }), contexts }, { lineWidth: 0 });
}
