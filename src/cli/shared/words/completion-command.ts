import { unescapedBytes } from "../../../core/base/text/escaped-text.ts";
import type { Command, CommandTree, Run } from "../program/command.ts";
import { Arguments } from "../program/command.ts";
import { completionScript, SHELLS } from "../program/completion.ts";
import { EXIT_CODES } from "../program/exit-codes.ts";
import { CapturedTerminal } from "./captured-terminal.ts";
import { complete } from "./completer.ts";
import { escapeBare, quoteBytes } from "./words.ts";

/** Words that need no quoting. Others are not offered, because each shell quotes differently. */
const UNQUOTED_WORD = /^[\w@%+,./-]+$/;

/** `completion bash|zsh|fish`, in every program. The scripts call `completion words` for dynamic candidates. */
export function completionCommand(program: CommandTree): Command {
  const command: Command = {
    usage: "completion <shell> [words..]",
    describe: "print a shell completion script",
    positionals: {
      shell: { type: "string", choices: [...SHELLS, "words"], describe: "the target shell" },
      words: {
        type: "string",
        array: true,
        describe: "with 'words': a command line; prints the completions of its last word, one per line",
      },
    },
    examples: [
      ["source <($0 completion bash)", "add to ~/.bashrc, or the zsh equivalent to ~/.zshrc"],
      ["$0 completion fish | source", "in ~/.config/fish/config.fish"],
      ["$0 completion words -- status --", "list completions for your own script"],
    ],
    run: async (run) => {
      const whole = { ...program, commands: [...program.commands, command] };
      const shell = SHELLS.find((name) => name === run.args.text("shell"));
      if (shell === undefined) await printWords(whole, run);
      else run.terminal.out(completionScript(whole, shell));
      return EXIT_CODES.done;
    },
  };
  return command;
}

async function printWords(program: CommandTree, run: Run): Promise<void> {
  const words = run.args.texts("words");
  const before = words.slice(0, -1).map((word) => quoteBytes(unescapedBytes(word)));
  const line = [...before, escapeBare(unescapedBytes(words.at(-1) ?? ""))].join(" ");
  const terminal = new CapturedTerminal(run.terminal, {
    environment: {},
    isInputTaken: true,
    isQuiet: false,
  });
  // Loaded lazily, so that the daemon runs without the client library.
  const { Connection } = await import("./connection.ts");
  const source = new Connection({ args: new Arguments(accessIn(words)), terminal, argv: [] });
  const { candidates } = await complete(program, line, source);
  for (const word of candidates.map((candidate) => candidate.trimEnd()))
    if (UNQUOTED_WORD.test(word)) run.terminal.out(`${word}\n`);
}

/** The names and spellings of the options that select a cluster. */
const ACCESS_OPTIONS: readonly (readonly [name: string, ...flags: string[]])[] = [
  ["endpoints", "-E", "--endpoints"],
  ["key-file", "--key-file"],
  ["context", "--context"],
];

/** Extracts those options from the command line being completed. */
function accessIn(words: readonly string[]): Readonly<Record<string, string>> {
  const named = ACCESS_OPTIONS.flatMap(([name, ...flags]) => {
    const at = words.findIndex((word) => flags.includes(word));
    const value = at === -1 ? undefined : words[at + 1];
    return value === undefined ? [] : [[name, value] as const];
  });
  return Object.fromEntries(named);
}
