import { BlockList, isIPv6, type Socket } from "node:net";
import type { Lookup, Timer, Timers } from "../../../core/base/seams.ts";

/** The least time between two rounds of lookups, and the longest that a listener's start waits for the first. */
const RETRY_MS = 1_000;

/** Whether a connection arrived on an address that the port serves. */
export type Serves = (socket: Pick<Socket, "localAddress">) => boolean;

interface Deps {
  readonly lookup: Lookup;
  readonly timers: Pick<Timers, "after">;
  readonly log: (level: "info" | "warning", event: string, fields: { host: string; text?: string }) => void;
}

const familyOf = (address: string) => (isIPv6(address) ? "ipv6" : "ipv4");

/**
 * Restricts a wildcard listener to some hosts. Names are looked up until all have resolved, and again when a connection arrives on
 * another address, because a name may have moved there.
 */
export class ServedHosts {
  readonly #hosts: readonly string[] | undefined;
  readonly #deps: Deps;
  readonly #addresses = new Map<string, BlockList>();
  readonly #asking = new Set<string>();
  readonly #warned = new Set<string>();
  #retry: Timer | undefined;

  /** Without `hosts`, every address is served. */
  constructor(hosts: readonly string[] | undefined, deps: Deps) {
    this.#hosts = hosts;
    this.#deps = deps;
  }

  readonly serves: Serves = ({ localAddress = "" }) => {
    if (this.#hosts === undefined) return true;
    for (const list of this.#addresses.values())
      if (list.check(localAddress, familyOf(localAddress))) return true;
    void this.refresh();
    return false;
  };

  /** Looks the names up, unless that has just been done. */
  async refresh(): Promise<void> {
    const hosts = this.#hosts;
    if (hosts === undefined || this.#retry !== undefined) return;
    await new Promise((resolve) => {
      this.#retry = this.#deps.timers.after(RETRY_MS, () => resolve(this.#retryMissing(hosts)));
      void Promise.all(hosts.map((host) => this.#lookUp(host))).then(resolve);
    });
  }

  close(): void {
    this.#retry?.cancel();
  }

  #retryMissing(hosts: readonly string[]): void {
    this.#retry = undefined;
    for (const host of hosts.filter((one) => !this.#addresses.has(one) && !this.#warned.has(one))) {
      this.#warned.add(host);
      const text = "connections to its address are refused until it resolves; check DNS or /etc/hosts";
      this.#deps.log("warning", "etcd_host_unresolved", { host, text });
    }
    if (this.#warned.size > 0) void this.refresh();
  }

  async #lookUp(host: string): Promise<void> {
    if (this.#asking.has(host)) return;
    this.#asking.add(host);
    const found = await new Promise<readonly string[]>((resolve) => this.#deps.lookup(host, resolve));
    this.#asking.delete(host);
    // A failed lookup keeps the old addresses.
    if (found.length === 0) return;
    const list = new BlockList();
    for (const address of found) list.addAddress(address, familyOf(address));
    this.#addresses.set(host, list);
    if (this.#warned.delete(host)) this.#deps.log("info", "etcd_host_resolved", { host });
  }
}
