import { execFileSync, spawn, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface, type Interface } from "node:readline";
import type { Writable } from "node:stream";
import { HostNetwork } from "../../bench/systems/host-network.ts";
import { REPOSITORY } from "../tidy/source-files.ts";

const SOURCE = join(REPOSITORY, "test", "paths", "relay.c");

/** The impairments of one direction. Shares are from 0 to 1; an absent field means no impairment. */
export interface Way {
  readonly loss?: number;
  readonly delayMs?: number;
  /** The share of packets that take twice as long, so that later ones overtake them. */
  readonly late?: number;
  readonly doubled?: number;
  readonly bytesPerSecond?: number;
}

/** Hosts in network namespaces, joined by a relay of IP packets that treats all protocols alike. */
export class PathNetwork {
  readonly #hosts: HostNetwork;
  readonly #names: readonly string[];
  readonly #directory: string;
  readonly #commands: Writable;
  readonly #answers: AsyncIterator<string>;
  readonly #lines: Interface;

  private constructor(parts: {
    hosts: HostNetwork;
    names: readonly string[];
    directory: string;
    commands: Writable;
    lines: Interface;
  }) {
    this.#hosts = parts.hosts;
    this.#names = parts.names;
    this.#directory = parts.directory;
    this.#commands = parts.commands;
    this.#lines = parts.lines;
    this.#answers = parts.lines[Symbol.asyncIterator]();
  }

  static async open(names: readonly string[]): Promise<PathNetwork> {
    const directory = mkdtempSync(join(tmpdir(), "kvd-paths-"));
    const program = join(directory, "relay");
    execFileSync("cc", ["-O2", "-o", program, SOURCE]);
    const hosts = await HostNetwork.open();
    for (const [index, name] of names.entries()) hosts.add(name, `10.77.0.${index + 1}`);
    const [command = "", ...args] = hosts.at("bridge", [program, ...names]);
    const relay = spawn(command, args, { stdio: ["pipe", "pipe", "inherit"] });
    const lines = createInterface({ input: relay.stdout });
    const network = new PathNetwork({ hosts, names, directory, commands: relay.stdin, lines });
    if ((await network.#answer()) === "ready") return network;
    await network.close();
    throw new Error("the relay did not start");
  }

  /** The address of a host on the relay's network. */
  addressOf(index: number): string {
    return `10.78.0.${index + 1}`;
  }

  /** Call once for each network: processes look at it when they start. */
  setMtu(bytes: number): void {
    for (const [index, name] of this.#names.entries()) {
      this.#run(name, ["ip", "link", "set", "way", "mtu", `${bytes}`, "up"]);
      this.#run(name, ["ip", "addr", "replace", `${this.addressOf(index)}/24`, "dev", "way"]);
    }
  }

  /** Sets the impairments of packets from one host to another. */
  set(from: number, to: number, way: Way): void {
    const { loss = 0, delayMs = 0, late = 0, doubled = 0, bytesPerSecond = 0 } = way;
    this.#commands.write(`${[from, to, loss, delayMs, late, doubled, bytesPerSecond].join(" ")}\n`);
  }

  /** Counts the packets since the network was opened, and the fragments among them. */
  async count(): Promise<{ readonly packets: number; readonly fragments: number }> {
    this.#commands.write("count\n");
    const [packets = 0, fragments = 0] = (await this.#answer()).split(" ").map(Number);
    return { packets, fragments };
  }

  /** The command line that runs `words` on a host. */
  at(index: number, words: readonly string[]): readonly string[] {
    return this.#hosts.at(this.#names[index] as string, words);
  }

  async close(): Promise<void> {
    this.#commands.end();
    this.#lines.close();
    await this.#hosts.close();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #answer(): Promise<string> {
    const { value } = await this.#answers.next();
    return value ?? "";
  }

  #run(host: string, words: readonly string[]): void {
    const [program = "", ...args] = this.#hosts.at(host, words);
    const { status, stderr } = spawnSync(program, args, { encoding: "utf8" });
    if (status !== 0) throw new Error(`${words.join(" ")}: ${stderr.trim()}`);
  }
}
