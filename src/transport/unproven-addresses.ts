import type { Address } from "../base/seams.ts";

interface Budget {
  bytes: number;
  /** An acknowledgement of this packet number or a later one proves the address. */
  readonly provenFrom: number;
}

/**
 * Sends a link's new address no more bytes than came from it, until the peer proves that it receives there. Otherwise a
 * captured packet, resent with a forged source, could direct the link's traffic at a third party.
 */
export class UnprovenAddresses {
  /** Keyed by the identity of the link's address object. */
  readonly #budgets = new Map<Address, Budget>();

  /** Call when a link has moved to `address`; its next packet has the number `provenFrom`. */
  add(address: Address, provenFrom: number): void {
    this.#budgets.set(address, { bytes: 0, provenFrom });
  }

  delete(address: Address): void {
    this.#budgets.delete(address);
  }

  /** Call for a valid packet from `address`, with the highest number that it acknowledges. */
  onReceived(address: Address, bytes: number, acknowledged: number): void {
    const budget = this.#budgets.get(address);
    if (budget === undefined) return;
    if (acknowledged >= budget.provenFrom) this.#budgets.delete(address);
    else budget.bytes += bytes;
  }

  /** Whether the budget allows a datagram of this size, which is then charged to it. */
  allows(address: Address, bytes: number): boolean {
    if (this.#budgets.size === 0) return true;
    const budget = this.#budgets.get(address);
    if (budget === undefined) return true;
    if (budget.bytes < bytes) return false;
    budget.bytes -= bytes;
    return true;
  }
}
