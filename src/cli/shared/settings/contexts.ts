import { dirname, join } from "node:path";
import { localError, usageError } from "../../../core/base/program-error.ts";
import { HAND_WRITTEN_BYTES_MAX, readBytes, textIn } from "../../../system/files/text-file.ts";
import { makeDirectories } from "../../../tools/dev/make-directories.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { Context, Contexts } from "./context-file.ts";

/** `kvd/contexts.yaml` below XDG_CONFIG_HOME, or below ~/.config. */
export function contextsPath({ environment }: Pick<Terminal, "environment">): string | undefined {
  const { XDG_CONFIG_HOME: config, HOME: home } = environment;
  const base = config || (home && join(home, ".config"));
  return base ? join(base, "kvd", "contexts.yaml") : undefined;
}

/** Loads the user's contexts, if the file exists. Rejects with a ProgramError if it is malformed. */
export async function readContexts(terminal: Pick<Terminal, "environment">): Promise<Contexts> {
  const path = contextsPath(terminal);
  const bytes = path === undefined ? undefined : await bytesOf(path);
  if (path === undefined || bytes === undefined) return { current: undefined, all: [] };
  const text = textIn(bytes, path);
  // Loaded lazily: most commands have no contexts file, and start faster without the parser.
  const { parseContexts } = await import("./context-file.ts");
  try {
    return parseContexts(text);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw localError("file", `${path}: ${why}; fix it, or remove it and repeat kvadm context add`, error);
  }
}

export async function writeContexts(
  terminal: Pick<Terminal, "environment">,
  contexts: Contexts,
): Promise<void> {
  const path = contextsPath(terminal);
  if (path === undefined)
    throw localError("file", "neither XDG_CONFIG_HOME nor HOME is set, so the context cannot be saved");
  const { formatContexts } = await import("./context-file.ts");
  const { WholeFile } = await import("../../../system/files/whole-file.ts");
  makeDirectories(dirname(path));
  await WholeFile.save(path, Buffer.from(formatContexts(contexts)), true);
}

/** Throws a usage error for an unknown name. */
export function contextNamed({ all }: Contexts, name: string, origin: string): Context {
  const found = all.find((context) => context.name === name);
  if (found !== undefined) return found;
  const names = all.map((context) => context.name).join(", ");
  const known = names === "" ? "create one with kvadm context add" : `the contexts are ${names}`;
  throw usageError(`${origin}: no context is named '${name}': ${known}`);
}

async function bytesOf(path: string): Promise<Uint8Array | undefined> {
  try {
    const advice = "it holds your contexts";
    return await readBytes(path, { name: "the contexts", bytesMax: HAND_WRITTEN_BYTES_MAX, advice });
  } catch (error) {
    const { code } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    throw error;
  }
}
