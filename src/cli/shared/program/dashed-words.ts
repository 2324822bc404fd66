// yargs reads any word with a leading dash as options, and an `h` among them overrides every error. These checks run
// first, so that data is never lost that way.

import type { Options } from "yargs";
import { usageError } from "../../../core/base/program-error.ts";
import { type CommandTree, calledBy } from "./command.ts";
import { adviceFor } from "./foreign-commands.ts";

const ADVICE = "put -- before arguments that start with a dash, and write an option's value as --NAME=VALUE";
const HELP: Options = { type: "boolean" };
/** yargs takes these for arguments, but then replaces them with an empty string. */
export const DASHES = /^---+(?:=|$)/;
const ARGUMENT = /^(?:[^-]|-?$|-(?:\d*\.)?\d+$)/;
/** yargs rejects these if they are unknown, and the error suggests a correction. */
const OPTION_LIKE = /^(?:-[a-z]$|--(?!(?:no-)?get-yargs-completions)[a-z][\w.-]*(?:=|$))/i;

type Role = "argument" | "option" | "unknown" | "help" | "end";
type Declared = ReadonlyMap<string, Options>;

interface Doubts {
  /** Set if a syntax error may come from data that was read as an option. */
  readonly advice: string | undefined;
  /** Set if the job would not run as written. The parser's own errors are more specific, and come first. */
  readonly jobMistake: string | undefined;
}

/** Throws a usage error for a dashed word that is no option, and for a help option that may be data. */
export function checkDashedWords(program: CommandTree, argv: readonly string[]): Doubts {
  const roles = rolesOf(program, argv);
  const count = (...wanted: Role[]): number => roles.filter((role) => wanted.includes(role)).length;
  const called = calledBy(program, argv);
  const name = [program.name, ...called.map(({ at }) => argv[at])].join(" ");
  const { positionals = {}, data = [], job: declaredJob } = called.at(-1)?.command ?? {};
  const slots = Object.keys(positionals);
  const job = slots.indexOf(declaredJob?.argument ?? "");
  const given = count("argument");
  const hasRoom = data.some((slot) => given < slots.length || positionals[slot]?.array);
  const own = argv.includes("--") ? argv.slice(0, argv.indexOf("--")) : argv;
  const expectsJob = declaredJob?.omittedWith.every((option) => !own.includes(option));
  // No job's name starts with a dash, so `lock NAME --help` is a request for help.
  if (hasRoom && given !== job && count("help") > 0 && count("argument", "unknown", "help", "end") > 1)
    throw usageError(
      `nothing was done: for help, run '${name} --help' without arguments; for data, ${ADVICE}`,
    );
  return {
    advice: hasRoom && given < roles.length ? ADVICE : undefined,
    jobMistake: job === -1 ? undefined : jobMistake(roles, slots.slice(0, job), expectsJob === true),
  };
}

/**
 * Exactly the `leading` arguments stand before `--`, and the job after it. Otherwise an unset shell variable would let the job's
 * first word pass for a name.
 */
function jobMistake(
  roles: readonly Role[],
  leading: readonly string[],
  expectsJob: boolean,
): string | undefined {
  const end = roles.indexOf("end");
  const before = (end === -1 ? roles : roles.slice(0, end)).filter((role) => role === "argument").length;
  if (before > leading.length)
    return `put -- before the command, and the ${leading.join(", ")} and options before --`;
  if (end === -1 || !expectsJob) return undefined;
  if (before < leading.length)
    return `the ${leading[before]} is missing: put it before --, and the command after it`;
  return end === roles.length - 1 ? "no command follows --: add one, or omit --" : undefined;
}

/** The role of each word, except for command names and option values. */
function rolesOf(program: CommandTree, argv: readonly string[]): readonly Role[] {
  const called = calledBy(program, argv);
  const declared = declaredBy(program, argv);
  const roles: Role[] = [];
  let valuesDue = 0;
  for (const [at, word] of argv.entries()) {
    // The first word after `--` would become the value.
    if (word === "--" && valuesDue > 0)
      throw usageError("the option before -- needs a value; if that starts with a dash, write --NAME=VALUE");
    if (word === "--") return [...roles, "end", ...argv.slice(at + 1).map((): Role => "argument")];
    if (called.some((command) => command.at === at)) continue;
    const isArgument = ARGUMENT.test(word) || DASHES.test(word);
    if (valuesDue > 0 && (isArgument || /^-\d/.test(word))) valuesDue--;
    else if (isArgument) roles.push("argument");
    else {
      const options = optionsIn(word, declared);
      const last = options.at(-1);
      const isHelp = options.includes(HELP);
      // The word is not quoted, because it may be a password or a private key.
      if ((last === undefined && !OPTION_LIKE.test(word)) || (isHelp && valuesDue > 0))
        throw usageError(
          adviceFor([program.name, ...argv].join(" ")) ??
            `argument ${at + 1} is not a valid option here; ${ADVICE}`,
        );
      if (isHelp) roles.push("help");
      else roles.push(last === undefined ? "unknown" : "option");
      const attached = /^(?:--[^=]+|-[a-z]+)$/i.test(word) ? 0 : 1;
      valuesDue = last?.type === "string" ? (last.nargs ?? 1) - attached : 0;
    }
  }
  return roles;
}

function declaredBy(program: CommandTree, argv: readonly string[]): Declared {
  const own = calledBy(program, argv).map(({ command }) => command.options ?? {});
  const all = [{ help: HELP, h: HELP, version: HELP }, program.options, program.bareOptions ?? {}, ...own];
  return new Map(
    all
      .flatMap((options) => Object.entries<Options>(options))
      .flatMap(([name, option]) => [name, option.alias ?? []].flat().map((one) => [one, option] as const)),
  );
}

/** The options that a word sets, as in `--ttl=5s`, `-qy` or `-f/tmp/x`. Empty if any part of it is not an option. */
function optionsIn(word: string, declared: Declared): readonly Options[] {
  const [, long] = /^--([^=]+)/.exec(word) ?? [];
  if (long !== undefined) return [declared.get(long) ?? []].flat();
  const [, letters = "", value = ""] = /^-([a-z]+)(.*)$/is.exec(word) ?? [];
  const options = [...letters].flatMap((letter) => declared.get(letter) ?? []);
  const form = options.at(-1)?.type === "boolean" ? /^(?:$|=|\d+$)/ : /^(?:$|\W|\d[\d.e-]*$)/;
  const isGroup =
    options.length === letters.length && options.slice(0, -1).every(({ type }) => type === "boolean");
  return isGroup && form.test(value) ? options : [];
}
