import { readKeyFile } from "../../../system/io/key-file.ts";
import { formatToken } from "../../../system/io/principal-token.ts";
import { isRegularFile } from "../../../system/io/private-file.ts";
import type { Run } from "../program/command.ts";
import type { Context } from "../settings/context-file.ts";
import { contextNamed, readContexts } from "../settings/contexts.ts";
import { type LocalNode, localNodeOf } from "./local-node.ts";
import type { AccessOptions } from "./shared-clients.ts";

/** A value and the name of its source, for messages. */
type Sourced = readonly [origin: string, value: string];

/** The target cluster. Unspecified fields are undefined. */
interface ClusterAccess {
  readonly endpoints: Sourced | undefined;
  readonly keyFile: Sourced | undefined;
  /** The local node, if it is the target because no cluster was specified. */
  readonly local?: LocalNode;
}

/** The specified cluster, or the local node by default. */
export async function accessOf(run: Run): Promise<ClusterAccess> {
  const named = await namedAccessOf(run);
  const local = named.endpoints === undefined ? await localNodeOf(run.terminal) : undefined;
  return local === undefined
    ? named
    : { ...named, endpoints: ["the local node", local.endpoints.join()], local };
}

/**
 * Flags override the environment, and both override the current context. A context's key is used with other
 * endpoints only if `--context` names that context.
 */
async function namedAccessOf(run: Run): Promise<ClusterAccess> {
  const { args, terminal } = run;
  const { KVD_ENDPOINTS: endpoints, KVD_KEY_FILE: keyFile } = terminal.environment;
  const isNamed = args.has("context");
  const isElsewhere = args.has("endpoints") || endpoints !== undefined;
  const context = isNamed || !isElsewhere ? await contextOf(run) : undefined;
  const ofContext = {
    endpoints: [`context ${context?.name}`, context?.endpoints] as const,
    keyFile: [`context ${context?.name}`, context?.keyFile] as const,
  };
  const inOrder = (
    flag: MaybeSourced,
    variable: MaybeSourced,
    remembered: MaybeSourced,
  ): Sourced | undefined =>
    firstSourced(isNamed ? [flag, remembered, variable] : [flag, variable, remembered]);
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

/** Credentials imply an encrypted cluster. */
export async function isEncrypted(run: Run): Promise<boolean> {
  const { keyFile, local } = await accessOf(run);
  return keyFile !== undefined || local?.keysPath !== undefined;
}

/** Passes the key file's path, so that the client notices a rotation. A pipe can be read only once, so its token is passed. */
export async function keyOptionsOf(run: Run): Promise<Pick<AccessOptions, "key" | "keyFile" | "root">> {
  const { keyFile, local } = await accessOf(run);
  if (keyFile === undefined)
    return local?.keysPath === undefined ? {} : { root: { name: local.name, keysPath: local.keysPath } };
  const [, path] = keyFile;
  const key = formatToken(readKeyFile(path));
  return isRegularFile(path) ? { keyFile: path } : { key };
}

/** The named context, or else the current one, if any. */
async function contextOf({ args, terminal }: Run): Promise<Context | undefined> {
  const contexts = await readContexts(terminal);
  const flag = args.optionalText("context");
  if (flag !== undefined) return contextNamed(contexts, flag, "--context");
  const variable = terminal.environment["KVD_CONTEXT"];
  if (variable) return contextNamed(contexts, variable, "KVD_CONTEXT");
  return contexts.all.find(({ name }) => name === contexts.current);
}

type MaybeSourced = readonly [origin: string, value: string | undefined];

function firstSourced(sources: readonly MaybeSourced[]): Sourced | undefined {
  for (const [origin, value] of sources) if (value !== undefined) return [origin, value];
  return undefined;
}
