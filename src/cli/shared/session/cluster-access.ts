import { resolve } from "node:path";
import { usageError } from "../../../core/base/program-error.ts";
import { parseEndpoint, parseUrl } from "../../../core/base/text/endpoint-text.ts";
import { nearestName } from "../../../core/base/text/nearest.ts";
import { readKeyFile } from "../../../system/io/key-file.ts";
import { formatToken } from "../../../system/io/principal-token.ts";
import { isRegularFile } from "../../../system/io/private-file.ts";
import type { Run } from "../program/command.ts";
import type { Context } from "../settings/context-file.ts";
import { contextNamed, readContexts } from "../settings/contexts.ts";
import { type LocalNode, localNodeOf } from "./local-node.ts";
import type { AccessOptions } from "./shared-clients.ts";

/** As KVD_CONTEXT, this selects no context, not even the default one. It is not a valid name. */
export const NO_CONTEXT = "(none)";
/** The names of the client's variables after `KVD_`, each with the others that make it unnecessary. Their flags do too. */
const VARIABLES: Readonly<Record<string, readonly string[]>> = {
  ENDPOINTS: ["CONTEXT"],
  KEY_FILE: ["CONTEXT"],
  CA_FILE: ["CONTEXT"],
  CONTEXT: ["ENDPOINTS"],
  OUTPUT: [],
  TIMEOUT: [],
  CONSISTENCY: [],
};

/** A value and the name of its source, for messages. */
type Sourced = readonly [origin: string, value: string];

/** The target cluster. Unspecified fields are undefined. */
export interface ClusterAccess {
  readonly endpoints: Sourced | undefined;
  readonly keyFile: Sourced | undefined;
  readonly caFile: Sourced | undefined;
  readonly context: Context | undefined;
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
 * Flags override the environment and the default context. A context's key is used with other endpoints only if
 * `--context` names that context.
 */
async function namedAccessOf(run: Run): Promise<ClusterAccess> {
  const { args, terminal } = run;
  const { KVD_ENDPOINTS: endpoints, KVD_KEY_FILE: keyFile, KVD_CA_FILE: caFile } = terminal.environment;
  const isNamed = args.has("context");
  refuseMisspelled(run);
  const context = await contextOf(run);
  const ofContext = {
    endpoints: [`context ${context?.name}`, context?.endpoints] as const,
    keyFile: [`context ${context?.name}`, context?.keyFile] as const,
    caFile: [`context ${context?.name}`, context?.caFile] as const,
  };
  const inOrder = (
    flag: MaybeSourced,
    variable: MaybeSourced,
    remembered: MaybeSourced,
  ): Sourced | undefined =>
    firstSourced(isNamed ? [flag, remembered, variable] : [flag, variable, remembered]);
  return {
    context,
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
    caFile: inOrder(
      ["--ca-file", args.optionalText("ca-file")],
      ["KVD_CA_FILE", caFile || undefined],
      ofContext.caFile,
    ),
  };
}

/** A pipe can be read only once, but a command may open several clients. */
const pipedKeys = new WeakMap<Run["args"], string>();

/**
 * Refuses a near miss of a setting that is missing. Units, jobs and Kubernetes set many other variables with this prefix, and
 * one that adds a word to a name, like KVD_ENDPOINTS_DEV, is no typo.
 */
function refuseMisspelled({ args, terminal: { environment } }: Run): void {
  const isGiven = (setting: string): boolean =>
    args.has(setting.toLowerCase().replace("_", "-")) || Boolean(environment[`KVD_${setting}`]);
  for (const [name, value] of Object.entries(environment)) {
    const [, typed] = /^KV(?:D|CLI|ADM)_(.+)/.exec(name) ?? [];
    // `watch --exec` sets KVD_KEY.
    const meant =
      value && typed && name !== "KVD_KEY" ? nearestName(typed, Object.keys(VARIABLES)) : undefined;
    if (meant === undefined || [meant, ...(VARIABLES[meant] ?? [])].some(isGiven)) continue;
    if (typed === meant || !`_${typed}_`.includes(`_${meant}_`))
      throw usageError(`unknown variable ${name}; did you mean KVD_${meant}? Rename it, or unset it`);
  }
}

/**
 * The variables that give a script's commands or a child process this command's cluster and key. Only `--context` lends a
 * context's key to other endpoints, so otherwise its name is enough.
 */
export async function selectionVariables(run: Run): Promise<Readonly<Record<string, string>>> {
  const { args } = run;
  const { endpoints, keyFile, caFile, context } = await namedAccessOf(run);
  const isPassed = (flag: string): boolean => args.has(flag) || args.has("context");
  return {
    ...(endpoints && isPassed("endpoints") && { KVD_ENDPOINTS: endpoints[1] }),
    ...(keyFile && isPassed("key-file") && { KVD_KEY_FILE: resolve(keyFile[1]) }),
    ...(caFile && isPassed("ca-file") && { KVD_CA_FILE: resolve(caFile[1]) }),
    ...(args.has("endpoints") ? { KVD_CONTEXT: NO_CONTEXT } : context && { KVD_CONTEXT: context.name }),
  };
}

/** Describes the conflict if KVD_ENDPOINTS has none of the context's endpoints. */
export function disagreement({ terminal }: Run, context: Context): string | undefined {
  const endpoints = terminal.environment["KVD_ENDPOINTS"];
  const own = addressesIn(context.endpoints);
  return endpoints === undefined || addressesIn(endpoints).some((address) => own.includes(address))
    ? undefined
    : `KVD_ENDPOINTS is '${endpoints}', but the selected context ${context.name} has ${context.endpoints}`;
}

function addressesIn(endpoints: string): readonly string[] {
  return endpoints
    .split(",")
    .flatMap((part) => parseUrl(part) ?? parseEndpoint(part) ?? [])
    .map(({ host, port }) => `${host.toLowerCase().replace(/^localhost$/, "127.0.0.1")} ${port}`);
}

/** The one fix that fits when an encrypted cluster has refused a command without a key. */
export async function keyAdvice(run: Run): Promise<string> {
  const { endpoints } = await accessOf(run);
  const named = addressesIn(endpoints?.[1] ?? "127.0.0.1");
  const isNamed = (others: string): boolean => addressesIn(others).some((address) => named.includes(address));
  const { all = [] } = await readContexts(run.terminal).catch(() => ({ all: undefined }));
  const context = all.find((one) => one.keyFile !== undefined && isNamed(one.endpoints));
  if (context !== undefined) return `add --context ${context.name} to use its key`;
  const local = await localNodeOf(run.terminal);
  if (endpoints !== undefined && local?.keysPath !== undefined && isNamed(local.endpoints.join()))
    return `omit ${endpoints[0]} to use this node's own keys`;
  return endpoints === undefined && process.geteuid?.() !== 0
    ? "run this with sudo, or pass a key with --key-file; root creates one with kvadm key create"
    : "pass one with --key-file; root on a node creates it with kvadm key create";
}

/** Credentials imply an encrypted cluster. */
export async function isEncrypted(run: Run): Promise<boolean> {
  const { keyFile, local } = await accessOf(run);
  return keyFile !== undefined || local?.keysPath !== undefined;
}

/** Passes the key file's path, so that the client notices a rotation. A pipe can be read only once, so its token is passed. */
export function keyOptionsOf(
  run: Run,
  { keyFile, local }: ClusterAccess,
): Pick<AccessOptions, "key" | "keyFile" | "root"> {
  if (keyFile === undefined)
    return local?.keysPath === undefined ? {} : { root: { name: local.name, keysPath: local.keysPath } };
  const [, path] = keyFile;
  const key = pipedKeys.get(run.args) ?? formatToken(readKeyFile(path));
  if (isRegularFile(path)) return { keyFile: path };
  pipedKeys.set(run.args, key);
  return { key };
}

/** The selected context, if any. Throws a usage error if it is missing, or if KVD_ENDPOINTS selects another cluster. */
async function contextOf(run: Run): Promise<Context | undefined> {
  const { args, terminal } = run;
  const flag = args.optionalText("context");
  if (flag !== undefined) return contextNamed(await readContexts(terminal), flag, "--context");
  const { KVD_CONTEXT: variable, KVD_ENDPOINTS: endpoints } = terminal.environment;
  if (args.has("endpoints") || variable === NO_CONTEXT) return undefined;
  const contexts = await readContexts(terminal).catch((error: unknown) => {
    // A service may be unable to read the home directory that it has inherited.
    if (variable || endpoints === undefined) throw error;
    return { current: undefined, all: [] };
  });
  const context = variable
    ? contextNamed(contexts, variable, "KVD_CONTEXT")
    : contexts.all.find(({ name }) => name === contexts.current);
  if (context === undefined && contexts.current !== undefined)
    throw usageError(
      `the selected context ${contexts.current} does not exist: run kvadm context use NAME, or kvadm context use to select none`,
    );
  const conflict = context && disagreement(run, context);
  if (conflict === undefined) return context;
  const deselect = variable ? "unset KVD_CONTEXT" : "run kvadm context use to select no context";
  throw usageError(`${conflict}: unset KVD_ENDPOINTS, ${deselect}, or choose with --context or -E`);
}

type MaybeSourced = readonly [origin: string, value: string | undefined];

function firstSourced(sources: readonly MaybeSourced[]): Sourced | undefined {
  for (const [origin, value] of sources) if (value !== undefined) return [origin, value];
  return undefined;
}
