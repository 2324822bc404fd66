import type { Address, Lookup } from "../base/seams.ts";

/** The state of one name; `found` is empty until a lookup has succeeded. */
interface Host {
  found: readonly string[];
  /** Which of `found` is in use. */
  index: number;
  isAsked: boolean;
  waiting: (() => void)[];
}

/**
 * Resolves host names. A name is looked up when it is first needed and when its address does not answer,
 * never while a link is up.
 */
export class HostNames {
  readonly #lookup: Lookup;
  readonly #hosts = new Map<string, Host>();

  /** Without a lookup all hosts are IP addresses. */
  constructor(lookup: Lookup = (host, done) => done([host])) {
    this.#lookup = lookup;
  }

  /** The address with an IP address as its host. Undefined while the name is not known: `onFound` runs once it is. */
  at(address: Address, onFound?: () => void): Address | undefined {
    const host = this.#hosts.get(address.host) ?? this.#add(address.host);
    const found = host.found[host.index];
    if (found !== undefined) return found === address.host ? address : { host: found, port: address.port };
    if (onFound !== undefined) host.waiting.push(onFound);
    this.#ask(address.host, host);
    return undefined;
  }

  /** Call when `at(address)` did not answer. Moves to the name's next IP address and looks it up again. */
  invalidate(address: Address): void {
    const host = this.#hosts.get(address.host);
    if (host === undefined || host.found[0] === address.host) return;
    host.index = (host.index + 1) % Math.max(1, host.found.length);
    this.#ask(address.host, host);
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
