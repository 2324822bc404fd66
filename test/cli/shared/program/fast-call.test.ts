import t from "tap";
import { KVADM } from "../../../../src/cli/kvadm.ts";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { KVD } from "../../../../src/cli/kvd.ts";
import { Arguments, type Command, nameOf } from "../../../../src/cli/shared/program/command.ts";
import { fastCall } from "../../../../src/cli/shared/program/fast-call.ts";
import { type Program, runProgram } from "../../../../src/cli/shared/program/program.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";

const WORDS = [
  "a",
  "007",
  "1e3",
  "a=b",
  "a b",
  " ",
  "",
  "'a'",
  '"a"',
  "true",
  "help",
  "-1",
  "json",
  "JSON",
  "é\n",
  "--no",
  "false",
  "--timeout=1s",
  "--timeout=a=b",
  "--timeout=",
  "--quiet=a",
];

/** The arguments as yargs reads them; undefined if it does not run the verb. */
async function byYargs(program: Program, command: Command, words: string[]): Promise<Arguments | undefined> {
  let seen: Arguments | undefined;
  const spy: Command = {
    ...command,
    options: { ...command.options, "not-simple": { type: "boolean", hidden: true } },
    run: async ({ args }) => {
      seen = args;
      return 0;
    },
  };
  await runProgram({ ...program, commands: [spy] }, words, new FakeTerminal());
  return seen;
}

t.test("a get with the usual options needs no yargs", async (t) => {
  const call = fastCall(KVCLI.commands, KVCLI.options, ["get", "-E", "h:1", "k", "--key-file", "f", "-q"]);
  t.strictSame(call?.values, { endpoints: "h:1", key: "k", "key-file": "f", quiet: true });
});

t.test("whatever is read without yargs is read as yargs reads it", async (t) => {
  const random = new SeededRandom(1);
  const pick = <Item>(items: readonly Item[]): Item => items[random.below(items.length)] as Item;
  const differing: string[][] = [];
  for (let compared = 0; compared < 120;) {
    const program = pick([KVCLI, KVCLI, KVADM, KVD]);
    const command = pick(program.commands);
    const options = { ...program.options, ...command.options };
    const flags = Object.entries(options).flatMap(([name, { alias }]) => [`--${name}`, `-${alias ?? name}`]);
    const words = [
      ...pick([[], [], [pick(WORDS)], [pick(flags), pick(WORDS)]]),
      nameOf(command),
      ...Array.from({ length: 1 + random.below(5) }, () => pick(pick([WORDS, flags]))),
    ];
    const call = fastCall(program.commands, program.options, words);
    if (call === undefined) continue;
    compared++;
    const names = Object.keys({ ...options, ...command.positionals });
    const shown = (args?: Arguments) =>
      JSON.stringify(args && names.map((name) => args.flag(name) || args.optionalText(name)));
    if (shown(new Arguments(call.values)) !== shown(await byYargs(program, command, words)))
      differing.push(words);
  }
  t.strictSame(differing, []);
});
