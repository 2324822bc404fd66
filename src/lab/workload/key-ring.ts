import type { SeededRandom } from "../world/seeded-random.ts";

const KEYS_PER_WRITER = 3;
/** A key is retired after this many writes, so that its history stays short enough to check and to read. */
const WRITES_PER_KEY_MAX = 150;
/** A key is also retired after this many unknown outcomes, since each may take effect at any later time. */
const UNKNOWN_PER_KEY_MAX = 3;
/** The maximum number of concurrent writes per key, which bounds the unknown outcomes when a client is killed. */
const UNDER_WAY_MAX = 4;
/** The owner of the keys shared by all writers. */
const SHARED_OWNER = "hot";

interface ActiveKey {
  readonly key: string;
  writes: number;
  unknown: number;
  underWay: number;
}

/** The keys in use. Each belongs to one writer, except the hot keys, which are shared. */
export class KeyRing {
  readonly #active = new Map<string, ActiveKey[]>();
  readonly #owners: readonly string[];
  readonly #hotShare: number;
  #made = 0;
  #retired: string[] = [];

  /** `hotKeys` keys are shared by all clients, and receive the fraction `hotShare` of writes. */
  constructor(writers: readonly string[], hotKeys = 0, hotShare = 0) {
    this.#hotShare = hotKeys > 0 ? hotShare : 0;
    this.#owners = hotKeys > 0 ? [...writers, SHARED_OWNER] : writers;
    for (const owner of this.#owners) {
      const count = owner === SHARED_OWNER ? hotKeys : KEYS_PER_WRITER;
      this.#active.set(
        owner,
        Array.from({ length: count }, () => this.#newKey(owner)),
      );
    }
  }

  /** A key that this writer may write. */
  writable(writer: string, random: SeededRandom): string {
    const { key, underWay } = this.#pick(random.isLucky(this.#hotShare) ? SHARED_OWNER : writer, random);
    return underWay < UNDER_WAY_MAX ? key : this.#pick(writer, random).key;
  }

  /** Any key. The hot ones are read as often as they are written. */
  readable(random: SeededRandom): string {
    return this.#pick(random.isLucky(this.#hotShare) ? SHARED_OWNER : random.pick(this.#owners), random).key;
  }

  /** The common prefix of an owner's keys. */
  prefixOf(key: string): string {
    return key.slice(0, key.indexOf("/") + 1);
  }

  /** Records the start of a write. `used` records its end. */
  begin(key: string): void {
    const entry = this.#activeOf(key).find((candidate) => candidate.key === key);
    if (entry !== undefined) entry.underWay += 1;
  }

  /** Records the end of a write, which may retire the key. */
  used(key: string, isUnknown: boolean): void {
    const active = this.#activeOf(key);
    const index = active.findIndex((candidate) => candidate.key === key);
    const entry = active[index];
    if (entry === undefined) return;
    entry.writes += 1;
    entry.underWay -= 1;
    if (isUnknown) entry.unknown += 1;
    if (entry.writes < WRITES_PER_KEY_MAX && entry.unknown < UNKNOWN_PER_KEY_MAX) return;
    this.#retired.push(key);
    active[index] = this.#newKey(key.slice(0, key.indexOf("/")));
  }

  /** Returns the keys retired since the last call. */
  takeRetired(): readonly string[] {
    const retired = this.#retired;
    this.#retired = [];
    return retired;
  }

  #activeOf(key: string): ActiveKey[] {
    return this.#active.get(key.slice(0, key.indexOf("/"))) ?? [];
  }

  #pick(owner: string, random: SeededRandom): ActiveKey {
    return random.pick(this.#active.get(owner) ?? []);
  }

  #newKey(owner: string): ActiveKey {
    this.#made += 1;
    return { key: `${owner}/${this.#made}`, writes: 0, unknown: 0, underWay: 0 };
  }
}
