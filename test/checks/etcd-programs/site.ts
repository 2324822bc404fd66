import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { HostNetwork } from "../../framework/machines/host-network.ts";
import { InnerProgram } from "../../framework/machines/inner-program.ts";
import { onlyChildOf } from "../../framework/processes/only-child.ts";
import type { Ended } from "../../framework/processes/programs.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { until } from "../../framework/until.ts";

/** The machines: three for kvd and one to replace them, one for its clients, and two for databases. */
export const ADDRESSES = {
  n1: "10.0.0.1",
  n2: "10.0.0.2",
  n3: "10.0.0.3",
  n4: "10.0.0.4",
  apps: "10.0.0.10",
  db1: "10.0.0.21",
  db2: "10.0.0.22",
} as const;
export type Host = keyof typeof ADDRESSES;

/** A command line. Words are separated by spaces, except within an array. */
export type Line = readonly (string | readonly string[])[];

/** Most looks start a process, so they are rare. */
const LOOK_EVERY_MS = 500;
const WAIT_MS_MAX = 300_000;
/** No interface has this hardware address, so frames to it vanish. */
const NOWHERE = "02:00:00:00:00:00";

/** A program in the background. */
export interface Daemon {
  /** What it has printed so far. */
  log(): string;
  /** Throws, with the end of its log, if it has ended. */
  demandRunning(): void;
  kill(signal?: NodeJS.Signals): Promise<void>;
}

/** Machines in network namespaces, which share one directory. All programs end with the network. */
export class Site {
  readonly network: HostNetwork;
  readonly directory: string;
  readonly #startedMs = performance.now();

  constructor(network: HostNetwork, directory: string) {
    this.network = network;
    this.directory = directory;
    for (const [host, address] of Object.entries(ADDRESSES)) network.add(host, address);
  }

  /** Reports a step that has passed. */
  say(text: string): void {
    console.log(`${`${Math.round((performance.now() - this.#startedMs) / 1000)}`.padStart(5)} s  ${text}`);
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.directory, name), text);
  }

  read(name: string): string {
    return readFileSync(join(this.directory, name), "utf8");
  }

  /** Runs a program to its end, whatever its status. */
  attempt(host: Host, ...line: Line): Promise<Ended> {
    return new InnerProgram(this.#words(host, line)).ended;
  }

  /** Runs a program that must succeed, and returns its output. */
  async run(host: Host, ...line: Line): Promise<string> {
    const { status, stdout, stderr } = await this.attempt(host, ...line);
    if (status === 0) return stdout;
    throw new Error(`${host}: ${line.flat().join(" ")}: status ${status}: ${stdout}${stderr}`);
  }

  /** Starts a program, which appends its output to `NAME.log`. */
  start(host: Host, name: string, ...line: Line): Daemon {
    const [program = "", ...args] = this.#words(host, line);
    const output = openSync(join(this.directory, `${name}.log`), "a");
    const outer = spawn(program, args, { stdio: ["ignore", output, output] });
    closeSync(output);
    const ended = once(outer, "exit");
    const log = (): string => this.read(`${name}.log`);
    return {
      log,
      demandRunning() {
        if (outer.exitCode !== null || outer.signalCode !== null)
          throw new Error(`${name} has ended: ${log().slice(-500)}`);
      },
      async kill(signal = "SIGKILL") {
        const inner = onlyChildOf(outer.pid);
        if (inner !== undefined) process.kill(inner, signal);
        await ended;
      },
    };
  }

  /** The status of an HTTP request from the host `apps`; 0 without an answer. */
  async httpStatus(...line: Line): Promise<number> {
    const curl = "curl --silent --noproxy * --max-time 30 --output /dev/null --write-out %{http_code}";
    return Number((await this.attempt("apps", curl, ...line)).stdout);
  }

  /** Drops all packets between `host` and `others`, until the returned function is called. */
  async cut(host: Host, others: readonly Host[]): Promise<() => Promise<void>> {
    const ways = others.flatMap((other) => [[host, other] as const, [other, host] as const]);
    for (const [from, to] of ways)
      await this.run(from, `ip neigh replace ${ADDRESSES[to]} lladdr ${NOWHERE} nud permanent dev eth0`);
    return async () => {
      for (const [from, to] of ways) await this.run(from, `ip neigh del ${ADDRESSES[to]} dev eth0`);
    };
  }

  /** Programs get an empty environment, so that no proxy, context or kubeconfig of the user affects them. */
  #words(host: Host, line: Line): readonly string[] {
    const path = `PATH=${join(REPOSITORY, "bin")}:${process.env["PATH"]}`;
    const words = line.flatMap((part) => (typeof part === "string" ? part.split(" ") : part));
    const { directory } = this;
    return this.network.at(host, ["env", "-i", "-C", directory, path, `HOME=${directory}`, ...words]);
  }
}

/** Like `until`, for programs that take long on a busy machine. */
export function eventually<Found>(
  what: string,
  look: () => Promise<Found | false | undefined>,
): Promise<Found> {
  return until(what, async () => (await look()) || sleep(LOOK_EVERY_MS, false as const), WAIT_MS_MAX);
}
