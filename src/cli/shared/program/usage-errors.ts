import { existsSync } from "node:fs";
import { unreachable } from "../../../core/base/assert.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { nearestName } from "../../../core/base/text/nearest.ts";
import { type Command, type CommandTree, calledBy, commandOf, nameOf, namesOf } from "./command.ts";
import { adviceFor, meantBy } from "./foreign-commands.ts";
import type { Mistake } from "./yargs-mistakes.ts";

/** Explains a mistake, and suggests a correction. */
export function explainMistake(program: CommandTree, argv: readonly string[], mistake: Mistake): string {
  const advice = adviceFor([program.name, ...argv].join(" "));
  if (advice !== undefined) return advice;
  const help = helpOn(program, argv[0]);
  switch (mistake.kind) {
    case "missingArgument":
      return explainMissing(program, argv, mistake.givenCount);
    case "missingValue":
      return `${dashed(mistake.option)} needs a value; ${help}`;
    case "invalidChoice":
      return `--${mistake.option}: '${mistake.given}' is not one of ${mistake.choices}`;
    case "unknownWord":
      return explainUnknown(program, argv, { wanted: mistake.word, help });
    case "other":
      return `${mistake.message}; ${help}`;
    default:
      return unreachable(mistake);
  }
}

/** Throws for `help WORD` with an unknown command, for which yargs would show the general help. */
export function refuseUnknownTopic(program: CommandTree, topic: readonly string[]): void {
  let commands: readonly Command[] | undefined = program.commands;
  for (const word of topic) {
    if (commands === undefined || word.startsWith("-")) return;
    const found: Command | undefined = commandOf(commands, word);
    if (found === undefined) {
      throw usageError(explainUnknown(program, topic, { wanted: word, help: helpOn(program, topic[0]) }));
    }
    commands = found.commands;
  }
}

/** Points to the help of the command `word`, or of the program if there is no such command. */
function helpOn(program: CommandTree, word = ""): string {
  const command = commandOf(program.commands, word) === undefined ? "" : `${word} `;
  return `see ${program.name} ${command}--help`;
}

interface Unknown {
  readonly wanted: string;
  readonly help: string;
}

/** The shell expands an unquoted `*` to file names. */
const GLOB_HINT = "it matches a local file: quote the *, or the shell expands it";

function explainUnknown(program: CommandTree, argv: readonly string[], { wanted, help }: Unknown): string {
  const path = pathOf(program.commands, argv);
  const command = path.at(-1);
  if (command?.usage.includes("[command..]") === true && !argv.includes("--")) {
    const [name = "NAME", ...others] = argv.slice(path.length);
    return `put -- before the command: ${[program.name, ...path.map(nameOf), name, "--", ...others].join(" ")}`;
  }
  // After a mistyped command, yargs complains about that command's options first.
  const mistyped = mistypedCommand(program, argv);
  if (mistyped !== undefined)
    return explainUnknownCommand(program, mistyped.path, { wanted: mistyped.word, help });
  const isFlag = argv.some(
    (word) => word.startsWith("-") && word.replace(/^-+/, "").split("=")[0] === wanted,
  );
  if (isFlag) {
    if (flagNames(program, program.commands).includes(wanted))
      return `the option ${dashed(wanted)} does not apply to this command; ${help}`;
    const start = argv.findIndex((word) => commandOf(program.commands, word) !== undefined);
    const nearest = nearestName(
      wanted,
      flagNames(program, pathOf(program.commands, argv.slice(start)).slice(-1)),
    );
    return `unknown option ${dashed(wanted)}; ${nearest === undefined ? help : `did you mean --${nearest}?`}`;
  }
  if (command !== undefined && command.commands === undefined)
    return `unexpected argument '${wanted}': ${usageOf(program, path)}; ${existsSync(wanted) ? GLOB_HINT : help}`;
  return explainUnknownCommand(program, path, { wanted, help });
}

/** The unknown command, if any, and its parent commands. Global options may come first. */
function mistypedCommand(
  { commands }: CommandTree,
  argv: readonly string[],
): { readonly word: string; readonly path: readonly Command[] } | undefined {
  const start = argv[0]?.startsWith("-")
    ? argv.findIndex((word) => commandOf(commands, word) !== undefined)
    : 0;
  if (start === -1) return undefined;
  const path = pathOf(commands, argv.slice(start));
  const word = argv[start + path.length];
  const needsSubcommand = path.every((group) => group.commands !== undefined);
  return needsSubcommand && word !== undefined && !word.startsWith("-") ? { word, path } : undefined;
}

/** A guess is never one of these commands, because users run a suggestion without reading it closely. */
const DESTRUCTIVE = /^(?:del|delete|rm|remove|revoke|destroy|abandon|prune|purge|wipe)$/;

/** Suggests a subcommand of `path`, falling back to the closest match among all commands. */
function explainUnknownCommand(
  program: CommandTree,
  path: readonly Command[],
  { wanted, help }: Unknown,
): string {
  const meant = path.length === 0 ? meantBy(wanted, program.name) : undefined;
  if (meant !== undefined) return `unknown command '${wanted}'; use: ${meant}`;
  for (const paths of [allPaths(path.at(-1)?.commands ?? [], path), allPaths(program.commands)]) {
    const names = [...paths.keys()].filter((name) => name === wanted || !DESTRUCTIVE.test(name));
    const nearest = nearestName(wanted.toLowerCase(), names);
    if (nearest === undefined) continue;
    const usage = usageOf(program, paths.get(nearest) ?? []);
    if (nearest !== wanted) return `unknown command '${wanted}'; did you mean ${nearest}? ${usage}`;
    if (path.length === 0) return `unknown command '${wanted}'; did you mean ${usage}?`;
  }
  const verbs = path.at(-1)?.commands?.map(nameOf).join(", ");
  return `unknown command '${wanted}'; ${verbs === undefined ? "" : `the choices are ${verbs}; `}${help}`;
}

/** Reports the missing argument, or the unknown option that consumed it. */
function explainMissing(program: CommandTree, argv: readonly string[], given: number): string {
  const path = calledBy(program, argv).map(({ command }) => command);
  const help = helpOn(program, path[0] && nameOf(path[0]));
  const known = flagNames(program, path.slice(-1));
  const aliases = Object.values({ ...program.options, ...path.at(-1)?.options }).flatMap(
    ({ alias }) => alias ?? [],
  );
  const wanted = argv
    .slice(0, argv.includes("--") ? argv.indexOf("--") : undefined)
    .flatMap((word) => /^--([^=]+)$|^-([A-Za-z])$/.exec(word)?.slice(1).join("") ?? [])
    .find((name) => ![...known, ...aliases].includes(name.replace(/^no-/, "")) && !known.includes(name));
  if (wanted !== undefined) return explainUnknown(program, argv, { wanted, help });
  const name = path.at(-1)?.usage.match(/(?<=<)\w+/g)?.[given];
  return `${usageOf(program, path)}: ${name === undefined ? "an" : `the ${name}`} argument is missing; ${help}`;
}

/** Resolves the arguments to a command path, outermost first. */
function pathOf(commands: readonly Command[], words: readonly string[]): readonly Command[] {
  const [word = "", ...others] = words;
  const found = commandOf(commands, word) ?? commandOf(commands, word.toLowerCase());
  return found === undefined ? [] : [found, ...pathOf(found.commands ?? [], others)];
}

/** `kvadm dev pause <node>` */
function usageOf({ name }: CommandTree, path: readonly Command[]): string {
  const last = path.at(-1);
  return [name, ...path.slice(0, -1).map(nameOf), ...(last === undefined ? [] : [last.usage])].join(" ");
}

function dashed(option: string): string {
  return `${option.length === 1 ? "-" : "--"}${option}`;
}

/** The global options, plus those of `verbs` and their subcommands. */
function flagNames(program: CommandTree, verbs: readonly Command[]): readonly string[] {
  const names = new Set(["help", "version", ...Object.keys({ ...program.options, ...program.bareOptions })]);
  const visit = (commands: readonly Command[]): void => {
    for (const command of commands) {
      for (const name of Object.keys(command.options ?? {})) names.add(name);
      visit(command.commands ?? []);
    }
  };
  visit(verbs);
  return [...names];
}

/** Maps every command name and alias to its path in the command tree. */
function allPaths(
  commands: readonly Command[],
  above: readonly Command[] = [],
): Map<string, readonly Command[]> {
  const below = commands.flatMap((command) => [...allPaths(command.commands ?? [], [...above, command])]);
  const own = commands.flatMap((command) =>
    namesOf(command).map((name) => [name, [...above, command]] as const),
  );
  // Commands at this level win ties between equally close names, and take precedence over deeper commands of the same name.
  return new Map([...own, ...below, ...own]);
}
