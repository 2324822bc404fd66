import { readKeyFile } from "../../io/key-file.ts";
import { formatToken } from "../../io/principal-token.ts";
import type { Run } from "../program/command.ts";
import type { Context } from "../settings/context-file.ts";
import { contextNamed, readContexts } from "../settings/contexts.ts";

/** A value, and what to call the place where it was said. */
type Said = readonly [origin: string, value: string];

/** Which cluster a command is for, as it was said; undefined where it was not. */
interface ClusterAccess {
  readonly endpoints: Said | undefined;
  readonly keyFile: Said | undefined;
}

/**
 * Flags win over the environment, and both over the context in use. The key of a context is for the endpoints of that
 * context: with others it counts only when `--context` names it.
 */
export async function accessOf(run: Run): Promise<ClusterAccess> {
  const { args, terminal } = run;
  const { KVD_ENDPOINTS: endpoints, KVD_KEY_FILE: keyFile } = terminal.environment;
  const isNamed = args.has("context");
  const isElsewhere = args.has("endpoints") || endpoints !== undefined;
  const context = isNamed || !isElsewhere ? await contextOf(run) : undefined;
  const ofContext = {
    endpoints: [`context ${context?.name}`, context?.endpoints] as const,
    keyFile: [`context ${context?.name}`, context?.keyFile] as const,
  };
  const inOrder = (flag: MaybeSaid, variable: MaybeSaid, remembered: MaybeSaid): Said | undefined =>
    firstSaid(isNamed ? [flag, remembered, variable] : [flag, variable, remembered]);
  return {
    endpoints: inOrder(
      ["--endpoints", args.optionalText("endpoints")],
      ["KVD_ENDPOINTS", endpoints],
      ofContext.endpoints,
    ),
    keyFile: inOrder(
      ["--key-file", args.optionalText("key-file")],
      ["KVD_KEY_FILE", keyFile || undefined],
      ofContext.keyFile,
    ),
  };
}

/** The token that the command is to show; undefined for a plain cluster. Rejects with what is wrong with its file. */
export async function tokenOf(run: Run): Promise<string | undefined> {
  const { keyFile } = await accessOf(run);
  return keyFile && formatToken(readKeyFile(keyFile[1]));
}

/** The one that is named, or that is in use, if any. */
async function contextOf({ args, terminal }: Run): Promise<Context | undefined> {
  const contexts = await readContexts(terminal);
  const flag = args.optionalText("context");
  if (flag !== undefined) return contextNamed(contexts, flag, "--context");
  const variable = terminal.environment["KVD_CONTEXT"];
  if (variable) return contextNamed(contexts, variable, "KVD_CONTEXT");
  return contexts.all.find(({ name }) => name === contexts.current);
}

type MaybeSaid = readonly [origin: string, value: string | undefined];

function firstSaid(places: readonly MaybeSaid[]): Said | undefined {
  for (const [origin, value] of places) if (value !== undefined) return [origin, value];
  return undefined;
}
