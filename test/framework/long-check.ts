// What the programs behind `npm run check` share: their command line, their exit codes and their scratch cluster.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { DevCluster, type DevOptions } from "../../src/tools/dev/cluster.ts";

const EXIT = { passed: 0, failed: 1, usage: 2, cannotRun: 3 } as const;
const EXIT_TEXT = "Exit codes: 0 passed, 1 failed, 2 wrong usage, 3 this machine cannot run the check.";

/** One line for each thing that a check found wrong. The check has passed if there is none. */
export type Faults = readonly string[];

export class UsageError extends Error {}

/** This machine lacks a program or a right that the check needs. */
export class CannotRunError extends Error {}

interface Option<Value> {
  readonly type: "string" | "boolean";
  readonly short?: string;
  /** Turns what was given, once for each use of the flag, into the value. Throws a UsageError. */
  readonly read: (given: readonly string[], name: string) => Value;
}

export const FLAG: Option<boolean> = { type: "boolean", read: (given) => given.length > 0 };
export const TEXT: Option<string | undefined> = { type: "string", read: (given) => given.at(-1) };
export const TEXTS: Option<readonly string[]> = { type: "string", read: (given) => given };
export const OPTIONAL_WHOLE: Option<number | undefined> = {
  type: "string",
  read: (given, name) => (given.length === 0 ? undefined : whole(1).read(given, name)),
};

export function whole(fallback: number, min = 1): Option<number> {
  return numeric(
    fallback,
    `a whole number from ${min} on`,
    (value) => Number.isSafeInteger(value) && value >= min,
  );
}

export function positive(fallback: number): Option<number> {
  return numeric(fallback, "a number above 0", (value) => value > 0);
}

export function numeric(
  fallback: number,
  wanted: string,
  isValid: (value: number) => boolean,
): Option<number> {
  const read: Option<number>["read"] = (given, name) => {
    const value = Number(given.at(-1) ?? fallback);
    if (!isValid(value)) throw new UsageError(`--${name} must be ${wanted}`);
    return value;
  };
  return { type: "string", read };
}

interface CommandLine<Settings> {
  readonly usage: string;
  readonly options: { readonly [Name in keyof Settings]: Option<Settings[Name]> };
  /** How many arguments without a flag the check accepts; none by default. */
  readonly positionalsMax?: number;
}

/** Reads the command line, runs the check, prints its faults and sets the exit code. */
export async function runCheck<Settings>(
  commandLine: CommandLine<Settings>,
  check: (settings: Settings, positionals: readonly string[]) => Faults | Promise<Faults>,
): Promise<void> {
  const usage = `${commandLine.usage}\n\n${EXIT_TEXT}`;
  if (process.argv.includes("--help")) return console.log(usage);
  try {
    const faults = await check(...parse(commandLine));
    for (const fault of faults) console.log(`FAULT ${fault}`);
    process.exitCode = faults.length === 0 ? EXIT.passed : EXIT.failed;
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof CannotRunError)) throw error;
    console.error(error instanceof UsageError ? `${error.message}\n\n${usage}` : error.message);
    process.exitCode = error instanceof UsageError ? EXIT.usage : EXIT.cannotRun;
  }
}

function parse<Settings>({ options, positionalsMax = 0 }: CommandLine<Settings>): [Settings, string[]] {
  const entries = Object.entries<Option<unknown>>(options);
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: Object.fromEntries(
        entries.map(([name, { read, ...form }]) => [name, { ...form, multiple: true }]),
      ),
    });
    if (positionals.length > positionalsMax)
      throw new Error(`unexpected argument ${positionals[positionalsMax]}`);
    const settings = entries.map(([name, { read }]) => [
      name,
      read([values[name] ?? []].flat().map(String), name),
    ]);
    return [Object.fromEntries(settings), positionals];
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error), { cause: error });
  }
}

/** Runs a check in a new directory. The directory stays if the check fails, or with `keep`. */
export async function inScratchDirectory(
  { name, keep = false }: { readonly name: string; readonly keep?: boolean },
  check: (directory: string) => Promise<Faults>,
): Promise<Faults> {
  const directory = mkdtempSync(join(tmpdir(), `kvd-${name}-`));
  let faults: Faults | undefined;
  try {
    faults = await check(directory);
    return faults;
  } finally {
    if (faults?.length === 0 && !keep) rmSync(directory, { recursive: true, force: true });
    else console.log(`the nodes' directories and logs are left in ${directory}`);
  }
}

type ClusterOptions = Omit<DevOptions, "dir">;

/** Runs a check on a new cluster in `directory/nodes`, and stops the nodes afterwards or on a signal. */
export function onScratchCluster(
  { name, keep = false, ...options }: ClusterOptions & { readonly name: string; readonly keep?: boolean },
  check: (cluster: DevCluster, directory: string) => Promise<Faults>,
): Promise<Faults> {
  return inScratchDirectory({ name, keep }, async (directory) => {
    const cluster = await DevCluster.up({ ...options, dir: join(directory, "nodes") });
    // The check may have started nodes through another object, so this reads their processes from the file.
    const down = (): Promise<void> => DevCluster.open({ dir: cluster.dir }).down();
    const onSignal = (): Promise<void> => down().then(() => process.exit(EXIT.failed));
    process.on("SIGINT", onSignal).on("SIGTERM", onSignal);
    try {
      return await check(cluster, directory);
    } finally {
      await down();
      process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
    }
  });
}
