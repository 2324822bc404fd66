import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { present } from "../../../src/core/base/assert.ts";
import { childrenOf } from "../processes/process-usage.ts";
import { removeAtExit } from "../processes/processes.ts";

const BRIDGE = "kvd0";
/**
 * Other users become root in a user namespace. There they can build the network, but cannot boot a system or capture
 * frames.
 */
export const IS_ROOT = process.getuid?.() === 0;
const NAMESPACES = [...(IS_ROOT ? [] : ["--user", "--map-root-user"]), "--net", "--mount"];
const OWN_PIDS = ["--pid", "--fork", "--kill-child", "--mount-proc"];

/** The first process of the namespaces. It ends them when its standard input closes. */
const HOLDER = `set -e
mount -t tmpfs tmpfs /run
mkdir -p /run/netns /run/lock
mount --bind "$1" /etc/hosts
ip link add ${BRIDGE} mtu "$2" up type bridge
echo ready
exec cat > /dev/null`;

/** Why there can be no such network here, for `skip`; false when there can. */
export function noHostNetworkReason(): string | false {
  const script = `ip link add ${BRIDGE} type bridge && ip link add name left type veth peer name right && mount -t tmpfs tmpfs /run`;
  const { status } = spawnSync("unshare", [...NAMESPACES, ...OWN_PIDS, "sh", "-c", script]);
  return status === 0 ? false : "this machine makes no network namespaces with a bridge (iproute2, veth)";
}

interface NetworkOptions {
  readonly mtu: number;
  /** Its programs see all processes of the machine in /proc. In return, they do not end with the network. */
  readonly sharesPids: boolean;
}

/**
 * Named hosts on one bridge, in isolated namespaces, for tests and benches. The network and all its processes end with
 * `close`, or when this process ends for any reason.
 */
export class HostNetwork {
  readonly #holder: ChildProcess;
  readonly #directory: string;
  readonly #options: NetworkOptions;
  readonly #addresses = new Map<string, string>();

  private constructor(holder: ChildProcess, directory: string, options: NetworkOptions) {
    this.#options = options;
    this.#holder = holder;
    this.#directory = directory;
  }

  static async open(options: NetworkOptions = { mtu: 1500, sharesPids: false }): Promise<HostNetwork> {
    const directory = mkdtempSync(join(tmpdir(), "kvd-hosts-"));
    removeAtExit(directory);
    const names = join(directory, "names");
    writeFileSync(names, "");
    const namespaces = options.sharesPids ? NAMESPACES : [...NAMESPACES, ...OWN_PIDS];
    const holder = spawn("unshare", [...namespaces, "sh", "-c", HOLDER, "holder", names, `${options.mtu}`], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    const network = new HostNetwork(holder, directory, options);
    const isReady = await Promise.race([
      once(holder.stdout, "data").then(() => true),
      once(holder, "exit").then(() => false),
    ]);
    if (isReady) return network;
    await network.close();
    throw new Error("the network's namespaces cannot be made");
  }

  /** Adds a host and connects it to the bridge. */
  add(name: string, address: string): void {
    const mtu = ["mtu", `${this.#options.mtu}`];
    this.#ip(["netns", "add", name]);
    this.#ip([
      "link",
      "add",
      "name",
      name,
      ...mtu,
      "type",
      "veth",
      "peer",
      "name",
      "eth0",
      ...mtu,
      "netns",
      name,
    ]);
    this.#ip(["link", "set", name, "master", BRIDGE, "up"]);
    this.#ip(["-n", name, "link", "set", "lo", "up"]);
    this.#ip(["-n", name, "link", "set", "eth0", "up"]);
    this.move(name, address);
  }

  /** Gives the bridge an address, so that the programs there can talk to the hosts. */
  addressBridge(address: string): void {
    this.#ip(["link", "set", "lo", "up"]);
    this.#ip(["addr", "add", `${address}/24`, "dev", BRIDGE]);
  }

  /** Changes the host's address, and points its name at the new one. */
  move(name: string, address: string): void {
    this.#ip(["-n", name, "addr", "flush", "dev", "eth0"]);
    this.#ip(["-n", name, "addr", "add", `${address}/24`, "dev", "eth0"]);
    this.#addresses.set(name, address);
    writeFileSync(join(this.#directory, "names"), this.names());
  }

  /** The host names in the format of /etc/hosts. */
  names(): string {
    const lines = [...this.#addresses].map(([name, address]) => `${address} ${name}\n`);
    return ["127.0.0.1 localhost\n", ...lines].join("");
  }

  unplug(name: string): void {
    this.#ip(["link", "set", name, "down"]);
  }

  plugIn(name: string): void {
    this.#ip(["link", "set", name, "up"]);
  }

  /** The command line that runs `words` on the host, or on the bridge, which sees all traffic. */
  at(host: string | "bridge", words: readonly string[]): readonly string[] {
    const { sharesPids } = this.#options;
    const outer = present(this.#holder.pid, "unshare has started");
    const holder = sharesPids ? outer : present(childrenOf(outer)[0], "the namespaces are held");
    // Without this option nsenter calls setgroups, which such a user namespace forbids.
    const user = IS_ROOT ? [] : ["--user", "--preserve-credentials"];
    const namespaces = ["--net", "--mount", ...(sharesPids ? [] : ["--pid"]), ...user];
    const there = host === "bridge" ? words : ["ip", "netns", "exec", host, ...words];
    return ["nsenter", "--target", `${holder}`, ...namespaces, "--", ...there];
  }

  async close(): Promise<void> {
    const { exitCode, signalCode } = this.#holder;
    const ended = exitCode === null && signalCode === null ? once(this.#holder, "exit") : undefined;
    this.#holder.stdin?.end();
    await ended;
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #ip(words: readonly string[]): void {
    const [program = "", ...args] = this.at("bridge", ["ip", ...words]);
    const { status, stderr } = spawnSync(program, args, { encoding: "utf8" });
    if (status !== 0) throw new Error(`ip ${words.join(" ")}: ${stderr.trim()}`);
  }
}
