import { addUsage, NO_USAGE, type Usage } from "../../core/kv/history/usage.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import type { UsageEntry } from "../replies.ts";

/** With its share of the garbage. */
const BRANCH_BYTES = 1024;

interface Branch {
  /** The full name, formatted by `keyText`. */
  readonly name: string;
  usage: Usage;
  readonly children: Map<string, Branch>;
  /** False if this branch may have been evicted earlier, losing part of its total. */
  isExact: boolean;
}

/**
 * Aggregates usage by folder in bounded memory. At the branch limit, it evicts each folder's smallest branches. Their
 * usage remains in the parents' totals.
 */
export class UsageTree {
  /** The memory that its branches take, at most. */
  bytes = 0;
  readonly #root: Branch;
  readonly #separator: string;
  readonly #branchesMax: number;
  #branches = 0;
  #nameBytesMax = 0;
  #state: "whole" | "thinned" | "fixed" = "whole";

  constructor(prefix: Uint8Array, separator: number, branchesMax: number) {
    this.#root = { name: keyText(prefix), usage: NO_USAGE, children: new Map(), isExact: true };
    this.#separator = String.fromCharCode(separator);
    this.#branchesMax = branchesMax;
  }

  get total(): Usage {
    return this.#root.usage;
  }

  /** Adds usage to a folder or key and all its ancestors. */
  add(name: Uint8Array, usage: Usage): void {
    const text = keyText(name);
    for (let branch: Branch | undefined = this.#root; branch !== undefined;) {
      branch.usage = addUsage(branch.usage, usage);
      const { length }: string = branch.name;
      if (length >= text.length) break;
      branch = this.#child(branch, text.slice(0, text.indexOf(this.#separator, length) + 1 || text.length));
    }
    if (this.#branches > this.#branchesMax) this.#thin();
  }

  /** The tree with the `limit` largest entries of each folder. Undefined if any of them may be undercounted. */
  largest(limit: number): UsageEntry | undefined {
    let isExact = true;
    const entryOf = (branch: Branch): UsageEntry => {
      isExact &&= branch.isExact;
      const children = largestOf(branch).slice(0, limit).map(entryOf);
      return { name: textBytes(branch.name), ...branch.usage, children };
    };
    const root = entryOf(this.#root);
    return isExact ? root : undefined;
  }

  /** Resets all totals and freezes the set of branches, so that a second pass yields exact totals. */
  fix(): void {
    const clear = (branch: Branch): void => {
      branch.usage = NO_USAGE;
      branch.isExact = true;
      for (const child of branch.children.values()) clear(child);
    };
    clear(this.#root);
    this.#state = "fixed";
  }

  #child(parent: Branch, name: string): Branch | undefined {
    const known = parent.children.get(name);
    if (known !== undefined || this.#state === "fixed") return known;
    const child = { name, usage: NO_USAGE, children: new Map(), isExact: this.#state === "whole" };
    parent.children.set(name, child);
    this.#branches++;
    this.#nameBytesMax = Math.max(this.#nameBytesMax, name.length);
    this.bytes = Math.max(this.bytes, this.#branches * (BRANCH_BYTES + this.#nameBytesMax));
    return child;
  }

  /** Keeps half of the branches. They are ranked within their folder, so a small folder outlasts a large folder's tail. */
  #thin(): void {
    const ranked: { readonly parent: Branch; readonly name: string; readonly rank: number }[] = [];
    const visit = (parent: Branch, parentRank: number): void => {
      for (const [index, child] of largestOf(parent).entries()) {
        const rank = Math.max(parentRank, index);
        ranked.push({ parent, name: child.name, rank });
        visit(child, rank);
      }
    };
    visit(this.#root, 0);
    ranked.sort((left, right) => left.rank - right.rank);
    this.#branches = Math.floor(this.#branchesMax / 2);
    for (const { parent, name } of ranked.slice(this.#branches)) parent.children.delete(name);
    this.#state = "thinned";
  }
}

/** Non-empty children, largest first. Ties are sorted by name. */
function largestOf({ children }: Branch): readonly Branch[] {
  const size = ({ usage }: Branch): number => usage.bytes + usage.historyBytes;
  return [...children.values()]
    .filter((child) => size(child) > 0)
    .sort((left, right) => size(right) - size(left) || (left.name < right.name ? -1 : 1));
}
