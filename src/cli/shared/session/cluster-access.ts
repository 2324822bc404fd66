import { parseEndpoint } from "../../../core/base/text/endpoint-text.ts";
import { readKeyFile } from "../../../system/io/key-file.ts";
import { formatToken } from "../../../system/io/principal-token.ts";
import { isRegularFile } from "../../../system/io/private-file.ts";
import type { Run } from "../program/command.ts";
import type { Context } from "../settings/context-file.ts";
import { contextNamed, readContexts } from "../settings/contexts.ts";
import type { Terminal } from "../terminal/terminal.ts";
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

const warned = new WeakSet<Terminal>();
/** A pipe can be read only once, but a command may open several clients. */
const pipedKeys = new WeakMap<Run["args"], string>();

/**
 * Warns once if the selected context is not used, although no flag asked for that. `--quiet` does not suppress the
 * warning, because the command may change the wrong cluster.
 */
export async function warnOfUnusedContext({ args, terminal, session }: Run): Promise<void> {
  // A session turns its flags into variables, so it is checked only at its start.
  if (session !== undefined || args.has("endpoints") || args.has("context") || warned.has(terminal)) return;
  warned.add(terminal);
  const warning = await whyUnused(terminal);
  if (warning !== undefined) terminal.err(`warning: ${warning}\n`);
}

async function whyUnused(terminal: Terminal): Promise<string | undefined> {
  const { KVD_ENDPOINTS: endpoints, KVD_CONTEXT: variable } = terminal.environment;
  // A damaged file is an error only for the commands that need it.
  const contexts = await readContexts(terminal).catch(() => undefined);
  const name = variable || contexts?.current;
  if (name === undefined) return undefined;
  const context = contexts?.all.find((one) => one.name === name);
  if (endpoints === undefined)
    return context !== undefined || variable
      ? undefined
      : `the context ${name} does not exist, so commands go to the local node; select one with kvadm context use`;
  const own = addressesIn(context?.endpoints ?? "");
  return addressesIn(endpoints).some((address) => own.includes(address))
    ? undefined
    : `KVD_ENDPOINTS overrides the context ${name}, so commands go to ${endpoints}; unset it, or choose with --context or -E`;
}

function addressesIn(endpoints: string): readonly string[] {
  return endpoints
    .split(",")
    .flatMap((part) => parseEndpoint(part.trim()) ?? [])
    .map(({ host, port }) => `${host.toLowerCase()} ${port}`);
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
  const key = pipedKeys.get(run.args) ?? formatToken(readKeyFile(path));
  if (isRegularFile(path)) return { keyFile: path };
  pipedKeys.set(run.args, key);
  return { key };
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
