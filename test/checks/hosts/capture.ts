import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { present } from "../../../src/core/base/assert.ts";
import { type HostNetwork, IS_ROOT } from "../../framework/machines/host-network.ts";
import { onlyChildOf } from "../../framework/processes/only-child.ts";

/** Why no frame can be captured here; false when they can. */
export const NO_CAPTURE =
  IS_ROOT && spawnSync("tcpdump", ["--version"]).status === 0 ? false : "it takes root and tcpdump";

/** Every frame that passes the bridge of a network. */
export class Capture {
  readonly #file: string;
  readonly #tcpdump: ChildProcess;

  private constructor(file: string, tcpdump: ChildProcess) {
    this.#file = file;
    this.#tcpdump = tcpdump;
  }

  static async start(network: HostNetwork, file: string): Promise<Capture> {
    const words = ["tcpdump", "-i", "kvd0", "--immediate-mode", "-U", "-Z", "root", "-w", file];
    const [program = "", ...args] = network.at("bridge", words);
    const tcpdump = spawn(program, args, { stdio: ["ignore", "ignore", "pipe"] });
    // "listening on kvd0": from here on nothing is missed.
    await once(tcpdump.stderr, "data");
    return new Capture(file, tcpdump);
  }

  /** All that was captured. */
  async stop(): Promise<Buffer> {
    const ended = once(this.#tcpdump, "exit");
    process.kill(present(onlyChildOf(this.#tcpdump.pid), "tcpdump runs"), "SIGTERM");
    await ended;
    return readFileSync(this.#file);
  }
}
