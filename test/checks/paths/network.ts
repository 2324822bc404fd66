import { spawnSync } from "node:child_process";
import { HostNetwork } from "../../framework/machines/host-network.ts";
import { Relay } from "../../framework/machines/relay.ts";

/** Hosts in network namespaces, joined by a relay of IP packets that treats all protocols alike. */
export class PathNetwork {
  readonly relay: Relay;
  readonly #hosts: HostNetwork;
  readonly #names: readonly string[];

  private constructor(hosts: HostNetwork, names: readonly string[], relay: Relay) {
    this.relay = relay;
    this.#hosts = hosts;
    this.#names = names;
  }

  static async open(names: readonly string[]): Promise<PathNetwork> {
    const hosts = await HostNetwork.open();
    for (const [index, name] of names.entries()) hosts.add(name, `10.77.0.${index + 1}`);
    return new PathNetwork(hosts, names, await Relay.start(names, (words) => hosts.at("bridge", words)));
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

  /** The command line that runs `words` on a host. */
  at(index: number, words: readonly string[]): readonly string[] {
    return this.#hosts.at(this.#names[index] as string, words);
  }

  async close(): Promise<void> {
    await this.relay.close();
    await this.#hosts.close();
  }

  #run(host: string, words: readonly string[]): void {
    const [program = "", ...args] = this.#hosts.at(host, words);
    const { status, stderr } = spawnSync(program, args, { encoding: "utf8" });
    if (status !== 0) throw new Error(`${words.join(" ")}: ${stderr.trim()}`);
  }
}
