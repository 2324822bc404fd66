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
  "--timeout=-",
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
  const spyOf = (one: Command): Command => ({
    ...one,
    options: { ...one.options, "not-simple": { type: "boolean", hidden: true } },
    ...(one.commands && { commands: one.commands.map(spyOf) }),
    ...(one.run && {
      run: async ({ args }) => {
        seen = args;
        return 0;
      },
    }),
  });
  await runProgram({ ...program, commands: [spyOf(command)] }, words, new FakeTerminal());
  return seen;
}

function valueIn(args: Arguments, name: string) {
  try {
    return args.flag(name) || args.optionalText(name);
  } catch {
    return args.texts(name);
  }
}

t.test("lists and subcommands need no yargs", async (t) => {
  const valuesOf = (line: string) => fastCall(KVCLI.commands, KVCLI.options, line.split(" "))?.values;
  t.strictSame(valuesOf("del a b -q"), { quiet: true, keys: ["a", "b"] });
  t.strictSame(valuesOf("-o json lease grant 5s"), { output: "json", ttl: "5s" });
  t.strictSame(valuesOf("lock job echo held"), { name: "job", command: ["echo", "held"] });
  t.equal(valuesOf("del --range a b"), undefined);
});

t.test("a get with the usual options needs no yargs", async (t) => {
  const call = fastCall(KVCLI.commands, KVCLI.options, ["get", "-E", "h:1", "k", "--key-file", "f", "-q"]);
  t.strictSame(call?.values, { endpoints: "h:1", key: "k", "key-file": "f", quiet: true });
});

t.test("whatever is read without yargs is read as yargs reads it", async (t) => {
  const random = new SeededRandom(1);
  const pick = <Item>(items: readonly Item[]): Item => items[random.below(items.length)] as Item;
  const differing: string[][] = [];
  for (let compared = 0; compared < 300;) {
    const program = pick([KVCLI, KVCLI, KVADM, KVD]);
    const command = pick(program.commands);
    const inner = command.commands && pick(command.commands);
    const { positionals, job } = inner ?? command;
    const options = { ...program.options, ...command.options, ...inner?.options };
    const flags = Object.entries(options).flatMap(([name, { alias }]) => [`--${name}`, `-${alias ?? name}`]);
    const words = [
      ...pick([[], [], [pick(WORDS)], [pick(flags), pick(WORDS)]]),
      nameOf(command),
      ...(inner ? [nameOf(inner)] : []),
      ...Array.from({ length: 1 + random.below(5) }, () => pick(pick([WORDS, flags]))),
    ];
    // A job must follow `--`, which `runProgram` checks by itself.
    const call = fastCall(program.commands, program.options, words);
    if (call === undefined || job !== undefined) continue;
    compared++;
    const names = Object.keys({ ...options, ...positionals });
    const shown = (args?: Arguments) =>
      JSON.stringify(args && names.map((name) => [args.has(name), valueIn(args, name)]));
    if (shown(new Arguments(call.values)) !== shown(await byYargs(program, command, words)))
      differing.push(words);
  }
  t.strictSame(differing, []);
});
