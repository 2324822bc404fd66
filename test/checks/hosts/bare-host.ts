import { join } from "node:path";
import type { HostNetwork } from "../../framework/machines/host-network.ts";
import { InnerProgram } from "../../framework/machines/inner-program.ts";
import { REPOSITORY } from "../../framework/repository.ts";

type Program = "kvd" | "kvcli" | "kvadm";

/** A host that is only a network namespace. It runs the programs of this build without a service manager. */
export class BareHost {
  readonly name: string;
  readonly #network: HostNetwork;

  constructor(network: HostNetwork, name: string, address: string) {
    network.add(name, address);
    this.name = name;
    this.#network = network;
  }

  start(program: Program, ...args: readonly string[]): InnerProgram {
    const words = [process.execPath, join(REPOSITORY, "bin", program), ...args];
    return new InnerProgram(this.#network.at(this.name, words));
  }

  /** Runs a program and returns its output. A failure rejects with that output. */
  async run(program: Program, ...args: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await this.start(program, ...args).ended;
    if (status === 0) return stdout;
    throw new Error(`${this.name}: ${program} ${args.join(" ")}: status ${status}: ${stderr}`);
  }
}
