import type { Options } from "yargs";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { LoadedConfig } from "../../../node/settings/config.ts";
import { defaultOf, flagOf, loadConfig, SETTING_KEYS, variableOf } from "../../../node/settings/config.ts";
import { readInherited } from "../../../node/settings/inherited.ts";
import { mayHaveCertificate } from "../../../node/settings/tls-config.ts";
import { HAND_WRITTEN_BYTES_MAX, readText } from "../../../system/files/text-file.ts";
import { checkedPath } from "../../../system/text/path-text.ts";
import type { Run } from "../program/command.ts";
import { SETTING_SUMMARIES } from "./setting-summaries.ts";

/** `--config` and a flag for every setting. */
export const SETTING_OPTIONS: Readonly<Record<string, Options>> = {
  config: { alias: "c", type: "string", describe: "the configuration file; or KVD_CONFIG" },
  ...Object.fromEntries(
    SETTING_KEYS.map((key) => {
      // A default declared to yargs would override the environment and the file.
      const value = defaultOf(key);
      const describe = `${SETTING_SUMMARIES[key]}${value === undefined ? "" : ` (default: ${value})`}; or ${variableOf(key)}`;
      return [flagOf(key), { type: "string", describe } satisfies Options];
    }),
  ),
};

/** Loads the settings from the flags, environment and file. Throws if they are invalid or the file is unreadable. */
export async function configOf(run: Run): Promise<LoadedConfig> {
  const { args, terminal } = run;
  const named = args.optionalText("config") ?? terminal.environment["KVD_CONFIG"];
  const path = named === undefined ? undefined : checkedPath(named, "--config");
  const file = path === undefined ? undefined : { path, text: await textOf(path) };
  const flags = Object.fromEntries(
    SETTING_KEYS.flatMap((key) => {
      const value = args.optionalText(flagOf(key));
      return value === undefined ? [] : [[key, value] as const];
    }),
  );
  return loadConfig({ file, environment: terminal.environment, flags, mayHaveCertificate, readInherited });
}

async function textOf(path: string): Promise<string> {
  try {
    const advice = "specify the configuration file";
    return await readText(path, { name: "a configuration file", bytesMax: HAND_WRITTEN_BYTES_MAX, advice });
  } catch (error) {
    if (!(error instanceof ProgramError)) throw error;
    throw new ProgramError(error.message, { reason: "usage", code: "config", cause: error });
  }
}
