import { deepStrictEqual, match } from "node:assert";
import t from "tap";
import { KVADM } from "../../../../src/cli/kvadm.ts";
import { notFoundText } from "../../../../src/cli/kvcli/data/data-options.ts";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { KVD } from "../../../../src/cli/kvd.ts";
import { KVLAB } from "../../../../src/cli/kvlab.ts";
import type { Command, Run } from "../../../../src/cli/shared/program/command.ts";
import { type Program, runProgram } from "../../../../src/cli/shared/program/program.ts";
import { formatToken, newToken } from "../../../../src/system/io/principal-token.ts";
import { fc } from "../../../framework/fast-check.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";

async function run(program: Program, ...argv: string[]) {
  const terminal = new FakeTerminal({ KVD_ENDPOINTS: "invalid:port" });
  return { status: await runProgram(program, argv, terminal), stderr: terminal.stderr };
}

/** Returns the data that reaches a kvcli command. */
async function parse(...argv: string[]) {
  const seen: string[] = [];
  const record = async ({ args }: Run) => {
    seen.push(
      ...["key", "value", "if-value", "exec"].flatMap((name) => args.optionalText(name) ?? []),
      ...args.texts("command"),
    );
    return 0 as const;
  };
  const commands = KVCLI.commands.map((command) => ({ ...command, run: record }));
  return { ...(await run({ ...KVCLI, commands }, ...argv)), seen };
}

const ODD =
  "|help|-h|--help|--version|-q|--ttl=5s|-qh|-5|0x10|--no-x|'a'|-|--|---|- host1|-Dhttp.x=y|-_|--$0|--get-yargs-completions|true".split(
    "|",
  );
const word = fc.oneof(
  fc.string(),
  fc.string({ unit: fc.constantFrom(...ODD, "h", "=", "\n"), maxLength: 3 }),
);

t.test("exit code 0 means that the data arrived exactly", async () => {
  const arrives = async (data: string) => {
    for (const [argv, expected] of [
      [
        ["put", "k", data],
        ["k", data],
      ],
      [
        ["put", data, "v"],
        [data, "v"],
      ],
      [
        ["put", "k", "v", "--if-value", data],
        ["k", "v", data],
      ],
      [
        ["lock", "n", "--", "job", data],
        ["job", data],
      ],
      [
        ["watch", "k", "--exec", data],
        ["k", data],
      ],
    ] as const) {
      const { status, stderr, seen } = await parse(...argv);
      if (status !== 0) match(stderr, /put -- before|needs a value|not a boolean/);
      else deepStrictEqual(seen, expected);
    }
    deepStrictEqual((await parse("put", "--", data, data)).seen, [data, data]);
    deepStrictEqual((await parse("elect", "n", "v", "--", "job", data)).seen, ["v", "job", data]);
  };
  await fc.assert(fc.property(word, arrives), {
    numRuns: 80,
    examples: ODD.map((one): [string] => [one]),
  });
});

t.test("options and real requests for help still work", async (t) => {
  for (const line of [
    "get k --help",
    "put k v -h",
    "put --ttl 5s -h",
    "help put k",
    "lock n -h",
    "put k v -qo json",
    "mput -f/a/h",
    "lock n -q -- job",
  ])
    t.match(await parse(...line.split(" ")), { status: 0, stderr: /^$/ }, line);
  t.match(await run(KVADM, "member", "add", "n4", "--help"), { status: 0 });
  t.match(await parse("put", "k", "--help"), { status: 2, stderr: "for help, run 'kvcli put --help'" });
});

t.test("a job that would not run as written is refused", async (t) => {
  for (const [line, stderr] of [
    ["lock n --", /no command follows/],
    ["elect n v --", /no command follows/],
    ["elect n -- job", /value is missing/],
    ["lock -- job", /name is missing/],
    ["lock job --value -- uploader sync data", /option before -- needs a value/],
    ["lock n job --timeout 30s", /put -- before the command/],
    ["lock n job -- daily", /put -- before the command/],
    ["lock -- sh -c job", /name is missing/],
    ["elect -- job daily", /name is missing/],
    ["lock -- uploader sync data", /name is missing/],
    ["lock uploader sync data", /put -- before the command/],
    ["elect v uploader sync", /put -- before the command/],
    ["elect -- n", /name is missing/],
    ["lock --until-signal -- -n", /^$/],
    ["lock --show -- n", /^$/],
    ["elect --observe -- n", /^$/],
    ["elect n", /^$/],
    ["elect n v -- job", /^$/],
    ["put k -- v", /^$/],
  ] as const)
    t.match(await parse(...line.split(" ")), { status: stderr.test("") ? 0 : 2, stderr }, line);
  for (const [line, stderr] of [
    ["lock n -- ", /command after -- is empty/],
    ["lock n --show -- job", /mutually exclusive/],
    ["watch k --exec ", /--exec is empty/],
    // These get as far as the invalid endpoint.
    ["lock /bin/sh -- /bin/sh", /KVD_ENDPOINTS/],
    ["lock /locks/job -- job", /KVD_ENDPOINTS/],
    ["lock ./job --until-signal", /KVD_ENDPOINTS/],
  ] as const)
    t.match(await run(KVCLI, ...line.split(" ")), { status: 2, stderr }, line);
});

t.test("a job never gets an altered environment", async (t) => {
  for (const line of ["lock n -- job", "elect n v -- job", "watch k --exec job"])
    for (const FILE of ["caf\ufffd", "café"]) {
      const terminal = new FakeTerminal({ KVD_ENDPOINTS: "invalid:port", FILE });
      t.equal(await runProgram(KVCLI, line.split(" "), terminal), 2);
      t.match(terminal.stderr, FILE === "café" ? /KVD_ENDPOINTS/ : /variable FILE is not UTF-8/, line);
    }
});

t.test("no help or suggestion leads to a delete", async (t) => {
  for (const program of [KVCLI, KVADM])
    for (const word of ["cp", "mv", "dle", "rn", "remov"])
      t.notMatch((await run(program, word, "a", "b")).stderr, /did you mean (?:rm|del|remove)\b/, word);
  t.match((await run(KVCLI, "gte", "a")).stderr, "did you mean get");
  const terminal = new FakeTerminal();
  await runProgram(KVCLI, ["restore", "--help"], terminal);
  t.match(terminal.stdout, /--prefix +restore .*\n.*--range +restore /);
});

t.test("no program takes a stray h for a request for help", async (t) => {
  for (const program of [KVCLI, KVADM, KVD, KVLAB])
    t.match(await run(program, "- host"), { status: 2, stderr: "put -- before" });
});

t.test("an empty safeguard is an error", async (t) => {
  for (const option of ["--if-rev", "--lease", "--fence", "--ttl", "--request-id"])
    for (const words of [[option, ""], [`${option}=`]])
      t.match(await run(KVCLI, "put", "k", "v", ...words), { status: 2, stderr: "''" }, option);
});

t.test("a misplaced token is not printed", async (t) => {
  for (const token of [newToken("a", 1), newToken("a", 2)].map(formatToken))
    for (const words of [[token], ["--context", token], ["-E", "127.0.0.1:1", "--key-file", token]])
      t.notMatch((await run(KVCLI, "get", "k", ...words)).stderr, token.slice(-20));
});

t.test("only an absent key that looks escaped gets the hint", async (t) => {
  for (const key of ["a\\\\b", "axe2x80x8db"]) t.match(notFoundText(Buffer.from(key)), "-k escaped");
  t.equal(notFoundText(Buffer.from("a")), "a: not found");
});

t.test("a misplaced private key or password is not printed", async (t) => {
  const pem = "-----BEGIN EC PRIVATE KEY-----\nab+/\nHIDDEN==\n-----END EC PRIVATE KEY-----";
  for (const secret of [pem, "AGE-SECRET-KEY-1HIDDEN", "https://me:HIDDEN@localhost/a"]) {
    const { stderr } = await run(KVCLI, "put", "k", `@${secret}`);
    t.match(stderr, "***");
    t.notMatch(stderr, "HIDDEN");
  }
});

t.test("only the declaration makes an argument data", async (t) => {
  const positionals = { name: { type: "string" }, value: { type: "string" } } as const;
  const set = { usage: "set <name> <value>", describe: "set it", positionals };
  const helpOf = (command: Command) => run({ ...KVD, commands: [command] }, "set", "a", "-h");
  t.match(await helpOf(set), { status: 0 });
  t.match(await helpOf({ ...set, data: ["value"] }), { status: 2, stderr: "nothing was done" });
});

t.test("every key, prefix and value is declared as data, in the order of the usage", async () => {
  const check = ({ usage, positionals = {}, data = [], commands = [] }: Command): void => {
    const declared = Object.entries(positionals).map(([name, { array }]) => (array ? `${name}..` : name));
    if (data.length > 0) deepStrictEqual(declared, usage.match(/(?<=[<[])[\w.]+/g));
    const expected = Object.keys(positionals).filter(
      (name) => data.includes(name) || /^(?:keys?|prefix|value)$/.test(name),
    );
    deepStrictEqual(data, expected, usage);
    commands.forEach(check);
  };
  KVCLI.commands.forEach(check);
});
