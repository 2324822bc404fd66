import { constants } from "node:os";
import yargs from "yargs";
import { sizeBytes } from "../src/core/base/text/size.ts";

/** A command line that cannot be run. The message says why. */
export class PlanError extends Error {
  override readonly name = "PlanError";
}

/** A parser with the options that all benches have. It throws PlanErrors; `--help` ends the process. */
export function commandLine(name: string, usage: string, argv: readonly string[] = process.argv.slice(2)) {
  return yargs([...argv])
    .scriptName(`npm run bench -- ${name}`.trimEnd())
    .usage(usage)
    .parserConfiguration({ "duplicate-arguments-array": false, "parse-positional-numbers": false })
    .option("json", { type: "boolean", default: false, describe: "print a JSON line for each row" })
    .option("wide", { type: "boolean", default: false, describe: "print all columns of the tables" })
    .option("html", {
      type: "string",
      requiresArg: true,
      describe: "also write a page with plots to this file",
    })
    .strict()
    .version(false)
    .wrap(110)
    .fail((message, error) => {
      throw new PlanError(message ?? error.message);
    });
}

/** Runs a bench and exits, also on errors and signals. Exiting ends its servers and removes their data. */
export async function runCommand(main: () => Promise<void>): Promise<void> {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(signal, () => process.exit(128 + constants.signals[signal]));
  try {
    await main();
  } catch (error) {
    console.error(`bench: ${error instanceof Error ? error.message : String(error)}`);
    process.exitCode = error instanceof PlanError ? 2 : 1;
  }
  process.stdout.write("", () => process.exit());
}

export function whole(option: string, value: number, max: number, min = 1): number {
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw new PlanError(`--${option}: ${shown(value)} is no whole number from ${min} to ${max}`);
}

/** A list with commas. Numbers may have a unit of size, such as `64KiB`. */
export function wholes(option: string, list: string, max: number, min = 1): readonly number[] {
  return list.split(",").map((text) => {
    const value = /b$/i.test(text) ? (sizeBytes(text) ?? Number.NaN) : Number(text);
    if (Number.isNaN(value)) throw new PlanError(`--${option}: "${text}" is not a number`);
    return whole(option, value, max, min);
  });
}

/** The parser has already turned any other text into NaN. */
function shown(value: number): string {
  return Number.isNaN(value) ? "the value" : `${value}`;
}

export function positive(option: string, value: number): number {
  if (value > 0 && Number.isFinite(value)) return value;
  throw new PlanError(`--${option}: ${shown(value)} is not a number above 0`);
}

export function choices<T extends string>(option: string, list: string, known: readonly T[]): readonly T[] {
  return list.split(",").map((name) => {
    const choice = known.find((candidate) => candidate === name.trim());
    if (choice === undefined) throw new PlanError(`--${option}: "${name}" is none of ${known.join(", ")}`);
    return choice;
  });
}
