import { readFileSync } from "node:fs";
import { KVADM } from "../../build/src/cli/kvadm.js";
import { KVCLI } from "../../build/src/cli/kvcli.js";
import { KVD } from "../../build/src/cli/kvd.js";
import { KVLAB } from "../../build/src/cli/kvlab.js";
import { nameOf } from "../../build/src/cli/shared/program/command.js";
import { ERROR_CODES, isRetryable } from "../../build/src/core/base/errors.js";
import { DEFAULT_DEV_DIR } from "../../build/src/tools/dev/cluster.js";
import { code, fenced, linkTo, prose, table } from "./markdown.mjs";

export function commandPages() {
  return Object.fromEntries(
    [KVCLI, KVADM, KVD, KVLAB].map((program) => [program.name, programPage(program)]),
  );
}

function programPage({ name, commands, options, bareOptions, examples }) {
  return [
    `# ${name}`,
    `This page lists the commands and options of ${code(name)}.`,
    exampleBlock(name, examples),
    commandTable(name, commands),
    "See also the [exit codes](errors.md#exit-codes).",
    "## Global options",
    optionTable({ options }),
    bareOptions && [
      "These options apply only when no command is given:",
      optionTable({ options: bareOptions }),
    ],
    commands.map((command) => commandSection([name], command)),
  ];
}

function commandSection(parents, command) {
  const { usage, describe, aliases, examples, commands = [], run } = command;
  const words = [...parents, nameOf(command)];
  return [
    `${"#".repeat(words.length)} ${words.join(" ")}`,
    prose(`${describe[0].toUpperCase()}${describe.slice(1)}.`),
    run && fenced("text", [...parents, usage].join(" ")),
    aliases && `Aliases: ${aliases.map(code).join(", ")}`,
    optionTable(command),
    exampleBlock(parents[0], examples),
    commandTable(words.join(" "), commands),
    commands.map((nested) => commandSection(words, nested)),
  ];
}

function commandTable(prefix, commands) {
  const rows = commands.map((command) => [linkTo(`${prefix} ${nameOf(command)}`), prose(command.describe)]);
  return table(["Command", "Description"], rows);
}

function optionTable({ positionals = {}, options = {} }) {
  const flags = Object.entries(options)
    .filter(([, { hidden }]) => !hidden)
    .map(([name, option]) => {
      const names = [option.alias ?? [], name]
        .flat()
        .map((one) => (one.length === 1 ? `-${one}` : `--${one}`));
      return [`${names.join(", ")}${option.type === "boolean" ? "" : " VALUE"}`, option];
    });
  const rows = [...Object.entries(positionals), ...flags].map(([name, option]) => {
    const parts = [
      // The help expands this path, which differs between machines.
      prose(option.describe?.replace(DEFAULT_DEV_DIR, "`$TMPDIR/kvd-dev`")),
      option.choices && `one of ${option.choices.map(code).join(", ")}`,
      option.default && `default: ${code(option.default)}`,
      option.demandOption && "required",
    ];
    return [code(name), parts.filter(Boolean).join("; ")];
  });
  return table(["Argument", "Description"], rows);
}

function exampleBlock(name, examples = []) {
  return fenced(
    "sh",
    examples.map(([line, meaning]) => `# ${meaning}\n${line.replaceAll("$0", name)}`).join("\n"),
  );
}

export function errorsPage() {
  const source = readFileSync("src/core/base/errors.ts", "utf8");
  const rows = ERROR_CODES.map((name) => {
    const meaning = new RegExp(`"${name}", // (.*)`).exec(source)?.[1];
    if (meaning === undefined) throw new Error(`add a comment to ${name} in ERROR_CODES`);
    return [code(name), prose(meaning), isRetryable(name) ? "yes" : "no"];
  });
  return [
    "# Error codes and exit codes",
    "This page lists the error codes of failed requests and the exit codes of the kvd commands.",
    "## Error codes",
    "The CLI, the HTTP API and the client library report the same codes. A retryable request may succeed if you resend it with the same request ID.",
    table(["Code", "Meaning", "Retryable"], rows),
    "## Exit codes",
    Object.entries({ "kvcli and kvadm": KVCLI, kvd: KVD, kvlab: KVLAB }).map(([title, { exitTable }]) => [
      `### ${title}`,
      fenced("text", exitTable),
    ]),
  ];
}
