import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { noPseudoTerminalReason, PseudoTerminal } from "./pseudo-terminal.ts";

const KVCLI = [process.execPath, join(REPOSITORY, "bin", "kvcli")];
const PROMPT = /kvd n1:\d+ rev \d+> $/;
const skip = noPseudoTerminalReason() ?? false;

/** A prompt at a single node; both gone afterwards. */
async function withPrompt(
  t: Test,
  use: (terminal: PseudoTerminal, historyFile: string, environment: Record<string, string>) => Promise<void>,
): Promise<void> {
  await withDirectory(async (directory) => {
    const historyFile = join(directory, "history");
    const cluster = await startCluster(t, { nodes: 1 });
    const environment = {
      KVD_ENDPOINTS: cluster.endpoints().join(","),
      KVCLI_HISTFILE: historyFile,
      KVD_TIMEOUT: "60s",
    };
    const terminal = new PseudoTerminal(KVCLI, environment);
    try {
      await terminal.until(PROMPT);
      await use(terminal, historyFile, environment);
    } finally {
      terminal.kill();
    }
  });
}

t.test("the prompt works at a terminal", { skip, timeout: 300_000 }, async (t) => {
  await withPrompt(t, async (terminal, historyFile, environment) => {
    const enter = async (line: string): Promise<string> => {
      terminal.type(`${line}\r`);
      return terminal.until(PROMPT);
    };

    await t.test(
      "commands are answered, values as they would be typed, the revision in the prompt",
      async (t) => {
        t.match(
          await enter('put app/colour "dark\\tgreen"'),
          /app\/colour {2}rev=1 {2}version=1\r\nkvd n1:\d+ rev 1> $/,
        );
        t.match(await enter("get app/colour"), /\r\n"dark\\tgreen"\r\n/);
        t.match(await enter("get none"), /kvcli: none: not found/);
        t.match(await enter("3 incr app/n"), /\r\n1\r\n2\r\n3\r\n/);
      },
    );

    await t.test("lines that are typed before the prompt is there run in their order", async (t) => {
      const ahead = new PseudoTerminal(KVCLI, environment);
      try {
        ahead.type("put ahead 1\rincr ahead\rget ahead\rincr ahead\rget ahead\r");
        const shown = await ahead.until(/"3"\r\nkvd n1:\d+ rev \d+> $/);
        t.match(shown, /version=1\r\n.*\r\n2\r\n.*\r\n"2"\r\n.*\r\n3\r\n.*\r\n"3"\r\n/);
      } finally {
        ahead.kill();
      }
    });

    await t.test("tab completes verbs and the keys that there are", async (t) => {
      terminal.type("get app/c\t");
      await terminal.until(/get app\/colour $/);
      t.match(await enter(""), /green/);
    });

    await t.test("hints are shown in grey, and erased", async (t) => {
      terminal.type("put ");
      await terminal.until(/<key> <value>$/);
      t.match(terminal.raw, "\x1b[90m<key> <value>\x1b[39m");
      terminal.type("\x03");
      await terminal.until(PROMPT);
      await enter(":set nohints");
      terminal.type("put x y");
      await terminal.until(/put x y$/);
      terminal.type("\x03");
      await terminal.until(PROMPT);
    });

    await t.test("Ctrl-C cancels only the command", async (t) => {
      terminal.type("wait never\r");
      await terminal.until(/wait never\r\r\n/);
      terminal.type("\x03");
      t.match(await terminal.until(PROMPT), /kvcli: interrupted/);
      t.match(await enter("get app/n"), /"3"/);
      terminal.type("watch app/n\r");
      await terminal.until(/watch app\/n\r\r\n/);
      terminal.type("\x03");
      await terminal.until(PROMPT);
    });

    await t.test("multi gathers a transaction under a prompt of its own", async (t) => {
      terminal.type("multi absent(q)\r");
      await terminal.until(/\(txn\)> $/);
      terminal.type("put q 1\r");
      await terminal.until(/\(txn\)> $/);
      t.match(await enter("exec"), /then {2}rev=\d+\r\nq {2}put {2}version=1/);
    });

    await t.test("a pasted transaction with a mistake is not run", async (t) => {
      terminal.type("multi\rput half 1\rputt b 2\rexec");
      await terminal.until(/line 1, character 5.*remaining pasted input.*\(txn\)> $/s);
      await enter("discard");
      t.match(await enter("get half"), /not found/);
    });

    await t.test("connect refuses a bad address, and stays connected", async (t) => {
      t.match(await enter("connect 7400"), /'7400' is not HOST:PORT/);
    });

    await t.test("the answer to a question is not run as a command", async (t) => {
      terminal.type("del --prefix q\r");
      await terminal.until(/delete 1 key \(q\)\? \[y\/N\] $/);
      terminal.type("y\r");
      t.match(await terminal.until(PROMPT), /1 key deleted/);
    });

    await t.test("help lists all there is, and says all about one", async (t) => {
      const all = await enter("help");
      for (const word of ["get [key]", "multi", "connect", ".timer"]) t.match(all, word);
      t.match(await enter("? get"), /print a key's value/);
      t.match(await enter(".timer on"), / ms\r\n/);
      await enter(".timer off");
    });

    await t.test(
      "a thousand pasted lines are run, each once, in their order",
      { timeout: 300_000 },
      async (t) => {
        const lines = Array.from({ length: 1_000 }, (_, at) =>
          at % 5 === 0 ? `append paste ${at},` : "wait 1ms",
        );
        terminal.type(`${lines.join("\r")}\r`);
        await terminal.until(/append paste 995,[\s\S]*kvd n1:\d+ rev \d+> $/, 90_000);
        const appended = lines.flatMap((line) => line.split(" ")[2] ?? []);
        t.equal(appended.length, 200);
        t.ok((await enter("get paste -o raw")).includes(appended.join("")));
      },
    );

    await t.test("the history is saved in a private file, and Ctrl-R searches it", async (t) => {
      t.equal(statSync(historyFile).mode & 0o777, 0o600);
      t.match(readFileSync(historyFile, "utf8"), /^put app\/colour "dark\\tgreen"\nget app\/colour\n/);
      terminal.type("t app/c\x12");
      await terminal.until(/get app\/colour ?$/);
      t.match(await enter(""), /green/);
      terminal.type("\x1b[A");
      await terminal.until(/get app\/colour ?$/);
      terminal.type("\x03");
      await terminal.until(PROMPT);
    });

    await t.test("Ctrl-R searches as a shell does", async (t) => {
      for (const line of ["put team/ada 1", "put team/bob 2"]) await enter(line);
      terminal.type("\x12");
      await terminal.until(/\(reverse-i-search\)`': $/);
      terminal.type("ada");
      await terminal.until(/\(reverse-i-search\)`ada': put team\/ada 1$/);
      t.match(await enter(""), /team\/ada {2}rev=\d+ {2}version=2/);
      terminal.type("\x12team\x12");
      await terminal.until(/`team': put team\/bob 2$/);
      terminal.type("\x12");
      await terminal.until(/\(failed reverse-i-search\)`team': put team\/bob 2$/);
      terminal.type("\x07");
      await terminal.until(PROMPT);
      terminal.type("x\x12\x7fbob\x1b[D");
      await terminal.until(/put team\/bob 2$/);
      t.match(await enter("7"), /team\/bob {2}rev=\d+ {2}version=2/);
      t.match(
        await enter("get team/bob"),
        /"72"/,
        "an arrow key leaves the search for the line that was found",
      );
    });

    await t.test("text pasted into the middle of a line stays there, tabs included", async (t) => {
      await enter("put pasted ' 12'\x1b[D\x1b[Da\tb\x1b[D\x1b[Dx");
      t.match(await enter("get pasted"), /" 1ax\\tb2"/);
    });

    await t.test("a line can be left, and the prompt by Ctrl-D, with status 0", async (t) => {
      terminal.type("connect 127.0.0.1:9\r");
      await terminal.until(/not connected> $/);
      await enter(`connect ${environment["KVD_ENDPOINTS"]}`);
      terminal.type("\x04");
      t.equal(await terminal.ended(), 0);
    });
  });
});

t.test("a reader that goes away ends kvcli quietly", { skip, timeout: 300_000 }, async (t) => {
  const cluster = await startCluster(t, { nodes: 1 });
  const client = await cluster.client();
  for (let at = 0; at < 20; at++)
    await client.putAll(
      Array.from({ length: 500 }, (_, index) => [`many/${at}/${index}/${"x".repeat(80)}`, ""]),
    );
  const command = `${KVCLI.join(" ")} ls | head -1; echo "\${PIPESTATUS[0]}"`;
  const terminal = new PseudoTerminal(["bash", "-c", command], {
    KVD_ENDPOINTS: cluster.endpoints().join(","),
  });
  try {
    const shown = await terminal.until(/many.*\r\n\d+\r\n$/);
    t.match(shown, /^many\/0\/0\/x+\r\n0\r\n$/, "one line, no complaint, status 0");
  } finally {
    terminal.kill();
  }
});
