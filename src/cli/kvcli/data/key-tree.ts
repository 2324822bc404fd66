const SEPARATOR = "/";

/**
 * Renders sorted keys as a tree, split at slashes. Each folder appears once, with its contents indented by two
 * spaces.
 */
export class KeyTree {
  #path: readonly string[] = [];

  /** Returns the lines that the next key adds. Keys must arrive in order. */
  linesOf(key: string): readonly string[] {
    const parts = key.split(SEPARATOR);
    const folders = parts.slice(0, -1);
    const leaf = parts.at(-1) ?? "";
    let shared = 0;
    while (shared < folders.length && folders[shared] === this.#path[shared]) shared++;
    const lines = folders.slice(shared).map((name, at) => `${indent(shared + at)}${name}${SEPARATOR}`);
    this.#path = folders;
    // A key that ends with a slash is the folder itself.
    return leaf === "" ? lines : [...lines, `${indent(folders.length)}${leaf}`];
  }
}

function indent(depth: number): string {
  return "  ".repeat(depth);
}
