import t from "tap";
import { KVADM } from "../../../../src/cli/kvadm.ts";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { KVD } from "../../../../src/cli/kvd.ts";
import { KVLAB } from "../../../../src/cli/kvlab.ts";
import type { Command, Run } from "../../../../src/cli/shared/program/command.ts";
import { nameOf } from "../../../../src/cli/shared/program/command.ts";
import type { Program } from "../../../../src/cli/shared/program/program.ts";
import { runProgram } from "../../../../src/cli/shared/program/program.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";

/** The same command, but for what it does: `seen` gets its arguments. */
function silent(command: Command, seen: Run["args"][]): Command {
  return {
    ...command,
    ...(command.commands && { commands: command.commands.map((inner) => silent(inner, seen)) }),
    ...(command.run && {
      run: async ({ args }: Run) => {
        seen.push(args);
        return 0;
      },
    }),
  };
}

interface CommandHandler {
  readonly words: readonly string[];
  readonly command: Command;
}

function subcommandsOf(
  commands: readonly Command[],
  before: readonly string[] = [],
): readonly CommandHandler[] {
  return commands.flatMap((command) => {
    const words = [...before, nameOf(command)];
    return command.commands === undefined ? [{ words, command }] : subcommandsOf(command.commands, words);
  });
}

/** The arguments that the parser requires. */
function needed({ usage, options, positionals }: Command): readonly string[] {
  const flags = Object.entries(options ?? {}).filter(([, { demandOption }]) => demandOption);
  return [
    ...(usage.match(/(?<=<)\w+/g) ?? []).map((name) => `${positionals?.[name]?.choices?.[0] ?? "x"}`),
    ...flags.map(([name, { choices }]) => `--${name}=${choices?.[0] ?? "x"}`),
  ];
}

const WORDS = Object.entries({ yes: true, No: false, TRUE: true, on: true, off: false }).concat([
  ["1", true],
  ["0", false],
]);

t.test("every option that is a yes or no takes the usual words for it, at every command", async (t) => {
  let count = 0;
  // All commands share one parser, so a flag that has taken every word needs only yes and no elsewhere.
  const tried = new Set<string>();
  for (const program of [KVCLI, KVADM, KVD, KVLAB]) {
    const seen: Run["args"][] = [];
    const harmless: Program = { ...program, commands: program.commands.map((one) => silent(one, seen)) };
    for (const { words, command } of subcommandsOf(program.commands)) {
      const flags = Object.entries({ ...program.options, ...command.options }).filter(
        ([, { type }]) => type === "boolean",
      );
      for (const [name, { alias }] of flags) {
        const spellings = [`--${name}`, ...(typeof alias === "string" ? [`-${alias}`] : [])];
        for (const spelling of spellings)
          for (const [value, meant] of tried.has(spelling) ? WORDS.slice(0, 2) : WORDS) {
            tried.add(spelling);
            const argv = [...words, ...needed(command), `${spelling}=${value}`];
            const terminal = new FakeTerminal();
            t.equal(await runProgram(harmless, argv, terminal), 0, `${argv.join(" ")} ${terminal.stderr}`);
            t.equal(seen.pop()?.flag(name), meant, `${program.name} ${argv.join(" ")}`);
            count++;
          }
      }
    }
  }
  t.ok(count > 500, `${count} were tried`);
});

t.test("any other word is refused with those that are taken", async (t) => {
  for (const word of ["--dry-run=maybe", "--dry-run=", "-y=2", "-y7", "--quiet=ja", "--help=perhaps"]) {
    const terminal = new FakeTerminal();
    t.equal(await runProgram(KVCLI, ["del", "--prefix", "a/", word], terminal), 2, word);
    t.match(terminal.stderr, /is not a boolean; use yes or no \(also true, on, 1 and false, off, 0\)/, word);
  }
});

t.test("help that is asked for by a word is help, and runs nothing", async (t) => {
  const terminal = new FakeTerminal();
  t.equal(await runProgram(KVCLI, ["del", "--prefix", "a/", "--yes", "--help=yes"], terminal), 0);
  t.match(terminal.stdout, /delete keys or a range/);
});
