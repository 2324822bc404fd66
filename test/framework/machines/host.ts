import { strict as assert } from "node:assert";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { KVADM } from "../../../src/cli/kvadm.ts";
import { KVCLI } from "../../../src/cli/kvcli.ts";
import { EXIT_CODES } from "../../../src/cli/shared/program/exit-codes.ts";
import { runProgram } from "../../../src/cli/shared/program/program.ts";
import { freePorts } from "../../../src/tools/dev/ports.ts";
import { FakeTerminal } from "../processes/fake-terminal.ts";
import { type Ended, endOf } from "../processes/programs.ts";
import { REPOSITORY } from "../repository.ts";

const BIN = join(REPOSITORY, "bin");
const UDP_PORTS = [7401, 7402, 7403, 7404, 7410, 7411, 7412, 7413];
const TCP_PORTS = [7480, 7481, 7482, 7483, 7484];
/** The document's system paths, which are moved below the test's directory. */
const PLACES = /(?<![\w/])\/(?:var\/lib\/kvd|etc\/(?:kvd|app\.cfg)|tmp\/look|srv\/kvd[\w-]*)(?=\/|\s|$)/g;
/** The document's machines 10.0.0.1 to 10.0.0.4, with or without their HTTP port. Here they are ports of loopback. */
const MACHINES = /\b10\.0\.0\.([1-4])\b(:7480)?/g;
const OTHER_HOST = /\b(?!127\.)\d+\.\d+\.\d+\.\d+\b|\.example\b/;
/** A command that needs no shell. */
const SIMPLE = /^(kvadm|kvcli) [\w@%+=:,./ -]+$/;
const PORT_TAKEN = EXIT_CODES.local;
const LONG_TIMEOUT = "60s";
const WAIT_MS_MAX = 180_000;
/**
 * Options that set the HTTP address. Without one a node uses the default, which two nodes on one machine cannot
 * share.
 */
const HTTP_NAMED = /--(?:config|http-listen) /;

/**
 * The host of a reader who follows the document: a working directory, shell variables and started nodes. Commands run
 * as written, except for their paths, addresses and ports.
 */
export class Host {
  /** The reader's working directory. */
  readonly work: string;
  readonly #root: string;
  readonly #ports: ReadonlyMap<string, number>;
  readonly #variables: Record<string, string> = { KVD_TIMEOUT: LONG_TIMEOUT };
  readonly #nodes = new Map<string, ChildProcess>();
  readonly #before = process.cwd();
  readonly #openedMs = performance.now();
  /** Each command with its status, start and duration. */
  readonly #course: string[] = [];
  #isClosed = false;

  constructor(root: string, ports: ReadonlyMap<string, number>) {
    this.#root = root;
    this.#ports = ports;
    this.#variables["XDG_CONFIG_HOME"] = join(root, "config");
    this.work = join(root, "work");
    mkdirSync(this.work);
    process.chdir(this.work);
  }

  static async open(root: string): Promise<Host> {
    const udp = await freePorts(UDP_PORTS.length);
    const tcp = await freePorts(TCP_PORTS.length, "tcp");
    const free = [...udp, ...tcp];
    return new Host(
      root,
      new Map([...UDP_PORTS, ...TCP_PORTS].map((port, at) => [`${port}`, free[at] ?? 0])),
    );
  }

  /** The text with this host's paths, addresses and ports in the place of the document's. */
  here(text: string): string {
    return text
      .replace(PLACES, (place) => join(this.#root, place))
      .replace(MACHINES, (_, number, http) => `127.0.0.1:${http === undefined ? 740 : 748}${number}`)
      .replace(/(?<=127\.0\.0\.1:)74\d\d/g, (port) => `${this.#ports.get(port) ?? port}`);
  }

  /** Runs a command of the document to its end. `export NAME=VALUE` holds for all that follow. */
  async run(documented: string): Promise<Ended> {
    const startMs = performance.now();
    const ended = await this.#runToEnd(documented);
    const [at, took] = [startMs - this.#openedMs, performance.now() - startMs].map(seconds);
    this.#course.push(`at ${at}, ${took}, status ${ended.status}: ${documented}`);
    return ended;
  }

  async #runToEnd(documented: string): Promise<Ended> {
    const text = this.here(documented);
    assert.doesNotMatch(text, OTHER_HOST, "a command of the test stays on this host");
    const exported = /^export (\w+)=(\S+)$/.exec(text);
    if (exported !== null) {
      this.#variables[exported[1] ?? ""] = exported[2] ?? "";
      return { status: 0, stdout: "", stderr: "" };
    }
    if (!SIMPLE.test(text)) return this.#runInShell(text);
    const [name, ...words] = text.split(/ +/);
    const terminal = new FakeTerminal(this.#variables);
    const ending = runProgram(name === "kvcli" ? KVCLI : KVADM, words, terminal);
    const status = await Promise.race([ending, sleep(WAIT_MS_MAX, null, { ref: false })]);
    return { status, stdout: terminal.stdout, stderr: terminal.stderr };
  }

  async #runInShell(text: string): Promise<Ended> {
    const child = spawn("bash", ["-o", "pipefail", "-ec", text], {
      cwd: this.work,
      env: this.#environment(),
      stdio: ["ignore", "pipe", "pipe"],
      timeout: WAIT_MS_MAX,
    });
    return endOf(child);
  }

  /**
   * Starts the node `name` by its `kvd start ...`, with the trace `NAME.jsonl`. Like the systemd unit, it retries if
   * the port is taken.
   */
  start(name: string, documented: string): void {
    const log = openSync(join(this.work, `${name}.log`), "a");
    const [program = "", ...words] = this.here(documented).split(/ +/);
    const http = HTTP_NAMED.test(documented) ? {} : { KVD_SERVER_HTTP_LISTEN: this.here("127.0.0.1:7480") };
    const child = spawn(process.execPath, [join(BIN, program), ...words], {
      cwd: this.work,
      env: { ...this.#environment(), ...http, KVD_SERVER_TRACE: `${name}.jsonl` },
      stdio: ["ignore", "ignore", log],
    });
    this.#nodes.set(name, child);
    child.once("exit", (status) => {
      if (status === PORT_TAKEN && !this.#isClosed) this.start(name, documented);
    });
  }

  /** Stops a node as a service manager does. */
  async stop(name: string): Promise<void> {
    this.#node(name).kill("SIGTERM");
    await this.ended(name);
  }

  /** The exit status of a node that ends by itself. */
  async ended(name: string): Promise<number | null> {
    const child = this.#node(name);
    if (child.exitCode === null && child.signalCode === null) await once(child, "exit");
    return child.exitCode;
  }

  /** The commands that ran and the end of each node's log, for diagnosing a failure. */
  account(): string {
    const tail = (name: string) =>
      readFileSync(join(this.work, `${name}.log`), "utf8")
        .split("\n")
        .slice(-6);
    const logs = [...this.#nodes.keys()].flatMap((name) => [`${name}:`, ...tail(name)]);
    return [...this.#course, ...logs].join("\n");
  }

  /** Ends every node that still runs. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const [name, child] of this.#nodes) {
      child.kill("SIGKILL");
      await this.ended(name);
    }
    process.chdir(this.#before);
  }

  #node(name: string): ChildProcess {
    const child = this.#nodes.get(name);
    if (child === undefined) throw new Error(`there is no node ${name}`);
    return child;
  }

  #environment(): NodeJS.ProcessEnv {
    return { ...process.env, ...this.#variables, PATH: `${BIN}:${process.env["PATH"]}` };
  }
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
