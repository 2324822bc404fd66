import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { noPseudoTerminalReason, PseudoTerminal } from "./pseudo-terminal.ts";

t.test(
  "a node in a terminal goes on after Ctrl-S and the signals of log rotation, and ends with its terminal",
  { timeout: 120_000, skip: noPseudoTerminalReason() ?? false },
  async (t) => {
    await withDirectory(async (directory) => {
      const [port, other] = await freePorts(2);
      const data = join(directory, "node");
      const environment = { KVD_ENDPOINTS: `127.0.0.1:${port}`, KVD_TIMEOUT: "20s" };
      const run = (name: "kvd" | "kvcli" | "kvadm", ...args: string[]) =>
        runProgram(name, args, { environment });
      t.match(await run("kvd", "init", "--single", "--listen", `127.0.0.1:${port}`, "--data-dir", data), {
        status: 0,
      });
      const start = `exec node bin/kvd start --data-dir ${data} --security plain --http-listen off`;
      const terminal = new PseudoTerminal(["sh", "-c", `echo pid $$; ${start}`], {});
      const pid = Number(/pid (\d+)/.exec(await terminal.until(/ started /))?.[1]);
      t.match(await run("kvcli", "put", "a", "1"), { status: 0 });

      terminal.type("\x13");
      const join4 = join(directory, "n2.join");
      t.match(await run("kvadm", "member", "add", "n2", `127.0.0.1:${other}`, "-f", join4), { status: 0 });
      t.match(await run("kvcli", "get", "a"), { status: 0 }, "though the terminal takes no line of its log");
      terminal.type("\x11");
      await terminal.until(/membership/);

      for (const signal of ["SIGHUP", "SIGUSR1", "SIGUSR2"] as const) {
        process.kill(pid, signal);
        t.notMatch(await terminal.until(new RegExp(`signal_ignored signal=${signal}`)), /Debugger/);
      }
      t.match(await run("kvcli", "get", "a"), { status: 0 });
      terminal.kill();
      await whenGone(pid);
    });
  },
);

t.test(
  "a node under nohup outlasts its terminal",
  { timeout: 120_000, skip: noPseudoTerminalReason() ?? false },
  async (t) => {
    await withDirectory(async (directory) => {
      const [port] = await freePorts(1);
      const [data, log] = [join(directory, "node"), join(directory, "log")];
      const logged = async (word: string): Promise<string> => {
        while (!readFileSync(log, "utf8").includes(word)) await sleep(20);
        return readFileSync(log, "utf8");
      };
      await runProgram("kvd", ["init", "--single", "--listen", `127.0.0.1:${port}`, "--data-dir", data]);
      const start = `nohup node bin/kvd start --data-dir ${data} --security plain --http-listen off`;
      const terminal = new PseudoTerminal(
        ["sh", "-c", `: >${log}; ${start} >${log} 2>&1 & echo pid $!; wait`],
        {},
      );
      const pid = Number(/pid (\d+)/.exec(await terminal.until(/pid \d+\s/))?.[1]);
      await logged("started");
      terminal.kill();
      t.match(await logged("SIGHUP"), /signal_ignored.*SIGHUP/);
      process.kill(pid);
      await whenGone(pid);
    });
  },
);

async function whenGone(pid: number): Promise<void> {
  for (;;) {
    try {
      process.kill(pid, 0);
    } catch {
      return;
    }
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}
