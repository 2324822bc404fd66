import type { Options } from "yargs";
import { type Command, type CommandTree, nameOf, namesOf } from "./command.ts";

/** Arguments and options that name keys or key prefixes. */
const KEY_ARGUMENTS = ["key", "keys", "prefix", "start", "end"];
const KEY_OPTIONS = ["prefix", "range", "after"];
const NODE_ARGUMENTS = ["node", "nodes"];
const NODE_OPTIONS = ["to"];

/** The kinds of names that completion can fetch from a cluster. */
export type Known = "keys" | "nodes";

export const SHELLS = ["bash", "zsh", "fish"] as const;
export type Shell = (typeof SHELLS)[number];

/** A position in the command tree: the program itself, a group or a command. */
interface CommandNode {
  /** `dev up`; empty for the program itself. */
  readonly path: string;
  /** The words that may follow, other than options. */
  readonly words: readonly string[];
  readonly options: Readonly<Record<string, Options>>;
  /** Whether the candidates must be fetched from a cluster. */
  readonly isAsked: boolean;
}

/** Returns a script that completes the program's commands, options and choices in `shell`. It falls back to file names. */
export function completionScript(program: CommandTree, shell: Shell): string {
  const title = `# Completion of ${program.name} for ${shell}: source it at the start of a shell.`;
  return `${[title, ...partFor(program, shell)].join("\n")}\n`;
}

function partFor(program: CommandTree, shell: Shell): readonly string[] {
  switch (shell) {
    case "bash":
      return [...candidates(program), ...bashPart(program)];
    case "zsh":
      return [...candidates(program), ...zshPart(program)];
    case "fish":
      return fishPart(program);
  }
}

/** A shell function that prints the candidates. $1 is the word under the cursor; the preceding words follow from $2. */
function candidates({ name, commands, options }: CommandTree): readonly string[] {
  const standard = { ...STANDARD_OPTIONS, ...options };
  const root: CommandNode = { path: "", words: commands.flatMap(namesOf), options: standard, isAsked: false };
  const nodes = [root, ...commands.flatMap((command) => nodesOf(command, root))];
  return [
    `_${name}_candidates() {`,
    "  local cursor=$1 at='' last='' word",
    "  shift",
    '  for word in "$@"; do',
    // Bash splits --output=json into three words.
    "    [ \"$word\" = '=' ] && continue",
    "    last=$word",
    '    case "$at $word" in',
    ...commands.flatMap((command) => steps(command, "")),
    "    esac",
    "  done",
    '  case "$at $last" in',
    ...nodes.flatMap(optionValues),
    "  esac",
    '  case "$at $cursor" in',
    ...nodes.map(({ path, options }) => `    '${path} '-*) echo '${flagsOf(options).join(" ")}' ;;`),
    // A pattern matches any further words, so a command must come before its group.
    ...nodes.toReversed().map((node) => `    '${node.path} '*) ${actOf(node)} ;;`),
    "  esac",
    "}",
  ];
}

/** The program fetches candidates from the cluster. It prints nothing if no cluster responds in time. */
const ASK = '"$program" completion words -- "$@" "$cursor" 2>/dev/null';

function actOf({ words, isAsked }: CommandNode): string {
  return isAsked ? ASK : `echo '${words.join(" ")}'`;
}

const STANDARD_OPTIONS: Readonly<Record<string, Options>> = {
  help: { alias: "h", type: "boolean" },
  version: { type: "boolean" },
};

function nodesOf(command: Command, above: CommandNode): readonly CommandNode[] {
  const path = below(above.path, command);
  const nested = command.commands ?? [];
  const choices = Object.values(command.positionals ?? {}).flatMap((positional) => choicesOf(positional));
  const words = nested.length > 0 ? nested.flatMap(namesOf) : choices;
  const isAsked =
    words.length === 0 &&
    Object.keys(command.positionals ?? {}).some((name) => knownArgument(name) !== undefined);
  const node: CommandNode = { path, words, options: { ...above.options, ...command.options }, isAsked };
  return [node, ...nested.flatMap((inner) => nodesOf(inner, node))];
}

/** The `case` branches that descend the command tree by one word. */
function steps(command: Command, path: string): readonly string[] {
  const here = below(path, command);
  const patterns = namesOf(command)
    .map((name) => `'${path} ${name}'`)
    .join("|");
  return [
    `      ${patterns}) at='${here}' ;;`,
    ...(command.commands ?? []).flatMap((inner) => steps(inner, here)),
  ];
}

/** The `case` branches that complete the values of options. */
function optionValues({ path, options }: CommandNode): readonly string[] {
  return Object.entries(options)
    .filter(([, option]) => option.type === "string")
    .map(([name, option]) => {
      const patterns = dashed(name, option).map((flag) => `'${path} ${flag}'`);
      const choices = choicesOf(option);
      const isAsked = choices.length === 0 && knownOption(name) !== undefined;
      const act = isAsked
        ? `${ASK}; return`
        : choices.length === 0
          ? "return"
          : `echo '${choices.join(" ")}'; return`;
      return `    ${patterns.join("|")}) ${act} ;;`;
    });
}

function bashPart({ name }: CommandTree): readonly string[] {
  return [
    `_${name}() {`,
    // biome-ignore lint/suspicious/noTemplateCurlyInString: bash's own
    "  local cursor=${COMP_WORDS[COMP_CWORD]} program=${COMP_WORDS[0]} found",
    "  [ \"$cursor\" = '=' ] && cursor=''",
    `  found=$(_${name}_candidates "$cursor" "\${COMP_WORDS[@]:1:COMP_CWORD-1}")`,
    '  COMPREPLY=($(compgen -W "$found" -- "$cursor"))',
    "}",
    `complete -o default -F _${name} ${name}`,
  ];
}

function zshPart({ name }: CommandTree): readonly string[] {
  return [
    `_${name}() {`,
    // biome-ignore lint/suspicious/noTemplateCurlyInString: zsh's own
    "  local found program=${words[1]}",
    `  found=$(_${name}_candidates "\${words[CURRENT]}" "\${(@)words[2,CURRENT-1]}")`,
    // biome-ignore lint/suspicious/noTemplateCurlyInString: zsh's own
    "  if [[ -n $found ]]; then compadd -- ${=found}; else _files; fi",
    "}",
    "(( $+functions[compdef] )) || { autoload -Uz compinit && compinit }",
    `compdef _${name} ${name}`,
  ];
}

/** Fish cannot share the shell function, so it asks the program for every candidate. */
function fishPart({ name }: CommandTree): readonly string[] {
  const asked = `${name} completion words -- (commandline -opc)[2..-1] (commandline -ct) 2>/dev/null`;
  return [`complete -c ${name} -a '(${asked})'`];
}

function below(path: string, command: Command): string {
  return path === "" ? nameOf(command) : `${path} ${nameOf(command)}`;
}

export function choicesOf({ choices }: Pick<Options, "choices">): readonly string[] {
  return Array.isArray(choices) ? choices.map(String) : [];
}

function flagsOf(options: Readonly<Record<string, Options>>): readonly string[] {
  return Object.entries(options).flatMap(([name, option]) => dashed(name, option));
}

/** `--output` and `-o`. */
function dashed(name: string, { alias }: Options): readonly string[] {
  const names = [name, ...(alias === undefined ? [] : [alias].flat())];
  return names.map((text) => (text.length === 1 ? `-${text}` : `--${text}`));
}

/** The kind of name that this argument takes, if a cluster can list such names. */
export function knownArgument(name: string, isEncoded = false): Known | undefined {
  if (KEY_ARGUMENTS.includes(name) && !isEncoded) return "keys";
  return NODE_ARGUMENTS.includes(name) ? "nodes" : undefined;
}

/** Like `knownArgument`, for an option's value. */
export function knownOption(name: string, isEncoded = false): Known | undefined {
  if (KEY_OPTIONS.includes(name) && !isEncoded) return "keys";
  return NODE_OPTIONS.includes(name) ? "nodes" : undefined;
}
