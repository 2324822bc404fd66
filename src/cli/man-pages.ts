import type { Options } from "yargs";
import { VERSION } from "../core/base/version.ts";
import { KVADM } from "./kvadm.ts";
import { KVCLI } from "./kvcli.ts";
import { KVD } from "./kvd.ts";
import { KVLAB } from "./kvlab.ts";
import type { Command, CommandTree } from "./shared/program/command.ts";

const PAGES = [
  { program: KVD, section: 8 },
  { program: KVADM, section: 8 },
  { program: KVCLI, section: 1 },
  { program: KVLAB, section: 1 },
] as const;

/** Every program's manual page, keyed by file name such as `kvd.8`. */
export function manPages(): ReadonlyMap<string, string> {
  return new Map(
    PAGES.map(({ program, section }) => {
      const others = PAGES.filter((page) => page.program !== program);
      const seeAlso = others.map((page) => `${page.program.name}(${page.section})`);
      return [`${program.name}.${section}`, manPage(program, { section, seeAlso })] as const;
    }),
  );
}

interface ManPageOptions {
  /** 1 for user commands, 8 for administration commands. */
  readonly section: 1 | 8;
  /** Other pages, as `kvadm(8)`. */
  readonly seeAlso: readonly string[];
}

interface Documented extends CommandTree {
  readonly describe: string;
  readonly examples: NonNullable<Command["examples"]>;
  readonly exitTable: string;
}

/** Renders the program's manual page in man(7) format, from the same data as its help. */
export function manPage(program: Documented, { section, seeAlso }: ManPageOptions): string {
  const { name, describe, commands, options, examples, exitTable } = program;
  const lines = [
    `.TH ${name.toUpperCase()} ${section} "" "kvd ${VERSION}" "kvd"`,
    ".SH NAME",
    `${name} \\- ${escaped(describe)}`,
    ".SH SYNOPSIS",
    `.B ${name}`,
    ".I command",
    "[options]",
    ".SH COMMANDS",
    ...commands.flatMap((command) => describeCommand(name, command)),
    ".SH OPTIONS",
    ...describeOptions(options),
    ".SH EXAMPLES",
    ...describeExamples(name, examples),
    ".SH EXIT STATUS",
    ...verbatim(exitTable.trimEnd().split("\n")),
    ".SH SEE ALSO",
    escaped(seeAlso.join(", ")),
  ];
  return `${lines.join("\n")}\n`;
}

function describeCommand(prefix: string, command: Command): readonly string[] {
  const { usage, describe, commands = [], options = {}, positionals = {}, examples = [], aliases } = command;
  const nested = commands.flatMap((one) => describeCommand(`${prefix} ${usage}`, one));
  if (command.run === undefined) return nested;
  const also = aliases === undefined ? "" : ` Also ${aliases.join(", ")}.`;
  const words = Object.entries(positionals).flatMap(([name, positional]) => describeOne(name, positional));
  const more = [
    ...(command.details === undefined ? [] : [sentence(command.details)]),
    ...words,
    ...describeOptions(options),
    ...describeExamples(prefix.split(" ")[0] ?? "", examples),
  ];
  const head = [".TP", `.B ${escaped(`${prefix} ${usage}`)}`, sentence(`${describe}.${also}`)];
  return [...head, ...(more.length === 0 ? [] : [".RS", ...more, ".RE"]), ...nested];
}

function describeOptions(options: Readonly<Record<string, Options>>): readonly string[] {
  return Object.entries(options).flatMap(([name, option]) => {
    const short = [option.alias ?? []].flat().map((alias) => `-${alias}, `);
    const value = option.type === "boolean" ? "" : ` ${name.replaceAll("-", "_").toUpperCase()}`;
    return describeOne(`${short.join("")}--${name}${value}`, option);
  });
}

function describeOne(name: string, { describe, choices }: Pick<Options, "describe" | "choices">) {
  const oneOf = Array.isArray(choices) ? `: ${choices.join(", ")}` : "";
  return [".TP", `.B ${escaped(name)}`, sentence(`${describe ?? ""}${oneOf}`)];
}

function describeExamples(name: string, examples: NonNullable<Command["examples"]>): readonly string[] {
  return examples.flatMap(([line, meaning]) => [
    ".PP",
    ...verbatim([line.replaceAll("$0", name)]),
    sentence(meaning),
  ]);
}

/** Lines that the formatter must not reflow. */
function verbatim(lines: readonly string[]): readonly string[] {
  return [".nf", ...lines.map(sentence), ".fi"];
}

/** Escapes a leading dot or apostrophe, which roff would interpret as a request. */
function sentence(text: string): string {
  return `\\&${escaped(text)}`;
}

function escaped(text: string): string {
  return text.replaceAll("\\", "\\e").replaceAll("-", "\\-").replaceAll("'", "\\(aq");
}
