import { readFileSync } from "node:fs";
import { flagOf, loadConfig, SETTING_KEYS, variableOf } from "../../build/src/node/settings/config.js";
import { code, prose } from "./markdown.mjs";

/** The comment lines above each setting and section of the sample configuration, by dotted name. */
function descriptions() {
  const found = new Map();
  const path = [];
  let comment = [];
  for (const line of readFileSync("conf/kvd.yaml", "utf8").split("\n")) {
    const text = line.replace("# ", "");
    const [, indent, name] = /^( *)([a-z_]+):(?: \S+)?$/.exec(text) ?? [];
    if (name !== undefined) {
      path.splice(indent.length / 2, Infinity, name);
      found.set(path.join("."), comment);
    }
    comment = name === undefined && line !== "" ? [...comment, prose(text.trim())] : [];
  }
  return found;
}

/** A setting's comment ends with a line that gives its values and its default. */
export function settingsPage() {
  const described = descriptions();
  const { settings } = loadConfig({ environment: {}, flags: { data_dir: "/var/lib/kvd/main" } });
  for (const { key, value, origin } of settings) {
    const ending = origin === "default" && value !== undefined ? `Default: ${value}.` : ".";
    if (!described.get(key)?.at(-1)?.endsWith(ending))
      throw new Error(`conf/kvd.yaml must describe ${key} in a comment that ends with "${ending}"`);
  }
  return [
    "# Settings",
    "This page lists the configuration settings of a kvd node.",
    "Flags override environment variables, which override the configuration file (`/etc/kvd/kvd.yaml` in the package). In the file, `disk.quota` is the key `quota` in the section `disk`. Settings are read at startup. Use `kvd --check-config` to validate them, and `kvd --print-config` to see each value and its source.",
    "## General",
    [...described].map(([key, lines]) =>
      SETTING_KEYS.includes(key)
        ? [
            `### ${key}`,
            lines.slice(0, -1).join("\n"),
            `- ${lines.at(-1)}\n- Flag: ${code(`--${flagOf(key)}`)}\n- Environment variable: ${code(variableOf(key))}`,
          ]
        : [`## ${key}`, lines.join("\n")],
    ),
  ];
}
