import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { present } from "../../src/base/assert.ts";
import type { Address } from "../../src/base/seams.ts";
import { freePorts } from "../../src/dev/ports.ts";
import { REPOSITORY } from "../tidy/source-files.ts";
import { type Ended, runProgram } from "./programs.ts";

/** Three nodes, n1 to n3, with keys, as processes on loopback; all of it is in one directory. */
export class EncryptedCluster {
  readonly endpoints: readonly Address[];
  /** Belongs to the admin that the cluster was created with. */
  readonly keyFile: string;
  readonly #directory: string;
  readonly #daemons = new Map<string, ChildProcess>();

  private constructor(directory: string, ports: readonly number[]) {
    this.#directory = directory;
    this.endpoints = ports.map((port) => ({ host: "127.0.0.1", port }));
    this.keyFile = join(directory, "keys", "admin.key");
  }

  static async up(directory: string): Promise<EncryptedCluster> {
    const ports = await freePorts(3);
    const cluster = new EncryptedCluster(directory, ports);
    const keys = join(directory, "keys");
    const members = ports.map((port, index) => `n${index + 1}=127.0.0.1:${port}`);
    succeeded(await runProgram("kvadm", ["cluster", "new", ...members, "--out", keys]));
    for (const name of ["n1", "n2", "n3"]) {
      const made = ["init", join(keys, `${name}.node`), "--data-dir", cluster.dataOf(name)];
      succeeded(await runProgram("kvd", made));
      cluster.start(name);
    }
    return cluster;
  }

  dataOf(name: string): string {
    return join(this.#directory, name);
  }

  start(name: string): void {
    const program = join(REPOSITORY, "bin", "kvd");
    const args = [program, "start", "--data-dir", this.dataOf(name), "--http-listen", "off"];
    this.#daemons.set(name, spawn(process.execPath, args, { stdio: "ignore" }));
  }

  async stop(name: string): Promise<void> {
    const daemon = present(this.#daemons.get(name), `${name} runs`);
    this.#daemons.delete(name);
    const ended = new Promise((resolve) => daemon.once("exit", resolve));
    daemon.kill("SIGTERM");
    await ended;
  }

  async down(): Promise<void> {
    await Promise.all([...this.#daemons.keys()].map((name) => this.stop(name)));
  }

  /** `kvadm` with the admin's key, at n1. */
  kvadm(...args: readonly string[]): Promise<Ended> {
    const port = this.endpoints[0]?.port;
    const access = ["-E", `127.0.0.1:${port}`, "--key-file", this.keyFile, "--timeout", "30s"];
    return runProgram("kvadm", [...args, ...access], { timeoutMs: 60_000 });
  }
}

function succeeded({ status, stderr }: Ended): void {
  if (status !== 0) throw new Error(stderr);
}
