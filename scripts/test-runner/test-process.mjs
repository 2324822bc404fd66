import { fork } from "node:child_process";
import { once } from "node:events";
import { chmodSync, copyFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { hidingWords, isUserSetting } from "./isolation.mjs";
import { TESTS } from "./plan.mjs";
import { makeScratch, removeScratch } from "./scratch.mjs";

/** A file that reports nothing for this long counts as hanging. The limit is generous, for busy machines. */
const SILENT_SECONDS_MAX = 360;
const EXIT_MS_MAX = 30_000;
const REPORT_LINES_MAX = 400;
/** Lines of TAP that do not help to understand a failure. */
const NOISE = /^\s*(?:ok \d|1\.\.\d|$)/;

/** Tests keep all cores busy, so helper threads only cost them time. The daemons that tests start do not get these. */
const ENGINE_FLAGS = ["--min-semi-space-size=32", "--max-semi-space-size=32", "--no-parallel-scavenge"];
const [PROGRAM, ...WORDS] = [...hidingWords(), process.execPath, ...process.execArgv, ...ENGINE_FLAGS];

/** A process that runs test files one after the other. It starts on demand, also after `end`. */
export class TestProcess {
  #child;
  #scratch;
  /** The file that is running: its output so far, its timer, and `finish`. */
  #current;

  /** Resolves to `{ file, isPassed, seconds, skips, report }`. */
  async run(file) {
    if (this.#child === undefined) this.#start();
    const startMs = performance.now();
    const lines = [];
    const skips = [];
    const timer = setTimeout(
      () => this.#fail(`no output for ${SILENT_SECONDS_MAX} s after: ${this.#current.lastLine.trim()}`),
      SILENT_SECONDS_MAX * 1000,
    );
    const isPassed = await new Promise((finish) => {
      this.#current = { lines, lastLine: "its start", skips, timer, finish };
      this.#child.send({ file, url: new URL(file, TESTS).href });
    });
    clearTimeout(timer);
    const seconds = Math.round((performance.now() - startMs) / 10) / 100;
    return { file, isPassed, seconds, skips, report: lines.join("\n") };
  }

  /** Like `end`. Under c8, the process first exits by itself, because only then does Node save which lines it has run. */
  async finish() {
    if (this.#child?.connected && process.env.NODE_V8_COVERAGE) {
      this.#child.disconnect();
      // A process that hangs in a loop never exits.
      await once(this.#child, "exit", { signal: AbortSignal.timeout(EXIT_MS_MAX) }).catch(() => undefined);
    }
    this.end();
  }

  /** Kills the process and all that it started. tap catches SIGTERM, so an endless loop would survive that. */
  end() {
    if (this.#child === undefined) return;
    this.#child.kill("SIGKILL");
    this.#child = undefined;
    removeScratch(this.#scratch);
  }

  #start() {
    this.#scratch = makeScratch();
    const inherited = Object.entries(process.env).filter(([name]) => !isUserSetting(name));
    const env = {
      TAP_TIMEOUT: String(SILENT_SECONDS_MAX),
      ...Object.fromEntries(inherited),
      TMPDIR: this.#scratch,
      // The user's own has contexts, a command history and a list of backups.
      HOME: this.#scratch,
    };
    // Node reads these certificates at every start, which takes a tenth of a second, and no test needs them.
    delete env.NODE_EXTRA_CA_CERTS;
    // Under nohup, this would make the programs ignore the hang-ups that tests send.
    delete env._;
    // A copy, because programs that run as another user may not be able to read the repository.
    const preload = join(this.#scratch, ".optimize-later.cjs");
    copyFileSync(new URL("optimize-later.cjs", import.meta.url), preload);
    chmodSync(preload, 0o644);
    env.NODE_OPTIONS = `${env.NODE_OPTIONS ?? ""} --require ${JSON.stringify(preload)}`;
    const child = fork(new URL("host.mjs", import.meta.url), {
      env,
      execPath: PROGRAM,
      execArgv: WORDS,
      stdio: ["ignore", "pipe", "pipe", "ipc"],
    });
    this.#child = child;
    const unlessEnded =
      (listener) =>
      (...args) =>
        this.#child === child && listener(...args);
    createInterface({ input: child.stdout }).on(
      "line",
      unlessEnded((line) => this.#onTap(line)),
    );
    createInterface({ input: child.stderr }).on(
      "line",
      unlessEnded((line) => this.#note(line)),
    );
    child.on(
      "error",
      unlessEnded(({ message }) => this.#fail(message)),
    );
    child.on(
      "close",
      unlessEnded((status, signal) => this.#fail(`the process ended with ${signal ?? status}`)),
    );
  }

  #onTap(line) {
    this.#current.timer.refresh();
    this.#current.lastLine = line;
    const skip = /^ *ok \d+ - (.* # SKIP.*)/.exec(line);
    if (skip !== null) this.#current.skips.push(skip[1]);
    if (!NOISE.test(line)) this.#note(line);
    // Only the verdict on a whole file is not indented.
    if (/^(?:not )?ok \d/.test(line)) this.#current.finish(line.startsWith("ok"));
  }

  #note(line) {
    const { lines } = this.#current;
    // A title that directly follows another one at its depth means that the earlier test passed.
    const title = /^ *# Subtest: /.exec(line)?.[0];
    if (title !== undefined && lines.at(-1)?.startsWith(title)) lines.pop();
    if (lines.length === REPORT_LINES_MAX) lines.splice(REPORT_LINES_MAX / 2, 2, "[lines left out]");
    lines.push(line);
  }

  #fail(reason) {
    this.#note(reason);
    this.#current.finish(false);
  }
}
