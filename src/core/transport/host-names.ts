import type { Address, Lookup } from "../base/seams.ts";

/** Resolution state for one host name. `found` is empty until a lookup succeeds. */
interface Host {
  found: readonly string[];
  /** Index of the current address in `found`. */
  index: number;
  isAsked: boolean;
  waiting: (() => void)[];
}

/**
 * Resolves host names. A name is resolved on first use and when its address stops responding or refuses, but never
 * while a link is up.
 */
export class HostNames {
  readonly #lookup: Lookup;
  readonly #hosts = new Map<string, Host>();

  /** Without a lookup all hosts are IP addresses. */
  constructor(lookup: Lookup = (host, done) => done([host])) {
    this.#lookup = lookup;
  }

  /** Returns the resolved address. Undefined while resolution is pending; `onFound` is called once it succeeds. */
  at(address: Address, onFound?: () => void): Address | undefined {
    const host = this.#hosts.get(address.host) ?? this.#add(address.host);
    const found = host.found[host.index];
    if (found !== undefined) return found === address.host ? address : { host: found, port: address.port };
    if (onFound !== undefined) host.waiting.push(onFound);
    this.#ask(address.host, host);
    return undefined;
  }

  /** Call when `at(address)` did not respond. Moves to the name's next IP address and looks it up again. */
  invalidate(address: Address): void {
    const host = this.#hosts.get(address.host);
    if (host === undefined || host.found[0] === address.host) return;
    host.index = (host.index + 1) % Math.max(1, host.found.length);
    this.#ask(address.host, host);
  }

  /** Looks the name up again. Its current IP address stays in use if the name still has it. */
  refresh(address: Address): void {
    const host = this.#hosts.get(address.host);
    if (host !== undefined) this.#ask(address.host, host);
  }

  #add(name: string): Host {
    const host: Host = { found: [], index: 0, isAsked: false, waiting: [] };
    this.#hosts.set(name, host);
    this.#ask(name, host);
    return host;
  }

  #ask(name: string, host: Host): void {
    if (host.isAsked) return;
    host.isAsked = true;
    this.#lookup(name, (found) => {
      host.isAsked = false;
      const before = host.found[host.index];
      // A failed lookup keeps the old addresses: the name server may only be restarting.
      if (found.length > 0) host.found = found;
      host.index = Math.max(0, host.found.indexOf(before ?? ""));
      const { waiting } = host;
      host.waiting = [];
      for (const onFound of waiting) onFound();
    });
  }
}
