import t from "tap";
import { KVADM } from "../../../../src/cli/kvadm.ts";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { KVD } from "../../../../src/cli/kvd.ts";
import { KVLAB } from "../../../../src/cli/kvlab.ts";
import type { Run } from "../../../../src/cli/shared/program/command.ts";
import type { Program } from "../../../../src/cli/shared/program/program.ts";
import { failure, KvdError } from "../../../../src/core/base/errors.ts";
import { runWith } from "../../../framework/processes/run-at.ts";

const run = (program: Program, ...argv: string[]) => runWith(program, argv);

/** kvcli with a `put` that only remembers its words, or fails. */
function programWith(act: (run: Run) => void): Program {
  const command = KVCLI.commands.find(({ usage }) => usage.startsWith("put"));
  if (command === undefined) throw new Error("there is no put");
  return {
    ...KVCLI,
    commands: [
      {
        ...command,
        run: async (run) => {
          act(run);
          return 0;
        },
      },
    ],
  };
}

t.test("an unknown option is a usage error that names the nearest one", async (t) => {
  const { status, stderr, stdout } = await run(KVCLI, "get", "a", "--timout", "3s");
  t.equal(status, 2);
  t.equal(stderr, "kvcli: unknown option --timout; did you mean --timeout?\n");
  t.equal(stdout, "");
});

t.test("a misplaced connection string is quoted without its credentials", async (t) => {
  const address = ":s3,region=north,access_key_id=hidden,secret_access_key='hid,:den':bucket";
  const shown = "':s3,region=north,access_key_id=***,secret_access_key=***:bucket'";
  for (const line of ["backup run --to d", "backup run -o json", "snapshot verify"])
    t.match((await run(KVADM, ...line.split(" "), address)).stderr, shown, line);
  t.match((await run(KVADM, "status", "a,b=c:d")).stderr, "'a,b=c:d'");
});

t.test("an option of another verb is not said to be unknown, nor suggested", async (t) => {
  const { status, stderr } = await run(KVCLI, "mget", "a", "b", "--rev", "2");
  t.equal(status, 2);
  t.equal(
    stderr,
    "kvcli: the option --rev does not apply to this command; see kvcli mget --help (put -- before arguments that start with a dash, and write an option's value as --NAME=VALUE)\n",
  );
});

t.test("an unknown command names the nearest one, in groups too", async (t) => {
  t.match((await run(KVCLI, "gte", "a")).stderr, /did you mean get\?/);
  t.match((await run(KVADM, "dev", "pu")).stderr, /did you mean up\?/);
  t.equal(
    (await run(KVADM, "dev", "pase", "n1")).stderr,
    "kvadm: unknown command 'pase'; did you mean pause? kvadm dev pause <node>\n",
  );
  t.match((await run(KVADM, "dev", "ls", "x")).stderr, /unexpected argument 'x'/);
  t.equal((await run(KVADM, "leadr")).status, 2);
});

t.test("a mistyped verb is looked up in its own group, whatever options come with it", async (t) => {
  for (const [line, stderr] of [
    ["shard rebalanc a/ --groups 3", "did you mean rebalance? kvadm shard rebalance <prefix>"],
    ["--timeout 1s shard rebalanc --dry-run", "did you mean rebalance? kvadm shard rebalance <prefix>"],
    ["shard creat", "did you mean create? kvadm shard create <prefix>"],
    ["shard lss", "did you mean ls? kvadm shard ls"],
    ["failovr --to n1", "did you mean failover? kvadm failover"],
  ] as const)
    t.match(await run(KVADM, ...line.split(" ")), { status: 2, stderr }, line);
});

t.test("an option that needs a value and has none is a usage error that names it", async (t) => {
  const lines = [
    { program: KVLAB, argv: ["run", "--seeds", "1", "--without"], option: "--without", help: "run " },
    { program: KVLAB, argv: ["replay", "3", "--trace"], option: "--trace", help: "replay " },
    { program: KVLAB, argv: ["replay", "3", "--trace", "--from", "1"], option: "--trace", help: "replay " },
    { program: KVLAB, argv: ["chi", "a.chi", "-o"], option: "-o", help: "chi " },
    { program: KVADM, argv: ["failover", "--to"], option: "--to", help: "failover " },
    { program: KVADM, argv: ["dev", "up", "--dir"], option: "--dir", help: "dev " },
    { program: KVCLI, argv: ["get", "a", "-E", "-q"], option: "-E", help: "get " },
    { program: KVCLI, argv: ["put", "a", "1", "--if-value"], option: "--if-value", help: "put " },
  ];
  for (const { program, argv, option, help } of lines) {
    const { status, stderr } = await run(program, ...argv);
    t.equal(status, 2, argv.join(" "));
    t.equal(stderr, `${program.name}: ${option} needs a value; see ${program.name} ${help}--help\n`);
  }
});

t.test("a value that is empty, a lone dash or a negative number is a value", async (t) => {
  const seen: (string | undefined)[] = [];
  const program = programWith(({ args }) => seen.push(args.optionalText("if-value")));
  for (const value of ["", "-", "-1", "a b"]) await run(program, "put", "a", "1", "--if-value", value);
  await run(program, "put", "a", "1", "--if-value=-x");
  await run(program, "put", "a", "1", "--if-value=");
  t.same(seen, ["", "-", "-1", "a b", "-x", ""]);
});

t.test("missing and superfluous arguments are usage errors on one line", async (t) => {
  for (const argv of [["put", "a"], ["get"], ["get", "a", "b"], ["del"], ["get", "a", "-o", "xml"]]) {
    const { status, stderr } = await run(KVCLI, ...argv);
    t.equal(status, 2, argv.join(" "));
    t.match(stderr, /^kvcli: [^\n]+\n$/);
  }
});

t.test("a command line without a command names the help once", async (t) => {
  t.equal((await run(KVADM)).stderr, "kvadm: a command is missing; see kvadm --help\n");
  t.equal((await run(KVCLI)).status, 0, "an empty script on stdin");
  t.equal((await run(KVADM, "dev")).stderr, "kvadm: dev: a subcommand is missing; see kvadm dev --help\n");
});

t.test("a group and each of its verbs have examples", async (t) => {
  const group = KVADM.commands.find(({ usage }) => usage === "dev");
  const verbs = (group?.commands ?? []).map(({ usage }) => usage.split(" ", 1)[0] ?? "");
  t.equal(verbs.length, 9);
  for (const argv of [["dev"], ...verbs.map((verb) => ["dev", verb])])
    t.match((await run(KVADM, ...argv, "--help")).stdout, /Examples:\n +\S/, argv.join(" "));
});

t.test("help has examples, the exit codes are a topic of their own", async (t) => {
  for (const argv of [
    ["put", "--help"],
    ["put", "-h"],
    ["help", "put"],
  ]) {
    const { status, stdout, stderr } = await run(KVCLI, ...argv);
    t.equal(status, 0);
    t.match(stdout, /Examples:/);
    t.equal(stderr, "");
  }
  for (const program of [KVCLI, KVADM, KVD])
    t.match((await run(program, "help", "exit-codes")).stdout, /^CODE/);
});

t.test("help on a command that there is not is refused as the command itself is", async (t) => {
  for (const program of [KVCLI, KVADM, KVD, KVLAB]) {
    const { status, stdout, stderr } = await run(program, "help", "xyzzy");
    t.match({ status, stdout }, { status: 2, stdout: "" }, program.name);
    t.equal(stderr, `${program.name}: unknown command 'xyzzy'; see ${program.name} --help\n`);
    t.equal((await run(program, "help")).status, 0);
  }
  t.match((await run(KVCLI, "help", "gte")).stderr, /unknown command 'gte'; did you mean get\?/);
  t.match((await run(KVADM, "help", "dev", "pase")).stderr, /unknown command 'pase'; did you mean pause\?/);
  t.match(await run(KVADM, "help", "dev", "pause"), { status: 0, stdout: /Examples:/ });
});

t.test("every word reaches the command as it was typed", async (t) => {
  const seen: string[] = [];
  const program = programWith(({ args }) => void seen.push(args.text("key"), args.text("value")));
  await run(program, "put", "k", "-1");
  await run(program, "put", "0012", "1e3");
  await run(program, "put", "k", "-");
  await run(program, "put", "k", "");
  await run(program, "put", "--", "-k", "--value=x");
  await run(program, "set", "a.b", "true");
  t.same(seen, ["k", "-1", "0012", "1e3", "k", "-", "k", "", "-k", "--value=x", "a.b", "true"]);
});

t.test("an unknown outcome is status 4 and says how to repeat the command safely", async (t) => {
  const id = `${"ab".repeat(16)}:7:1234`;
  const program = programWith(() => {
    throw new KvdError(failure("timeout", "unknown", "no answer within 1000 ms"), id);
  });
  const { status, stderr } = await run(program, "put", "my key", "it's", "--request-id", "old");
  t.equal(status, 4);
  t.equal(
    stderr,
    "kvcli: outcome unknown: no answer within 1000 ms; retry safely with: " +
      `kvcli put 'my key' 'it'\\''s' --request-id ${id}\n`,
  );
  const dashed = await run(program, "put", "--", "k", "--v");
  t.match(dashed.stderr, `kvcli put --request-id ${id} -- k --v`);
  const withoutIds = { ...program, commands: program.commands.map((verb) => ({ ...verb, options: {} })) };
  t.match(
    (await run(withoutIds, "put", "k", "v")).stderr,
    /unknown: .*; check whether it took effect before retrying\n$/,
  );
});

t.test("a repetition is advised only where it can succeed", async (t) => {
  const program = programWith(() => {
    throw new KvdError(failure("expired", "unknown", "the deadline passed"), `${"ab".repeat(16)}:7:1234`);
  });
  const { status, stderr } = await run(program, "put", "k", "v");
  t.equal(status, 4);
  t.equal(
    stderr,
    "kvcli: outcome unknown: the deadline passed; read the key to see whether the change was applied\n",
  );
});

t.test("a key or value that the command line has mutilated is refused before anything is sent", async (t) => {
  for (const argv of [
    ["get", "a\ufffd"],
    ["put", "a\ufffd", "b"],
    ["put", "a", "b\ufffd"],
    ["del", "a", "b\ufffd"],
    ["ls", "\ufffd"],
  ]) {
    const { status, stderr } = await run(KVCLI, ...argv, "--timeout", "1ms");
    t.equal(status, 2, argv.join(" "));
    t.match(stderr, argv[2] === "b\ufffd" && argv[0] === "put" ? /@FILE, or as -/ : /-k escaped/);
  }
});

t.test("failures map to the exit codes of the table", async (t) => {
  const cases = [
    ["no_leader", 3],
    ["unavailable", 3],
    ["overloaded", 3],
    ["too_large", 5],
    ["no_space", 5],
    ["expired", 5],
  ] as const;
  for (const [code, expected] of cases) {
    const program = programWith(() => {
      throw new KvdError(failure(code, "not_applied", "why"));
    });
    t.equal((await run(program, "put", "a", "b")).status, expected, code);
  }
});

t.test("with -o json an error is an object on stderr", async (t) => {
  const program = programWith(() => {
    throw new KvdError(failure("no_leader", "not_applied", "nobody leads"), "x:1:2");
  });
  const { status, stderr } = await run(program, "put", "a", "b", "-o", "json");
  t.equal(status, 3);
  t.same(JSON.parse(stderr), {
    error: {
      code: "no_leader",
      message: "nobody leads",
      outcome: "not_applied",
      retryable: true,
      request_id: "x:1:2",
    },
  });
});

t.test("whatever goes wrong, no stack trace reaches the terminal", async (t) => {
  const program = programWith(() => {
    throw new TypeError("x is not a function");
  });
  const { status, stderr } = await run(program, "put", "a", "b");
  t.equal(status, 9);
  t.equal(stderr, "kvcli: x is not a function\n");
});

t.test("an argument that is missing is named, with how the verb is used", async (t) => {
  for (const [argv, says] of [
    [["put", "k"], /^kvcli: kvcli put <key> <value>: the value argument is missing; see kvcli put --help\n$/],
    [["put"], /the key argument is missing/],
    [["lease", "grant"], /^kvcli: kvcli lease grant <ttl>: the ttl argument is missing/],
    [["get"], /the key argument is missing/],
    [["range"], /the start argument is missing/],
  ] as const)
    t.match(await run(KVCLI, ...argv), { status: 2, stderr: says }, argv.join(" "));
});

t.test("a mistake is explained in the same words in every locale", async (t) => {
  const { LC_ALL } = process.env;
  t.teardown(() => {
    if (LC_ALL === undefined) Reflect.deleteProperty(process.env, "LC_ALL");
    else process.env["LC_ALL"] = LC_ALL;
  });
  process.env["LC_ALL"] = "de_DE.UTF-8";
  t.match((await run(KVLAB, "replay")).stderr, /the \w+ argument is missing/);
  t.match((await run(KVLAB, "rnu")).stderr, /unknown command 'rnu'; did you mean run\?/);
  t.match((await run(KVLAB, "run", "--seeds")).stderr, /--seeds needs a value/);
  t.match((await run(KVCLI, "get", "a", "-o", "xml")).stderr, /--output: 'xml' is not one of table, json/);
});

t.test("commands of other stores get the matching verb as a hint", async (t) => {
  for (const [program, argv, says] of [
    [KVCLI, ["expire", "k", "10"], /unknown command 'expire'; use: kvcli touch KEY 30s/],
    [KVADM, ["bench"], /use: kvcli bench/],
    [KVCLI, ["INFO"], /use: kvadm status/],
    [KVCLI, ["SET", "k", "v", "EX", "10"], /--ttl 10s/],
    [KVCLI, ["get", "app/", "--prefix"], /write --prefix PREFIX/],
    [KVCLI, ["get", "--prefix", "app/", "--keys-only"], /kvcli ls PREFIX/],
    [KVCLI, ["get", "k", "-w", "json"], /-o json/],
    [KVCLI, ["import", "keys.csv"], /import -f FILE/],
    [KVCLI, ["setnx", "k", "v"], /put KEY VALUE --if-absent/],
    [KVADM, ["get", "k"], /use: kvcli get KEY/],
    [KVCLI, ["gte", "a"], /did you mean get\? kvcli get \[key\]/],
    [KVCLI, ["lock", "foo", "ls", "-l"], /put -- before the command: kvcli lock foo -- ls -l\n/],
  ] as const)
    t.match(await run(program, ...argv), { status: 2, stderr: says }, argv.join(" "));
  const seen: string[] = [];
  t.equal(
    (
      await run(
        programWith(({ args }) => seen.push(args.text("key"))),
        "PUT",
        "Key",
        "1",
      )
    ).status,
    0,
  );
  t.same(seen, ["Key"], "a verb is known in any case, and only that is changed");
});

t.test("the help of kvadm and kvcli lists every verb under a task", async (t) => {
  for (const program of [KVADM, KVCLI]) {
    const { stdout } = await run(program, "--help");
    const lists = stdout.split("\n\n").filter((list) => !/^(?:Examples|.*ptions):/.test(list));
    const verbs = lists.map((list) => list.match(new RegExp(`^  ${program.name} \\S+`, "gm")) ?? []);
    t.equal(verbs.flat().length, program.commands.length + 1);
    t.ok(verbs.every(({ length }) => length <= 8));
    t.notMatch(stdout, "Commands:");
  }
  t.match((await run(KVADM, "--help")).stdout, /\n\nRepair:\n {2}kvadm refetch /);
  t.match((await run(KVADM, "dev", "--help")).stdout, /\n\nCommands:\n {2}kvadm dev /);
});

t.test("no argument of a verb, and no value of an option, is taken for a command", async (t) => {
  for (const [line, expected] of [
    ["put k help", "k help"],
    ["put help help --ttl 5s", "help help"],
    ["--timeout 1s PUT help v", "help v"],
    ["--context PUT put k PUT", "k PUT PUT"],
  ] as const) {
    let words: unknown[] = [];
    const program = programWith(({ args }) => {
      words = ["key", "value", "context"].flatMap((name) => args.optionalText(name) ?? []);
    });
    await run(program, ...line.split(" "));
    t.equal(words.join(" "), expected, line);
  }
  t.match(await run(KVADM, "dev", "help"), { status: 0, stdout: /kvadm dev up/ }, "a group takes no data");
});

t.test("an unknown option that swallows an argument is named", async (t) => {
  t.match((await run(KVCLI, "lease", "revoke", "--foo", "7")).stderr, /unknown option --foo/);
  t.match((await run(KVCLI, "lease", "show", "--foo", "7")).stderr, /unknown option --foo/);
  t.match((await run(KVCLI, "--timeout", "1s", "get")).stderr, /the key argument is missing/);
});

t.test("the help shows an alias once, even if both the program and the command declare it", async (t) => {
  for (const verb of ["start", "init"])
    t.match((await run(KVD, verb, "--help")).stdout, /\n {2}-c, --config/);
});

t.test("details appear only in a command's own help, which aliases also reach", async (t) => {
  t.match((await run(KVADM, "is-leader", "--help")).stdout, /Exits with code 0/);
  t.notMatch((await run(KVADM, "--help")).stdout, /Exits with/);
  t.match((await run(KVADM, "migrate", "rollback", "--help")).stdout, /Run this on every machine/);
});
