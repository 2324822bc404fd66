import { assert } from "../base/assert.ts";
import { equalBytes } from "../base/bytes.ts";
import type { Budget } from "./delivery/memory-budget.ts";
import { type Keyring, ownerOf, type Remote } from "./handshake/keyring.ts";

/** The share of the links guaranteed to each principal even when the pool is full. */
export const GUARANTEED_PART = 1 / 32;
/** The same for memory. It exceeds the largest message. */
const GUARANTEED_BYTES_PART = 1 / 16;
/** Guarantees may overcommit a pool by this share. Admin guarantees have no shared limit, so nobody can exhaust them. */
export const OVERDRAFT_PART = 1 / 4;

interface Pool {
  readonly size: number;
  readonly guaranteed: number;
  used: number;
}

type Resources<Each> = Readonly<Record<"links" | "sending" | "receiving", Each>>;

/**
 * Divides links and message memory among principals. One principal may fill a pool, because many sites give all their
 * clients one key. Other principals then overcommit it, so that no active client is evicted.
 */
export class ClientQuotas {
  readonly #pools: Resources<Pool>;
  readonly #keyring: Keyring | undefined;
  /** Keyed by `ownerOf`. An account exists only while it has links. */
  readonly #accounts = new Map<string, Resources<Quota>>();

  constructor(linksMax: number, bytesMax: number, keyring: Keyring | undefined) {
    const pool = (size: number, part: number): Pool => ({ size, guaranteed: part * size, used: 0 });
    const memory = (): Pool => pool(bytesMax, GUARANTEED_BYTES_PART);
    this.#pools = { links: pool(linksMax, GUARANTEED_PART), sending: memory(), receiving: memory() };
    this.#keyring = keyring;
  }

  /** Whether this peer may open a link after `leaving` of its links have been closed. */
  admits(remote: Remote, leaving: number): boolean {
    return this.#accountOf(remote).links.fits(1 - leaving);
  }

  /** Registers a link that `admits` has allowed. Returns its memory budget and a release function. */
  open(remote: Remote): { sending: Budget; receiving: Budget; release: () => void } {
    const account = this.#accountOf(remote);
    const { links, sending, receiving } = account;
    const isTaken = links.take(1);
    assert(isTaken, "a link is opened only within its quota");
    this.#accounts.set(ownerOf(remote), account);
    const release = (): void => {
      links.giveBack(1);
      if (links.isUnused) this.#accounts.delete(ownerOf(remote));
    };
    return { sending, receiving, release };
  }

  #accountOf(remote: Remote): Resources<Quota> {
    const known = this.#accounts.get(ownerOf(remote));
    if (known !== undefined) return known;
    const { links, sending, receiving } = this.#pools;
    const quota = (pool: Pool): Quota => new Quota(pool, () => this.#isAdmin(remote));
    return { links: quota(links), sending: quota(sending), receiving: quota(receiving) };
  }

  #isAdmin(remote: Remote): boolean {
    const keyring = this.#keyring;
    if (keyring === undefined || remote.kind === "unproven") return false;
    if (remote.kind === "principal") return keyring.isAdmin?.(remote.id) ?? false;
    // An operator who has lost all admin keys connects with this node's own key.
    return keyring.pairs.some(({ publicKey }) => equalBytes(publicKey, remote.key));
  }
}

/** One principal's usage of a pool. */
class Quota implements Budget {
  readonly #pool: Pool;
  readonly #isAdmin: () => boolean;
  #used = 0;

  constructor(pool: Pool, isAdmin: () => boolean) {
    this.#pool = pool;
    this.#isAdmin = isAdmin;
  }

  get isUnused(): boolean {
    return this.#used === 0;
  }

  fits(amount: number): boolean {
    const { size, guaranteed, used } = this.#pool;
    if (used + amount <= size) return true;
    if (this.#used + amount > guaranteed) return false;
    return used + amount <= (1 + OVERDRAFT_PART) * size || this.#isAdmin();
  }

  take(amount: number): boolean {
    if (!this.fits(amount)) return false;
    this.#used += amount;
    this.#pool.used += amount;
    return true;
  }

  giveBack(amount: number): void {
    this.#used -= amount;
    this.#pool.used -= amount;
    assert(this.#used >= 0, "a principal releases no more than it has taken");
  }
}
