// Three encrypted nodes on hosts of their own, and an operator's workstation. Only for use inside `enterNetwork`.

import type { ChildProcess } from "node:child_process";
import { mkdirSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { KVADM } from "../../../src/cli/kvadm.ts";
import { KVCLI } from "../../../src/cli/kvcli.ts";
import { runProgram } from "../../../src/cli/shared/program/program.ts";
import { BACKUP_OPTIONS } from "../../../src/tools/migration/deployment/services.ts";
import { noHostNetworkReason } from "../../framework/machines/host-network.ts";
import { hostOf, onHost } from "../../framework/machines/network.ts";
import { FakeTerminal } from "../../framework/processes/fake-terminal.ts";
import {
  type CommandLine,
  endChild,
  isInstalled,
  outputOf,
  startChild,
} from "../../framework/processes/processes.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { until } from "../../framework/until.ts";

export const PORTS = { http: 7480, etcd: 2379, probes: 2381 } as const;

const BIN = join(REPOSITORY, "bin");
/** File permissions then apply to root as they do to the service's user, who may not be able to read the repository. */
const UNPRIVILEGED = ["setpriv", "--bounding-set", "-dac_override,-dac_read_search"] as const;

/** Why this machine cannot run a site, or false. */
export function obstacle(): string | false {
  const missing = ["etcdctl", "faketime", "prometheus"].find((program) => !isInstalled(program));
  return missing === undefined ? noHostNetworkReason() : `${missing} is not installed`;
}

/** A machine with a small disk for its node. */
export class Machine {
  readonly name: string;
  readonly address: string;
  readonly disk: string;
  readonly data: string;
  /** Its `tls.pem`. */
  readonly pem: string;
  readonly #index: number;
  #node: ChildProcess | undefined;

  constructor(directory: string, index: number) {
    this.#index = index;
    this.name = `n${index + 1}`;
    this.address = hostOf(index);
    this.disk = join(directory, this.name);
    this.data = join(this.disk, "main");
    this.pem = join(this.data, "tls.pem");
  }

  get isRunning(): boolean {
    return this.#node !== undefined && this.#node.exitCode === null && this.#node.signalCode === null;
  }

  /** The command line that runs `command` on this machine. */
  on(command: CommandLine): CommandLine {
    return onHost(this.#index, command);
  }

  /** Writes the usual configuration, with these sections in place of its own. It takes effect at the next start. */
  configure(changes: object = {}): void {
    const usual = {
      data_dir: this.data,
      // Without this, kvd cannot know that clients use the address, and only warns of another host's certificate.
      "tls.required_hosts": this.address,
      http: { listen: `0.0.0.0:${PORTS.http}` },
      etcd: { listen: `0.0.0.0:${PORTS.etcd}`, metrics_listen: `0.0.0.0:${PORTS.probes}` },
    };
    writeFileSync(`${this.disk}.yaml`, JSON.stringify({ ...usual, ...changes }));
  }

  /** Like `systemctl start`: resolves once the node has started or exited, and says which. */
  async start(): Promise<boolean> {
    if (this.isRunning) return true;
    const command = [...UNPRIVILEGED, join(BIN, "kvd"), "start", "--config", `${this.disk}.yaml`] as const;
    const log = openSync(`${this.disk}.log`, "a");
    let output = "";
    this.#node = startChild(this.on(command), { stdio: ["ignore", "ignore", "pipe"] });
    this.#node.stderr?.on("data", (bytes: Buffer) => {
      writeFileSync(log, bytes);
      output += bytes;
    });
    await until(`${this.name} starts or exits`, async () => / started /.test(output) || !this.isRunning);
    return this.isRunning;
  }

  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    if (this.#node !== undefined) await endChild(this.#node, signal);
  }
}

export class Site {
  readonly directory: string;
  readonly machines: readonly Machine[];
  /** The directory with the CA and the admin's credentials. */
  secrets: string;
  /** Until the first mistake. */
  isNew = true;
  #backup: ChildProcess | undefined;

  constructor(directory: string) {
    this.directory = directory;
    this.secrets = join(directory, "prod");
    this.machines = [0, 1, 2].map((index) => new Machine(directory, index));
  }

  get #environment() {
    return {
      HOME: this.directory,
      KVD_ENDPOINTS: this.machines.map(({ address }) => address).join(),
      KVD_KEY_FILE: join(this.secrets, "admin.key"),
    };
  }

  /** The arguments of `kvadm cluster new`. */
  get members(): string {
    return this.machines.map(({ name, address }) => `${name}=${address}`).join(" ");
  }

  async open(): Promise<void> {
    await this.must(`kvadm cluster new ${this.members} --out ${this.secrets}`);
    await Promise.all(
      this.machines.map(async (machine) => {
        mkdirSync(machine.disk);
        await outputOf(["mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", machine.disk]);
        machine.configure();
        await this.shell(`kvd init ${this.secrets}/${machine.name}.node --data-dir ${machine.data}`);
        await machine.start();
      }),
    );
    await this.must("kvcli set greeting hello --timeout 60s");
    const backup = ["backup", "run", "--to", join(this.directory, "backup"), ...BACKUP_OPTIONS.split(" ")];
    this.#backup = startChild([join(BIN, "kvadm"), ...backup], { env: this.#environment, stdio: "ignore" });
  }

  /** Runs `kvadm` or `kvcli` in this process. */
  async run(
    line: string,
  ): Promise<{ readonly status: number; readonly stdout: string; readonly text: string }> {
    const [name, ...words] = line.split(" ");
    const terminal = new FakeTerminal(this.#environment);
    const status = await runProgram(name === "kvcli" ? KVCLI : KVADM, words, terminal);
    return { status, stdout: terminal.stdout, text: `${terminal.stdout}${terminal.stderr}`.trim() };
  }

  async must(line: string): Promise<string> {
    const { status, stdout, text } = await this.run(line);
    if (status !== 0) throw new Error(`${line} exits with code ${status}: ${text}`);
    return stdout;
  }

  /** Runs a script on the workstation, and rejects if it fails. */
  shell(script: string): Promise<string> {
    const env = { ...this.#environment, PATH: `${BIN}:${process.env["PATH"]}` };
    return outputOf(["sh", "-ec", script], { cwd: this.directory, env });
  }

  async close(): Promise<void> {
    if (this.#backup !== undefined) await endChild(this.#backup);
    for (const machine of this.machines) {
      await machine.stop("SIGKILL");
      // The hosts outlive the site, and a case that has failed has not undone its mistake.
      await outputOf(machine.on(["ip", "route", "flush", "type", "blackhole"]));
      await outputOf(["umount", "--lazy", machine.disk]);
    }
  }
}
