import { parseArgs } from "node:util";

/**
 * Reads a command line whose options are whole numbers, from 1 or from their `least` on. After `--help` or a mistake
 * it prints the usage, sets the exit code, and returns undefined.
 */
export function wholeSettings<Name extends string>(
  usage: string,
  defaults: Readonly<Record<Name, number>>,
  least: Partial<Record<NoInfer<Name>, number>> = {},
): Record<Name, number> | undefined {
  if (process.argv.includes("--help")) return void console.log(usage);
  const names = Object.keys(defaults) as Name[];
  const settings: Record<Name, number> = { ...defaults };
  try {
    const { values } = parseArgs({
      options: Object.fromEntries(names.map((name) => [name, { type: "string" }])),
    });
    for (const name of names) {
      const min = least[name] ?? 1;
      settings[name] = Number(values[name] ?? defaults[name]);
      if (!Number.isSafeInteger(settings[name]) || settings[name] < min)
        throw new Error(`--${name} must be a whole number from ${min} on`);
    }
    return settings;
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n\n${usage}`);
    process.exitCode = 2;
    return undefined;
  }
}
