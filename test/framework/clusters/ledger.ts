/** The content that the only writer of a key expects there. */
export type Expected =
  | { readonly kind: "absent" }
  | { readonly kind: "present"; readonly tag: string; readonly version: number }
  /** After a change of unknown outcome, nothing is expected of the key any more. */
  | { readonly kind: "doubtful" };

export interface Found {
  /** The value's first word. */
  readonly tag: string;
  readonly version: number;
}

const ABSENT: Expected = { kind: "absent" };
const DOUBTFUL: Expected = { kind: "doubtful" };

/**
 * Records the acknowledged changes of one writer's keys. A key's version counts the puts since it was made: a
 * put that was lost shows as an old value, one that was executed twice as a version too high.
 */
export class Ledger {
  readonly #entries = new Map<string, Expected>();
  /** By key: what was sent since its last acknowledgement. Undefined stands for a delete. */
  readonly #tried = new Map<string, readonly (string | undefined)[]>();
  #changes = 0;
  #doubtful = 0;

  /**
   * Changes that were acknowledged. A watch on all these keys reports as many, unless some key is doubtful.
   */
  get changes(): number {
    return this.#changes;
  }

  get doubtful(): number {
    return this.#doubtful;
  }

  keys(): readonly string[] {
    return [...new Set([...this.#entries.keys(), ...this.#tried.keys()])];
  }

  /** How many keys are there. */
  get present(): number {
    let count = 0;
    for (const entry of this.#entries.values()) if (entry.kind === "present") count += 1;
    return count;
  }

  of(key: string): Expected {
    return this.#entries.get(key) ?? ABSENT;
  }

  put(key: string, tag: string): void {
    const before = this.of(key);
    if (before.kind === "doubtful") return;
    this.#changes += 1;
    const version = before.kind === "present" ? before.version + 1 : 1;
    this.#entries.set(key, { kind: "present", tag, version });
  }

  delete(key: string): void {
    if (this.of(key).kind !== "present") return;
    this.#changes += 1;
    this.#entries.set(key, ABSENT);
  }

  /** Makes a change, which is a delete if there is no tag. Unless `send` succeeds, the key may or may not have changed. */
  async change(key: string, tag: string | undefined, send: () => Promise<unknown>): Promise<void> {
    this.#tried.set(key, [...(this.#tried.get(key) ?? []), tag]);
    await send();
    this.settle(key, tag);
  }

  /** From now on the key must hold this, whatever was tried before. */
  settle(key: string, tag: string | undefined): void {
    this.#tried.delete(key);
    if (tag === undefined) this.delete(key);
    else this.put(key, tag);
  }

  /** Compares the tags of a whole store, but not its versions. Keys that the ledger does not know are left out. */
  faultsIn(contents: ReadonlyMap<string, string>): readonly string[] {
    return this.keys().flatMap((key) => {
      const [expected, found] = [this.of(key), contents.get(key)];
      const tag = expected.kind === "present" ? expected.tag : undefined;
      if (expected.kind === "doubtful" || found === tag || this.#tried.get(key)?.includes(found)) return [];
      return [
        `${key} must hold ${tag?.slice(0, 20) ?? "nothing"}, and holds ${found?.slice(0, 20) ?? "nothing"}`,
      ];
    });
  }

  doubt(key: string): void {
    if (this.of(key).kind === "doubtful") return;
    this.#doubtful += 1;
    this.#entries.set(key, DOUBTFUL);
  }

  /**
   * Finds what is wrong with a record from a linearizable read, or from one in the writer's own session;
   * undefined when nothing is.
   */
  contradiction(key: string, found: Found | undefined): string | undefined {
    const expected = this.of(key);
    switch (expected.kind) {
      case "doubtful":
        return undefined;
      case "absent":
        return found === undefined ? undefined : `${key} was deleted, or never put, and holds ${show(found)}`;
      case "present":
        if (found?.tag === expected.tag && found.version === expected.version) return undefined;
        return `${key} must hold ${show(expected)}, and holds ${found === undefined ? "nothing" : show(found)}`;
    }
  }
}

function show({ tag, version }: Found): string {
  return `'${tag}' at version ${version}`;
}
