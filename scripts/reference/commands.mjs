import { readFileSync } from "node:fs";
import { KVADM } from "../../build/src/cli/kvadm.js";
import { KVCLI } from "../../build/src/cli/kvcli.js";
import { KVD } from "../../build/src/cli/kvd.js";
import { KVLAB } from "../../build/src/cli/kvlab.js";
import { nameOf } from "../../build/src/cli/shared/program/command.js";
import { ERROR_CODES, isRetryable } from "../../build/src/core/base/errors.js";
import { DEFAULT_DEV_DIR } from "../../build/src/tools/dev/cluster.js";
import { code, fenced, linkTo, prose, table } from "./markdown.mjs";

/** An option that this many commands share is described only once. */
const SHARING_COMMANDS_MIN = 10;

export function commandPages() {
  return Object.fromEntries(
    [KVCLI, KVADM, KVD, KVLAB].map((program) => [program.name, programPage(program)]),
  );
}

function programPage({ name, commands, options, bareOptions, examples }) {
  const shared = sharedRows(commands);
  return [
    `# ${name}`,
    `This page lists the commands and options of ${code(name)}.`,
    exampleBlock(name, examples),
    commandTable(name, commands),
    "See also the [exit codes](errors.md#exit-codes).",
    "## Global options",
    optionTable(optionRows({ options })),
    bareOptions && [
      "These options apply only when no command is given:",
      optionTable(optionRows({ options: bareOptions })),
    ],
    shared.size > 0 && [
      "## Shared options",
      "Each command lists those that it accepts.",
      optionTable([...shared.values()]),
    ],
    commands.map((command) => commandSection([name], command, shared)),
  ];
}

/** The rows of the options that many commands share, by their text. */
function sharedRows(commands) {
  const rowsOf = (command) => [
    ...optionRows({ options: command.options }),
    ...(command.commands ?? []).flatMap(rowsOf),
  ];
  const rows = commands.flatMap(rowsOf);
  const isShared = (row) => rows.filter((other) => `${other}` === `${row}`).length >= SHARING_COMMANDS_MIN;
  return new Map(rows.filter(isShared).map((row) => [`${row}`, row]));
}

function commandSection(parents, command, shared) {
  const { usage, describe, aliases, examples, commands = [], run } = command;
  const words = [...parents, nameOf(command)];
  const rows = optionRows(command);
  const sharedNames = rows
    .filter((row) => shared.has(`${row}`))
    .map(([name]) => code(/--[\w-]+/.exec(name)[0]));
  return [
    `${"#".repeat(words.length)} ${words.join(" ")}`,
    prose(`${describe[0].toUpperCase()}${describe.slice(1)}.`),
    run && fenced("text", [...parents, usage].join(" ")),
    aliases && `Aliases: ${aliases.map(code).join(", ")}`,
    optionTable(rows.filter((row) => !shared.has(`${row}`))),
    sharedNames.length > 0 && `[Shared options](#shared-options): ${sharedNames.join(", ")}`,
    exampleBlock(parents[0], examples),
    commandTable(words.join(" "), commands),
    commands.map((nested) => commandSection(words, nested, shared)),
  ];
}

function commandTable(prefix, commands) {
  const rows = commands.map((command) => [linkTo(`${prefix} ${nameOf(command)}`), prose(command.describe)]);
  return table(["Command", "Description"], rows);
}

function optionTable(rows) {
  return table(["Argument", "Description"], rows);
}

function optionRows({ positionals = {}, options = {} }) {
  const flags = Object.entries(options)
    .filter(([, { hidden }]) => !hidden)
    .map(([name, option]) => {
      const names = [option.alias ?? [], name]
        .flat()
        .map((one) => (one.length === 1 ? `-${one}` : `--${one}`));
      return [`${names.join(", ")}${option.type === "boolean" ? "" : " VALUE"}`, option];
    });
  return [...Object.entries(positionals), ...flags].map(([name, option]) => {
    const parts = [
      // The help expands this path, which differs between machines.
      prose(option.describe?.replace(DEFAULT_DEV_DIR, "`$TMPDIR/kvd-dev`")),
      option.choices && `one of ${option.choices.map(code).join(", ")}`,
      option.default && `default: ${code(option.default)}`,
      option.demandOption && "required",
    ];
    return [code(name), parts.filter(Boolean).join("; ")];
  });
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
