import t from "tap";
import { runScript } from "../../../../src/cli/kvcli/commands/shell.ts";
import { Interpreter } from "../../../../src/cli/kvcli/prompt/interpreter.ts";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import type { Program } from "../../../../src/cli/shared/program/program.ts";
import { SharedClients } from "../../../../src/cli/shared/session/shared-clients.ts";
import { firstWords } from "../../../../src/cli/shared/words/built-in-words.ts";
import { CapturedTerminal } from "../../../../src/cli/shared/words/captured-terminal.ts";
import { decodedPieces, textLines } from "../../../../src/system/files/text-lines.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";

/** A program whose verbs need no cluster. */
const PROGRAM: Program = {
  ...KVCLI,
  commands: [
    {
      usage: "say [words..]",
      aliases: ["print"],
      describe: "print words",
      positionals: { words: { type: "string", array: true } },
      run: async ({ args, terminal }) => {
        terminal.out(`${args.texts("words").join("|")}\n`);
        return 0;
      },
    },
    { usage: "no", describe: "say no", run: async () => 1 },
    {
      usage: "txn [text]",
      describe: "show what txn is given",
      positionals: { text: { type: "string" } },
      run: async ({ args, terminal }) => {
        terminal.out(`${JSON.stringify(args.text("text"))}\n`);
        return 0;
      },
    },
    {
      usage: "hang",
      describe: "wait for Ctrl-C",
      run: async ({ session }) =>
        new Promise((resolve) => session?.interrupt.addEventListener("abort", () => resolve(130))),
    },
    {
      usage: "swallow",
      describe: "read stdin",
      run: async ({ terminal }) => {
        for await (const piece of terminal.input()) terminal.out(piece);
        return 0;
      },
    },
  ],
};

function started(isInputTaken = true) {
  const base = new FakeTerminal();
  const terminal = new CapturedTerminal(base, { environment: {}, isInputTaken, isQuiet: false });
  const interpreter = new Interpreter({ program: PROGRAM, terminal, clients: new SharedClients() });
  return { base, interpreter };
}

async function script(text: string, options: { keepGoing?: boolean; echo?: boolean } = {}) {
  const { base, interpreter } = started();
  async function* pieces(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(text);
  }
  const status = await runScript(interpreter, textLines(decodedPieces(pieces()), 10_000), {
    say: (line) => base.err(`${line}\n`),
    keepGoing: options.keepGoing === true,
    echo: options.echo === true,
  }).catch((error: Error) => error.message);
  return { status, stdout: base.stdout, stderr: base.stderr };
}

t.test("a line is words for the program, with any bytes in them", async (t) => {
  const { base, interpreter } = started();
  t.equal(await interpreter.run("say 'a b' \"c\\n\" -- --flag"), 0);
  t.equal(base.stdout, "a b|c\n|--flag\n");
  t.equal(await interpreter.run("  # nothing"), 0);
  t.equal(await interpreter.run("sya x"), 2);
  t.match(base.stderr, /unknown command 'sya'; did you mean say\?/);
  t.equal(await interpreter.run("say 'x"), 2);
});

t.test("a script stops at the first line that fails, with its status and its number", async (t) => {
  t.strictSame(await script("say 1\n\nno\nsay 2\n"), {
    status: 1,
    stdout: "1\n",
    stderr: "line 3 exited with code 1: no\n",
  });
  t.match(await script("say 1\nno\nsay 'x\nsay 2\n", { keepGoing: true }), { status: 1, stdout: "1\n2\n" });
  t.equal((await script("say 1\n", { echo: true })).stderr, "+ say 1\n");
  t.match(await script("multi\nput a 1\n"), { status: /between multi and exec/ });
  t.match(await script("say \ud800\n"), { status: 0 });
});

t.test("expect compares what was printed, exactly", async (t) => {
  t.match(await script("say a\nexpect a\nsay ''\nexpect ''\n"), { status: 0 });
  t.match(await script("say a\nexpect b\n"), { status: 1, stderr: /expected 'b', but .* printed 'a\\x0a'/ });
  t.match(await script("say a b\nexpect a b\n"), { status: 2 });
  t.match(await script("say a\nno\nexpect a\n", { keepGoing: true }), { status: 1, stderr: /printed ''/ });
});

t.test("a number repeats a command until it fails", async (t) => {
  t.strictSame(await script("3 say x\n"), { status: 0, stdout: "x\nx\nx\n", stderr: "" });
  t.match(await script("3 no\n"), { status: 1 });
  t.match(await script("0 say x\n"), { status: 2, stdout: "" });
});

t.test("multi gathers lines for one txn, and refuses only the mistyped one", async (t) => {
  const { base, interpreter } = started();
  t.equal(await interpreter.run("multi rev(a)=5 && absent(b)"), 0);
  t.ok(interpreter.isInTxn);
  t.equal(await interpreter.run("put a 1"), 0);
  t.equal(await interpreter.run("putt a 1"), 2);
  t.equal(await interpreter.run("else"), 0);
  t.equal(await interpreter.run("get a"), 0);
  t.equal(await interpreter.run("exec"), 0);
  t.equal(base.stdout, `${JSON.stringify("if rev(a)=5 && absent(b) then\nput a 1\nelse\nget a")}\n`);
  t.notOk(interpreter.isInTxn);
  await interpreter.run("multi");
  await interpreter.run("put a 1");
  t.equal(await interpreter.run("discard"), 0);
  t.equal(await interpreter.run("exec"), 2, "nothing is gathered");
  t.equal(await interpreter.run("multi nonsense"), 2);
  t.notOk(interpreter.isInTxn);
});

t.test("multi ignores comments", async (t) => {
  const { base, interpreter } = started();
  for (const line of [
    "multi absent(b)  # if",
    "# a line",
    "put a '#1' # put",
    "else # not",
    "get a",
    "exec # it",
  ])
    t.equal(await interpreter.run(line), 0, line);
  t.equal(base.stdout, `${JSON.stringify("if absent(b) then\n\nput a '#1'\nelse\nget a")}\n`);
});

t.test("an interrupt ends the line, and not those that follow", async (t) => {
  const { interpreter } = started();
  for (const line of ["hang", "wait 1h", "1000 hang"]) {
    const running = interpreter.run(line);
    interpreter.interrupt();
    t.equal(await running, 130, line);
  }
  t.equal(await interpreter.run("say x"), 0);
});

t.test("no command reads the stdin that the commands come from", async (t) => {
  t.match(await script("swallow\n"), { status: 2, stderr: /stdin is already in use/ });
  const { base, interpreter } = started(false);
  base.stdin = "free";
  t.equal(await interpreter.run("swallow"), 0);
  t.equal(base.stdout, "free");
});

t.test("all first words are known, aliases too", async (t) => {
  const words = firstWords(PROGRAM.commands);
  for (const word of ["say", "print", "multi", "expect", "help"]) t.ok(words.includes(word), word);
});

t.test("--keep-going never runs a part of a transaction", async (t) => {
  for (const text of ["multi\nput a 1\nputt b 2\nexec\n", "multi rev(a)=x\nsay unconditional\nexec\n"]) {
    const { status, stdout } = await script(text, { keepGoing: true });
    t.strictSame({ status, stdout }, { status: 2, stdout: "" }, text);
  }
});

t.test("quit ends a script", async (t) => {
  t.strictSame(await script("say 1\nQUIT\nsay 2\n"), { status: 0, stdout: "1\n", stderr: "" });
});
